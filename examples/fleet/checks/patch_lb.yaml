# yaml-language-server: $schema=../../../docs/checks.schema.json
# Installs updates on the load balancer, but does not reboot it. There is only one load balancer, so
# an operator chooses the time of the reboot. A warning in the chat reports that a reboot is
# required.
updates: { type: updates, pending: 0, autoremove: true, repair: true, timeout: 2m }
reboot: { type: reboot_required, severity: warning, depends_on: updates }
