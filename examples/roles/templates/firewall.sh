#!/bin/sh
# Kept by gossipcheck. Loads and inspects the table "inet firewall", and changes no other table.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin
rules=/etc/gossipcheck-firewall.nft
state=/run/gossipcheck-firewall

fail() {
  echo "$1" >&2
  exit 1
}

# Leaves out the rules of sync_docker.
list_table() {
  table=$(nft --stateless list table inet firewall 2>/dev/null) || return
  printf '%s\n' "$table" | grep -v ' comment "docker"$'
}

# Lets containers reach the ports that Docker publishes now, each only at its published address.
sync_docker() {
  nft list chain inet firewall docker_ports >/dev/null 2>&1 || return 0
  ports= bridges=
  if systemctl -q is-active docker; then
    ports=$(timeout 10 docker ps --format '{{.Ports}}') || return
    bridges=$(timeout 10 docker network ls --quiet --filter driver=bridge) || return
  fi
  {
    printf 'flush chain inet firewall docker_%s\n' ports input forward
    {
      echo "$ports" | tr -d ' []' | tr , '\n' | sort -u |
        sed -En 's/^(.*):([0-9-]+)->.*\/(tcp|udp)$/\1 \3 \2/p' | while read -r address protocol port; do
          case $address in
            0.0.0.0) to='meta nfproto ipv4' ;;
            ::) to='meta nfproto ipv6' ;;
            *:*) to="ip6 daddr $address" ;;
            *) to="ip daddr $address" ;;
          esac
          echo "docker_ports $to $protocol dport $port accept"
        done
      for id in $bridges; do
        echo "docker_input iifname br-$id jump docker_ports"
        echo "docker_forward iifname br-$id accept"
      done
    } | sed 's/.*/add rule inet firewall & comment "docker"/'
  } | nft -f -
}

load() {
  nft -f "$rules"
  list_table >"$state/loaded"
  sync_docker || echo 'cannot read the published ports; try "docker ps"' >&2
}

# Prints the rules of all programs.
list_rules() {
  nft list ruleset 2>/dev/null || fail 'cannot read the loaded rules; try "nft list ruleset"'
  for family in ip ip6; do
    grep -qsx nat "/proc/net/${family}_tables_names" || continue
    "${family}tables-legacy-save" -t nat || fail "cannot read the NAT rules of ${family}tables-legacy"
  done
}

# Reads rules, and prints the protocol and the port of each DNAT rule that is not limited to a
# loopback address.
select_published() {
  grep -E ' dnat |[ "_]DNAT([ "]|$)' | grep -Ev '(daddr|-d) (127\.|::1[ /])' |
    sed -En 's/.*(tcp|udp) (--)?dport ([0-9:-]+|\{[^}]*\}).*/\1 \3/p' | tr : - | tr -d '{}' | sort -u
}

is_active() {
  systemctl -q is-active "$@" && return
  case $? in 3 | 4) return 1 ;; esac
  fail "cannot ask systemd whether $1 is active"
}

# Prints each ADDRESS:PORT of sshd, or nothing if no sshd runs. A socket unit overrides sshd_config.
list_ssh_addresses() {
  for socket in ssh.socket sshd.socket; do
    is_active "$socket" || continue
    systemctl show --value -p Listen "$socket" | sed 's/ (Stream)$//' | grep -E ':[0-9]+$' ||
      fail "cannot read the ports of $socket; try \"systemctl status $socket\""
    return
  done
  is_active ssh sshd || return 0
  sshd -T | awk 'tolower($1) == "listenaddress" { print $2 }' | grep -E ':[0-9]+$' ||
    fail 'cannot read the ports of sshd: expected ListenAddress in the output of "sshd -T"'
}

# Prints the TCP ports and ranges that a file of rules opens to at least one network.
list_open_ports() {
  sed -En -e 's/#.*//' -e '/set (open_tcp|cluster_ports) /,/}/ s/.*elements = //p' \
    -e 's/.*tcp dport (\{[^}]*\}|[^ @]+) .*accept.*/\1/p' "$1" | grep -Eo '[a-z0-9-]+' |
    while read -r port; do
      case $port in
        *[a-z]*) getent services "$port/tcp" | awk '{ print $2 + 0 }' ;;
        *) echo "$port" ;;
      esac
    done
}

# Fails if a file of rules blocks all ports on which other hosts can reach sshd.
require_ssh() {
  addresses=$(list_ssh_addresses)
  port=
  for port in $(echo "$addresses" | sed -E '/^(127\.|\[::1\])/d; s/.*://'); do
    list_open_ports "$1" |
      awk -F - -v port="$port" '$1 <= port && port <= $NF { found = 1 } END { exit !found }' && return
  done
  [ -z "$port" ] || fail "sshd's port $port is blocked; add it to tcp or restricted, or set ssh to closed"
}

case ${1-} in
  start)
    list_table >"$state/previous" || :
    load
    ;;
  load) load ;;
  # A table that the start has replaced comes back, so that a rollback does not open the host.
  stop) printf '%s table inet firewall\n' add delete | cat - "$state/previous" | nft -f - ;;
  recover) [ ! -e "$state/loaded" ] || list_table >/dev/null || load ;;
  follow)
    since=$(date +%s)
    sync_docker
    docker events --since "$since" --format . --filter event=start --filter event=die \
      --filter event=create --filter event=destroy | while read -r _; do sync_docker; done
    ;;
  sync) sync_docker ;;
  compare)
    [ -s "$state/loaded" ] && [ "$(list_table)" = "$(cat "$state/loaded")" ] && exit
    fail "the loaded rules were flushed or edited"
    ;;
  published)
    [ "${2-warn}" = warn ] || exit 0
    loaded=$(list_rules)
    ports=$(printf '%s\n' "$loaded" | select_published | while read -r protocol port; do
      nft get element inet firewall "open_$protocol" "{ $port }" >/dev/null 2>&1 ||
        printf ' %s/%s' "$port" "$protocol"
    done)
    [ -z "$ports" ] || fail "open to everyone:$ports; set published_ports to filter or open"
    ;;
  ssh) [ "${2-open}" = closed ] || require_ssh "${3-$rules}" ;;
  *)
    echo "usage: $0 start|load|stop|recover|follow|sync|compare|published|ssh" >&2
    exit 2
    ;;
esac
