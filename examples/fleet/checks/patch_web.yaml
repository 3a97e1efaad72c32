# yaml-language-server: $schema=../../../docs/checks.schema.json
# Patches the web servers one at a time. Each server is drained from the load balancer, installs its
# updates, and reboots if the updates require it.
updates: { type: updates, pending: 0, autoremove: true, repair: true, timeout: 2m }
reboot: { type: reboot_required, services: true, action: reboot, depends_on: updates }
services: { type: restart_required, repair: true, depends_on: [updates, reboot] }
