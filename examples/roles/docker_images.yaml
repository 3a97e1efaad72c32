# yaml-language-server: $schema=../../docs/checks.schema.json
# Removes the old images of an application. Run it as a job. It keeps the most recently built ones,
# and those that a container uses. A rollback to an image that is gone pulls it again.
#
# Required parameters:
#   repository  The name of the images without a tag, such as registry.example.com/shop.
#
# Optional parameters:
#   keep        How many images stay. The default covers the 10 stored versions of a schedule, and
#               3 failed releases.
defaults:
  keep: 13

"no old images of {{vars.repository}}":
  type: command
  command: |
    used=$(docker ps -aq | xargs -r docker inspect -f '{{.Image}}') || exit
    all=$(docker images -q --no-trunc -- {{vars.repository}}) || exit
    ! echo "$all" | awk '!seen[$0]++' | sed 1,{{vars.keep}}d | grep -vxF "$used"
  action: |
    used=$(docker ps -aq | xargs -r docker inspect -f '{{.Image}}') || exit
    docker images -q --no-trunc -- {{vars.repository}} | awk '!seen[$0]++' | sed 1,{{vars.keep}}d |
      grep -vxF "$used" | xargs -r docker rmi --force
