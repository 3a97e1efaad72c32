# yaml-language-server: $schema=../../docs/checks.schema.json
# Sets up an SSH server on which only the administrators can log in, and only with their keys. The
# administrators may use sudo.
#
# The sshd_config of the host must include the directory sshd_config.d. It does so by default since
# Debian 11, Ubuntu 20.04 and Red Hat 9.
#
# Required parameters:
#   administrators  A list of { name, keys }. A user who is removed from the list can no longer log
#                   in or use sudo. root can log in only if it is in the list.
#
# Optional parameters:
#   former          A list of accounts to remove. Their sessions are ended too.
#   ssh_port        The port to use instead of 22. If ssh.socket starts sshd, the socket then
#                   listens on this port on all addresses. To return to 22, set it to 22.
#   admin_group     The group of the administrators. Default: admins.
#   ssh_unit        The systemd unit of the server. Default: ssh, or sshd on the Red Hat family.
#   ssh_client      The package of the SSH client. Default: openssh-client, or openssh-clients on
#                   the Red Hat family.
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

# An existing account keeps its shell, unless that shell allows no login.
"shell of {{item.name}}":
  for: "{{vars.administrators}}"
  only_if:
    type: command
    command: |
      shell=$(getent passwd {{item.name}} | cut -d : -f 7)
      case $shell in /bin/bash | */nologin | */false) ;; *) [ ! -x "$shell" ] ;; esac
  type: user
  name: "{{item.name}}"
  shell: /bin/bash
  repair: true
  depends_on: group of administrators

"administrator {{item.name}}":
  for: "{{vars.administrators}}"
  type: user
  name: "{{item.name}}"
  groups: ["{{vars.admin_group}}"]
  ssh_keys: "{{item.keys}}"
  only_these_keys: true
  repair: true
  after: "shell of {{item.name}}"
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
  depends_on: [sshd and sudo are installed, group of administrators, "administrator *"]

# The service is started before its configuration changes. The validation with "sshd -t" needs the
# host keys and a directory in /run, which the unit creates when it starts.
sshd runs:
  type: service
  name: "{{vars.ssh_unit}}"
  running: true
  enabled: true
  repair: true
  depends_on: sshd and sudo are installed

# sshd uses the first value that it reads for a setting, so the name of this file sorts first. The
# file is written only after the accounts of the administrators exist.
sshd is hardened:
  type: file_equals
  path: /etc/ssh/sshd_config.d/00-hardening.conf
  template: templates/hardening.conf
  mode: "0600"
  repair: true
  depends_on: [sshd runs, "administrator *", administrators may use sudo]

# If ssh.socket starts sshd, the socket unit opens the port, and sshd ignores its own Port setting.
# The next three checks therefore set the port in the socket unit.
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
  content: "[Socket]\nListenStream=\nListenStream={{item}}\nBindIPv6Only=both\n"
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

# This check restarts sshd, because a reload kills an sshd that ssh.socket has started. Open
# sessions survive the restart.
sshd has read its settings:
  type: service
  name: "{{vars.ssh_unit}}"
  repair: true
  restart_after: [sshd is hardened, "ssh.socket has port *"]
  validate: sshd -t && sshd -T | grep -qix 'authenticationmethods publickey'
  depends_on: sshd runs

# Since OpenSSH 9.8, sshd blocks an address that connects too often without logging in. This check
# therefore opens only one connection to each address, and accepts "Not allowed at this time" as an
# answer.
sshd answers:
  type: command
  command: [try-ports]
  script: |
    set -f
    addresses=$(sshd -T | awk 'tolower($1) == "listenaddress" { print $2 }')
    if [ -z "$addresses" ]; then
      echo 'cannot read the ports of sshd: expected ListenAddress in the output of "sshd -T"' >&2
      exit 1
    fi
    for each in $(echo "$addresses" |
      sed -E 's/^(0.0.0.0|\[::\]):/127.0.0.1:/' | tr -d '[]' | sort -u); do
      port=${each##*:}
      timeout 5 bash -c 'head -n 1 </dev/tcp/"$0"' "${each%:*}/$port" 2>/dev/null |
        grep -q -e '^SSH-' -e '^Not allowed at this time' && continue
      echo "sshd does not answer on its port $port; with ssh.socket, set ssh_port" >&2
      exit 1
    done
  retry: { attempts: 3 }
  depends_on: sshd has read its settings

# Starts a separate sshd on a pipe, and offers it the administrator's public key. sshd answers
# whether it would accept the key, so the test needs no private key.
"sshd accepts the key of {{item.name}}":
  for: "{{vars.administrators}}"
  type: command
  environment: { NAME: "{{item.name}}" }
  command: [offer-key]
  script: |
    key=$(mktemp); trap 'rm "$key"' EXIT
    keys=$(getent passwd "$NAME" | cut -d : -f 6)/.ssh/authorized_keys
    # A key that is limited to some addresses cannot be tried from here.
    grep -q '^[^#]*from=' "$keys" && ! grep -qv -e from= -e '^#' "$keys" && exit
    grep -v from= "$keys" | grep -Eo -m 1 '(ssh|ecdsa|sk)-[^ ]+ AAAA[^ ]+' >"$key"
    said=$(ssh -v -F /dev/null -i "$key" -o IdentitiesOnly=yes -o BatchMode=yes \
      -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
      -o ProxyCommand="$(command -v sshd) -i -e" -l "$NAME" localhost 2>&1)
    case $said in *"Server accepts key"*) exit 0 ;; esac
    echo "$said" | grep -m 1 -e 'not allowed' -e refused -e denied >&2
    exit 1
  depends_on: sshd has read its settings
