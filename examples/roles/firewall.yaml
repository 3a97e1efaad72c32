# yaml-language-server: $schema=../../docs/checks.schema.json
# Sets up an nftables firewall that drops all incoming connections that the parameters do not allow.
# It has its own unit, gossipcheck-firewall, and its own table, "inet firewall". The rules of Docker,
# Podman and other programs stay.
#
# If new rules cut the member off from its cluster, they are rolled back. Rules that block sshd are
# refused before they are loaded. To move sshd, keep both ports open until it has moved.
#
# Required parameters:
#   cluster               A list of the networks that contain the members.
#
# Optional parameters:
#   tcp                   A list of TCP ports or ranges that are open to everyone. Default: [22].
#   udp                   A list of UDP ports or ranges that are open to everyone.
#   restricted            TCP ports that are open only to the given networks, such as
#                         { 5432: [10.0.1.0/24] }.
#   cluster_ports         The ports that are open to "cluster". Default: 3505, and 3508 for HAProxy's
#                         agent-check.
#   published_ports       What to do with the ports that containers publish, and with other DNAT
#                         rules: "filter" them like the ports of the host, leave them "open", or
#                         leave them open and "warn" of those that are not listed. Default: filter.
#   container_interfaces  The bridges of local containers, which may use the host's DNS server and
#                         all published ports. docker0 also opens those ports to Docker's other
#                         bridges, such as those of Compose.
#   ssh                   "closed" if the rules block sshd on purpose. Default: open.
defaults:
  ssh: open
  tcp: [22]
  udp: []
  restricted: {}
  cluster_ports: [3505, 3508]
  published_ports: filter
  container_interfaces: [docker0, "podman*", "cni-podman*"]

nftables is installed: { type: package, name: nftables, repair: true }

# The service does not subscribe to its script and its unit. The rollback of a first installation
# would remove them, but needs them to unload the rules.
firewall has a script:
  type: file_equals
  path: /usr/local/sbin/gossipcheck-firewall
  source: templates/firewall.sh
  mode: "0755"
  repair: true
  depends_on: nftables is installed

firewall has a unit:
  type: file_equals
  path: /etc/systemd/system/gossipcheck-firewall.service
  source: templates/firewall.service
  mode: "0644"
  repair: true
  depends_on: firewall has a script

nftables has a folder for its unit:
  type: file_exists
  path: /etc/systemd/system/nftables.service.d
  filetype: directory
  repair: true
  depends_on: firewall has a script

firewall survives the unit nftables:
  type: file_equals
  path: /etc/systemd/system/nftables.service.d/gossipcheck-firewall.conf
  content: |
    # Kept by gossipcheck. This unit flushes all tables, also that of gossipcheck-firewall.
    [Service]
    ExecStartPost=-/usr/local/sbin/gossipcheck-firewall recover
    ExecReload=-/usr/local/sbin/gossipcheck-firewall recover
    ExecStopPost=-/usr/local/sbin/gossipcheck-firewall recover
  mode: "0644"
  repair: true
  depends_on: nftables has a folder for its unit

firewall rules:
  type: file_equals
  path: /etc/gossipcheck-firewall.nft
  template: templates/nftables.conf
  mode: "0644"
  validate: >-
    nft -c -f "$GOSSIPCHECK_FILE" &&
    /usr/local/sbin/gossipcheck-firewall ssh {{vars.ssh}} "$GOSSIPCHECK_FILE"
  repair: true
  depends_on: [firewall has a unit, firewall survives the unit nftables]

firewall runs:
  type: service
  name: gossipcheck-firewall
  running: true
  enabled: true
  repair: true
  reload_after: firewall rules
  depends_on: firewall rules

# The unit stays active even if somebody flushes or edits the loaded rules.
firewall is in force:
  type: command
  command: [/usr/local/sbin/gossipcheck-firewall, compare]
  action: systemctl reload gossipcheck-firewall
  depends_on: firewall runs

firewall has a unit for Docker:
  type: file_equals
  path: /etc/systemd/system/gossipcheck-firewall-docker.service
  source: templates/firewall-docker.service
  mode: "0644"
  repair: true
  depends_on: firewall has a script

firewall follows Docker:
  type: command
  command: "! systemctl -q is-active docker || systemctl -q is-active gossipcheck-firewall-docker"
  action: systemctl enable --now gossipcheck-firewall-docker
  depends_on: [firewall is in force, firewall has a unit for Docker]

# A copy of this role's rules in /etc/nftables.conf would be loaded at boot. The unit nftables is not
# stopped, because that would flush the rules of other programs.
firewall has no outdated copy:
  type: command
  command: |
    [ -e /etc/nftables.conf ] || exit 0
    grep -q '^# Kept by gossipcheck. It replaces only its own table' /etc/nftables.conf
    [ $? = 1 ]
  action: >-
    cp /etc/nftables.conf /etc/nftables.conf.old &&
    echo '# The rules are in /etc/gossipcheck-firewall.nft.' >/etc/nftables.conf
  severity: warning
  depends_on: firewall is in force

# sshd can move to a blocked port after the rules were loaded.
firewall lets SSH in:
  type: command
  command: [/usr/local/sbin/gossipcheck-firewall, ssh, "{{vars.ssh}}"]
  retry: { attempts: 3 }
  depends_on: firewall is in force

no other firewall is active:
  type: command
  command: [find-other-firewall]
  script: |
    if command -v ufw >/dev/null; then
      case $(LC_ALL=C ufw status) in
        *'Status: active'*) other=ufw ;;
        *'Status: inactive'*) ;;
        *) echo 'cannot read the status of ufw; try "ufw status"' >&2; exit 1 ;;
      esac
    fi
    systemctl -q is-active firewalld && other=firewalld
    [ -z "$other" ] && exit
    echo "$other is active, and may block the listed ports; disable it" >&2
    exit 1
  severity: warning

no container bypasses the firewall:
  type: command
  command: [/usr/local/sbin/gossipcheck-firewall, published, "{{vars.published_ports}}"]
  severity: warning
  depends_on: firewall is in force
