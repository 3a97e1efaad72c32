#!/bin/sh
# Kept by gossipcheck. Loads and inspects the table "inet firewall", and changes no other table.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
state=/run/gossipcheck-firewall

list_table() { nft --stateless list table inet firewall 2>/dev/null; }

load() {
  nft -f /etc/gossipcheck-firewall.nft
  list_table >"$state/loaded"
}

# Prints the protocol and the port of each DNAT rule that is not limited to a loopback address.
list_published() {
  {
    nft list ruleset || :
    if grep -qx nat /proc/net/ip_tables_names; then iptables-legacy-save -t nat || :; fi
    if grep -qx nat /proc/net/ip6_tables_names; then ip6tables-legacy-save -t nat || :; fi
  } 2>/dev/null | grep -E ' dnat |[ "_]DNAT([ "]|$)' | grep -Ev '(daddr|-d) (127\.|::1[ /])' |
    sed -En 's/.*(tcp|udp) (--)?dport ([0-9:-]+|\{[^}]*\}).*/\1 \3/p' | tr : - | tr -d '{}' | sort -u
}

# Prints the ports on which a running sshd listens, except on loopback addresses.
list_ssh_ports() {
  systemctl -q is-active ssh sshd ssh.socket || return 0
  sshd -T 2>/dev/null | awk '$1 == "listenaddress" && $2 !~ /^(127\.|\[::1\])/ { print $2 }' |
    sed 's/.*://' | sort -u
}

# Tests whether a TCP port is open to anybody.
is_open() {
  for set in open_tcp cluster_ports; do
    nft get element inet firewall "$set" "{ $1 }" >/dev/null 2>&1 && return
  done
  list_table | sed -En 's/.* tcp dport ([0-9-]+) accept/\1/p' |
    awk -F - -v port="$1" '$1 <= port && port <= $NF { found = 1 } END { exit !found }'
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
  compare)
    [ -s "$state/loaded" ] && [ "$(list_table)" = "$(cat "$state/loaded")" ] && exit
    echo "the loaded rules were flushed or edited" >&2
    exit 1
    ;;
  published)
    [ "${2-warn}" = warn ] || exit 0
    ports=$(list_published | while read -r protocol port; do
      nft get element inet firewall "open_$protocol" "{ $port }" >/dev/null 2>&1 ||
        printf ' %s/%s' "$port" "$protocol"
    done)
    [ -z "$ports" ] && exit
    echo "open to everyone:$ports; set published_ports to filter or open" >&2
    exit 1
    ;;
  ssh | ssh-moved)
    [ "${2-open}" != closed ] || exit 0
    [ "$1" = ssh ] || is_open 22 || exit 0
    port=
    for port in $(list_ssh_ports); do is_open "$port" && exit; done
    [ -z "$port" ] && exit
    echo "sshd's port $port is blocked; add it to tcp or restricted, or set ssh to closed" >&2
    exit 1
    ;;
  *)
    echo "usage: $0 start|load|stop|recover|compare|published|ssh|ssh-moved" >&2
    exit 2
    ;;
esac
