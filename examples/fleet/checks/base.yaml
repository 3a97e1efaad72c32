# yaml-language-server: $schema=../../../docs/checks.schema.json
# Runs on every member. Checks the disks, and manages the file that defines the receivers of alerts.
disks: { type: disk, all: true, free: ">5%", inodes_free: ">5%", warn: { free: ">15%" } }
alerts:
  type: file_equals
  path: /etc/gossipcheck/config.d/alerts.yaml
  source: ../files/alerts.yaml
  mode: "0600"
  secret: true
  repair: true
daemon: { type: service, name: gossipcheck, repair: true, reload_after: alerts }
