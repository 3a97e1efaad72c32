#!/bin/bash
# Cleans up after the applications of the role app.yaml. It never removes a volume.
#
#   app-cleanup containers   removes the containers of the applications that have been removed
#   app-cleanup images KEEP  removes the unused images of each application, except the newest KEEP
set -euo pipefail

# Prints the image of each container that the role has created.
list_images() {
  docker ps --all --no-trunc --format \
    '{{.Label "com.docker.compose.project"}} {{.Image}} {{.Label "com.docker.compose.project.config_files"}}' |
    awk 'index($3, "/srv/" $1 "/app-defaults.yaml,") == 1 { print $2 }'
}

remove_containers() {
  cd /
  shopt -s nullglob
  for mark in /srv/*/.was-listed; do
    app=$(basename "${mark%/*}")
    [ ! -e "/etc/apps.d/$app" ] || continue
    # After a rollback to files from before the role, the project is no longer the role's.
    if grep -qs '^COMPOSE_FILE=app-defaults.yaml:' "/srv/$app/.env"; then
      docker compose --project-name "$app" down
    fi
    rm "$mark"
  done
}

remove_images() {
  used=$(docker ps --all --quiet | xargs -r docker inspect --format '{{.Image}}')
  list_images | sed -E 's/@.*//; s/:[^/]*$//' | sort -u | while read -r repository; do
    # The newest come first. An image that was pulled by its digest has no tag.
    docker images --no-trunc --digests --format '{{.ID}} {{.Repository}} {{.Tag}} {{.Digest}}' -- "$repository" |
      USED=$used awk -v keep="$1" '!($1 in rank) { rank[$1] = ++count }
        rank[$1] > keep && !index(ENVIRON["USED"], $1) { print $2 ($3 == "<none>" ? "@" $4 : ":" $3) }' |
      sort -u | xargs -r docker rmi
  done
}

case ${1:-}:$# in
  containers:1) remove_containers ;;
  images:2) remove_images "$2" ;;
  *) echo 'usage: app-cleanup containers | app-cleanup images KEEP' >&2 && exit 2 ;;
esac
