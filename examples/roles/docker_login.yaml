# yaml-language-server: $schema=../../docs/checks.schema.json
# Logs Docker in to a private registry. Include this role once for each registry. It contacts the
# registry only to log in, so the check still passes while the registry is down.
#
# Required parameters:
#   registry  The host of the registry, such as registry.example.com, or docker.io for Docker Hub.
#   user      The name of the user.
#   password  The password or an access token, as "{{secrets.NAME}}". It needs only to read.
#
# Let the check of a Compose project depend on "logged in to REGISTRY".
include: docker.yaml

# The mark is a checksum of the credentials, and of the entry that Docker has stored for them.
"logged in to {{vars.registry}}":
  type: command
  command: |
    registry={{vars.registry}} user={{vars.user}} password={{vars.password}}
    cd "${HOME:-/root}/.docker" || exit
    entry=$(tr -d ' \t\n' <config.json | grep -o "[\"/.]$registry[^\"]*\":{[^}]*}")
    printf '%s\n' "$user" "$password" "$entry" | sha256sum | cmp -s - "gossipcheck-$registry"
  action: |
    registry={{vars.registry}} user={{vars.user}} password={{vars.password}}
    set -e; umask 077
    printf %s "$password" | docker login --username "$user" --password-stdin -- "$registry"
    cd "${HOME:-/root}/.docker"
    entry=$(tr -d ' \t\n' <config.json | grep -o "[\"/.]$registry[^\"]*\":{[^}]*}")
    printf '%s\n' "$user" "$password" "$entry" | sha256sum >"gossipcheck-$registry"
  depends_on: docker runs
