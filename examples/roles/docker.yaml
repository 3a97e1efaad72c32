# yaml-language-server: $schema=../../docs/checks.schema.json
# Installs Docker and Compose from the packages of the distribution, and starts Docker at boot.
#
# Optional parameters:
#   packages  The names of the packages. The default is for Debian 13, since the Compose of Debian 12
#             is too old. On Ubuntu, use [docker.io, docker-compose-v2].
defaults:
  packages: [docker.io, docker-cli, docker-compose]

docker is installed: { type: package, name: "{{vars.packages}}", repair: true }

docker runs:
  type: service
  name: docker
  running: true
  enabled: true
  repair: true
  depends_on: docker is installed
