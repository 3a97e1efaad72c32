# yaml-language-server: $schema=../../docs/checks.schema.json
# Sets up an nftables firewall on Debian or Ubuntu. The firewall drops all incoming connections that
# the parameters do not allow.
#
# If new rules cut the member off from its cluster, they are rolled back. Rules that only block SSH
# (port 22) are not rolled back. If the unit nftables did not run before, the rollback stops it, which
# also flushes the rules of other programs. Restart Docker or Podman after that.
#
# Required parameters:
#   cluster     A list of the networks that contain the members. They may connect to port 3505.
#
# Optional parameters:
#   tcp         A list of TCP ports that are open to everyone. Default: [22].
#   udp         A list of UDP ports that are open to everyone.
#   restricted  TCP ports that are open only to the given networks, such as { 5432: [10.0.1.0/24] }.
defaults:
  tcp: [22]
  udp: []
  restricted: {}

nftables is installed: { type: package, name: nftables, repair: true }

firewall rules:
  type: file_equals
  path: /etc/nftables.conf
  template: templates/nftables.conf
  mode: "0644"
  repair: true
  depends_on: nftables is installed

firewall runs:
  type: service
  name: nftables
  running: true
  enabled: true
  repair: true
  reload_after: firewall rules
  validate: nft -c -f /etc/nftables.conf
  depends_on: nftables is installed

# The nftables unit stays active even if somebody flushes the rules, so this check reads the rules
# that are loaded.
firewall is in force:
  type: command
  command: [nft, list, chain, inet, firewall, input]
  stdout: [policy drop, 'comment "end of the rules"']
  action: systemctl reload nftables
  depends_on: firewall runs
