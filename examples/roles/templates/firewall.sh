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
  *)
    echo "usage: $0 start|load|stop|recover|compare|published" >&2
    exit 2
    ;;
esac
