# yaml-language-server: $schema=../../docs/checks.schema.json
# An SSH server that lets in only the administrators, and only by their keys. They may use sudo.
# Its sshd_config must include sshd_config.d, as from Debian 11, Ubuntu 20.04 and Red Hat 9.
#   administrators  a list of { name, keys }; one who is taken off it can no longer log in or use sudo
#   former          the names of accounts to remove, with their sessions
#   ssh_port        optional: the port, in place of 22. ssh.socket then listens there on all addresses.
defaults:
  former: []
  admin_group: admins
  ssh_unit: ssh
  ssh_client: openssh-client
  target os_family=redhat:
    ssh_unit: sshd
    ssh_client: openssh-clients

sshd and sudo are installed:
  type: package
  name: [openssh-server, "{{vars.ssh_client}}", sudo]
  repair: true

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
  template: templates/administrators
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

# If ssh.socket starts sshd, that unit opens the port, and sshd ignores its own setting.
"folder of ssh.socket for port {{item}}":
  for: ["{{vars.ssh_port | omit}}"]
  only_if: { type: service, name: ssh.socket, enabled: true }
  type: file_exists
  path: /etc/systemd/system/ssh.socket.d
  filetype: directory
  repair: true
  depends_on: sshd runs

"ssh.socket has port {{item}}":
  for: ["{{vars.ssh_port | omit}}"]
  type: file_equals
  path: /etc/systemd/system/ssh.socket.d/port.conf
  content: "[Socket]\nListenStream=\nListenStream={{item}}\n"
  mode: "0644"
  repair: true
  depends_on: "folder of ssh.socket for port {{item}}"

"ssh.socket listens on port {{item}}":
  for: ["{{vars.ssh_port | omit}}"]
  type: service
  name: ssh.socket
  repair: true
  restart_after: "ssh.socket has port {{item}}"
  depends_on: "folder of ssh.socket for port {{item}}"

# A reload kills an sshd that ssh.socket has started. A restart keeps the open sessions too.
sshd has read its settings:
  type: service
  name: "{{vars.ssh_unit}}"
  repair: true
  restart_after: [sshd is hardened, "ssh.socket has port *"]
  validate: sshd -t && sshd -T | grep -qx 'authenticationmethods publickey'
  depends_on: sshd runs

# From OpenSSH 9.8 on, sshd blocks an address that connects too often without logging in. So this
# check opens only one connection to each port, and counts "Not allowed at this time" as an answer.
sshd answers:
  type: command
  command: [try-ports]
  script: |
    for port in $(sshd -T | sed -n 's/^port //p'); do
      timeout 5 bash -c 'head -n 1 </dev/tcp/127.0.0.1/"$0"' "$port" 2>/dev/null |
        grep -q -e '^SSH-' -e '^Not allowed at this time' && continue
      echo "sshd does not answer on its port $port; with ssh.socket, set ssh_port" >&2
      exit 1
    done
  retry: { attempts: 3 }
  depends_on: sshd has read its settings

# Offers the public key to an sshd on a pipe, which says whether it would accept it. That needs no private key.
"sshd accepts the key of {{item.name}}":
  for: "{{vars.administrators}}"
  type: command
  environment: { NAME: "{{item.name}}" }
  command: [offer-key]
  script: |
    key=$(mktemp); trap 'rm "$key"' EXIT
    keys=$(getent passwd "$NAME" | cut -d : -f 6)/.ssh/authorized_keys
    # A key that is limited to some addresses cannot be tried from here.
    [ -s "$keys" ] && ! grep -qv -e from= -e '^#' "$keys" && exit
    grep -v from= "$keys" | grep -Eo -m 1 '(ssh|ecdsa|sk)-[^ ]+ AAAA[^ ]+' >"$key"
    said=$(ssh -v -F /dev/null -i "$key" -o IdentitiesOnly=yes -o BatchMode=yes \
      -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
      -o ProxyCommand="$(command -v sshd) -i -e" -l "$NAME" localhost 2>&1)
    case $said in *"Server accepts key"*) exit 0 ;; esac
    echo "$said" | grep -m 1 -e 'not allowed' -e refused -e denied >&2
    exit 1
  depends_on: sshd has read its settings
