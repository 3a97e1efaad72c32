# yaml-language-server: $schema=../../../docs/checks.schema.json
# There is one load balancer, so a person chooses the time of its reboot. The chat says when it is due.
updates: { type: updates, pending: 0, autoremove: true, repair: true, timeout: 2m }
reboot: { type: reboot_required, severity: warning, depends_on: updates }
