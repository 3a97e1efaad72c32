#!/bin/sh
# Changes the configuration of the role proxy.yaml.
#
#   shared-proxy validate PATH <FILE  tests it with FILE in place of PATH, such as sites/shop.caddy
#   shared-proxy reload               loads it; a Caddy that rejects it keeps the previous one
set -eu

state=$(docker ps --all --filter 'name=^shared-proxy$' --format '{{.State}}')

# quietly COMMAND...: prints only its error, without Caddy's log.
quietly() {
  output=$("$@" 2>&1) && return
  printf '%s\n' "$output" | grep -v '"level":"\(info\|warn\)"' >&2
  return 1
}

# hold -I|-D: adds or deletes a rule that drops new connections to the proxy. It expires by itself.
hold() {
  for program in iptables ip6tables; do
    nsenter --net="$namespace" "$program" -w 1 "$1" INPUT ! -i lo -p tcp --syn \
      -m time --datestop "$expiry" -j DROP 2>/dev/null || true
  done
}

# At a reload, Caddy closes each HTTP/1.1 connection whose first request has not arrived yet. So new
# connections wait meanwhile: TCP repeats them after a second.
reload() {
  # Without the lock, an earlier reload could finish after a later one.
  exec 9</srv/proxy
  flock 9
  namespace=$(docker inspect --format '{{.NetworkSettings.SandboxKey}}' shared-proxy)
  expiry=$(date -u -d '5 seconds' +%FT%T)
  trap 'hold -D' EXIT
  hold -I
  sleep 0.5
  quietly docker exec shared-proxy caddy reload --config /etc/caddy/Caddyfile
}

# shellcheck disable=SC2016 # the container's shell expands these variables
VALIDATE='copy=$(mktemp -d); trap "rm -r $copy" EXIT; cp -r /etc/caddy/. "$copy"; cd "$copy"
cat >"$0"; caddy validate --config Caddyfile'

case ${1:-}:$state:${2:-} in
  validate:running:?*) quietly docker exec --interactive shared-proxy sh -ec "$VALIDATE" "$2" ;;
  validate::Caddyfile | validate::sites/_default.caddy) ;;
  validate::?*) echo 'the proxy has no container yet: deploy the role proxy.yaml first' >&2 && exit 1 ;;
  # The new file may correct what keeps Caddy from starting.
  validate:*:?*)
    cd /srv/proxy
    quietly docker compose run --rm --no-TTY --entrypoint sh shared-proxy -ec "$VALIDATE" "$2"
    ;;
  reload:running:) reload ;;
  reload:*:) ;;
  *) echo 'usage: shared-proxy validate PATH <FILE | shared-proxy reload' >&2 && exit 2 ;;
esac
