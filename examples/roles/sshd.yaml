# yaml-language-server: $schema=../../docs/checks.schema.json
# An SSH server that lets in only the administrators, and only by their keys. They may use sudo.
# Its sshd_config must include sshd_config.d, as from Debian 11, Ubuntu 20.04 and Red Hat 9.
#   administrators  a list of { name, keys }
#   former          the names of accounts to remove
defaults:
  former: []
  admin_group: admins
  ssh_unit: ssh
  target os_family=redhat:
    ssh_unit: sshd

sshd and sudo are installed: { type: package, name: [openssh-server, sudo], repair: true }

group of administrators: { type: group, name: "{{vars.admin_group}}", system: true, repair: true }

"administrator {{item.name}}":
  for: "{{vars.administrators}}"
  type: user
  name: "{{item.name}}"
  shell: /bin/bash
  groups: ["{{vars.admin_group}}"]
  ssh_keys: "{{item.keys}}"
  only_these_keys: true
  repair: true
  depends_on: group of administrators

"former administrator {{item}}":
  for: "{{vars.former}}"
  type: user
  name: "{{item}}"
  absent: true
  end_processes: true
  repair: true

administrators may use sudo:
  type: file_equals
  path: /etc/sudoers.d/administrators
  content: "%{{vars.admin_group}} ALL=(ALL:ALL) NOPASSWD: ALL\n"
  mode: "0440"
  validate: visudo -c -f "$GOSSIPCHECK_FILE"
  repair: true
  depends_on: [sshd and sudo are installed, group of administrators]

# sshd -t needs the host keys and the folder in /run that the start of the unit makes.
sshd runs:
  type: service
  name: "{{vars.ssh_unit}}"
  running: true
  enabled: true
  repair: true
  depends_on: sshd and sudo are installed

# The first value of a setting counts, so this file is read first. It waits for the new accounts.
sshd is hardened:
  type: file_equals
  path: /etc/ssh/sshd_config.d/00-hardening.conf
  template: templates/hardening.conf
  mode: "0600"
  repair: true
  depends_on: [sshd runs, "administrator *", administrators may use sudo]

sshd has read its settings:
  type: service
  name: "{{vars.ssh_unit}}"
  repair: true
  reload_after: [sshd is hardened]
  validate: sshd -t && sshd -T | grep -qx 'authenticationmethods publickey'
  depends_on: sshd runs

sshd answers:
  type: port
  port: 22
  retry: { attempts: 3 }
  depends_on: sshd has read its settings
