# yaml-language-server: $schema=../../../docs/checks.schema.json
# The web servers take turns: each leaves the load balancer, upgrades, and reboots if it must.
updates: { type: updates, pending: 0, autoremove: true, repair: true, timeout: 2m }
reboot: { type: reboot_required, services: true, action: reboot, depends_on: updates }
services: { type: restart_required, repair: true, depends_on: [updates, reboot] }
