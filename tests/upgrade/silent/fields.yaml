# Checks whose outcomes depend on the meaning of one field or default. About half of them fail.
exists {{item.name}}:
  type: file_exists
  path: /fixture/{{item.path}}
  for:
    - { name: file, path: text }
    - { name: link, path: link }
    - { name: dangling link, path: dangling }
    - { name: nothing, path: nothing }
absent: { type: file_exists, path: /fixture/dangling, absent: true }
type of a link: { type: file_exists, path: /fixture/link, filetype: file }
type behind a link: { type: file_exists, path: /fixture/link, filetype: file, follow: true }
mode: { type: file_exists, path: /fixture/text, mode: "0640" }
wider mode: { type: file_exists, path: /fixture/text, mode: "0644" }
owner: { type: file_exists, path: /fixture/text, owner: root, group: root, uid: 0, gid: 0 }
size: { type: file_exists, path: /fixture/text, size: { gt: 10 } }
age: { type: file_exists, path: /fixture/text, age: "<1d" }
warned age: { type: file_exists, path: /fixture/old, age: "<100000d", warn: { age: "<1d" } }
target: { type: file_exists, path: /fixture/link, linked_to: text }
patterns: { type: file_exists, path: /fixture/text, content: ["Port 22", "/^# c/", "!absent"] }
contains {{item}}:
  type: file_contains
  path: /fixture/text
  check: "{{item}}"
  for: [Port, port, P.rt, comment]
regex {{item}}:
  type: file_contains
  path: /fixture/text
  regex: "{{item}}"
  for: ["^Port", "^ort", "22$", "22.# c", "(?i)PORT"]
all: { type: file_contains, path: /fixture/text, all: [Port, none] }
any: { type: file_contains, path: /fixture/text, any: [Port, none] }
absent text: { type: file_contains, path: /fixture/nothing, check: a, absent: true }
equals: { type: file_equals, path: /fixture/text, content: "Port 22\n# comment\n" }
equals without an end: { type: file_equals, path: /fixture/text, content: "Port 22\n# comment" }
equals a link: { type: file_equals, path: /fixture/link, content: "Port 22\n# comment\n" }
lines {{item}}:
  type: file_lines
  path: /fixture/text
  lines: ["{{item}}"]
  for: [Port 22, Port 2, port 22, "Port  22", comment]
json: { type: json, path: /fixture/data, values: { a.0: 1, "a.#": 2, b: "8.0" } }
json as text: { type: json, path: /fixture/data, values: { a.0: "1" } }
yaml: { type: yaml, path: /fixture/data, values: { b: 8 } }
process: { type: process_running, comm: systemd, user: root }
part of a process: { type: process_running, check: receiver.py, count: 1 }
no process: { type: process_running, comm: system }
disk: { type: disk, path: /fixture/text, size: ">1M", writable: true }
disk as a mount: { type: disk, path: /fixture, mount: true }
parameter: { type: kernel_param, name: net.ipv4.ip_default_ttl, value: 64 }
mount: { type: mount, path: /proc, filesystem: proc, options: [nosuid] }
no mount: { type: mount, path: /fixture }
user: { type: user, name: daemon, uid: 1, home: /usr/sbin, groups: [daemon], locked: false }
shell: { type: user, name: daemon, shell: nologin }
group: { type: group, name: adm, gid: 4, members: { consist-of: [] } }
package: { type: package, name: curl, version: ">=7" }
part of a package: { type: package, name: cur }
service: { type: service, name: dbus, running: true }
static service: { type: service, name: dbus, enabled: true }
no service: { type: service, name: nothing, running: false }
optional service: { type: service, name: nothing, running: true, optional: true }
listening: { type: listening, port: 9099, address: 127.0.0.1 }
listening for udp: { type: listening, port: 9099, protocol: udp }
interface: { type: interface, name: lo, up: true, mtu: 65536 }
port: { type: port, port: 9099 }
closed port: { type: port, port: 9098, open: false }
default status: { type: http, url: "http://127.0.0.1:9099/" }
status: { type: http, url: "http://127.0.0.1:9099/", status: 501, body: Unsupported }
exit {{item}}: { type: command, command: "exit {{item}}", for: [0, 1, 2] }
plugin {{item}}: { type: command, command: "exit {{item}}", plugin: true, for: [0, 1, 2, 3] }
stdout: { type: command, command: "echo ' a '", stdout: a }
trimmed: { type: command, command: "echo ' a '", stdout: { equal: a }, trim: true }
directory: { type: command, command: pwd, stdout: { equal: / } }
setup:
  type: command
  command: "echo $PWD $A $USER"
  directory: /tmp
  environment: { A: b }
  user: daemon
  stdout: /tmp b daemon
stdin: { type: command, command: cat, stdin: text, stdout: text }
warning: { type: file_exists, path: /fixture/nothing, severity: warning }
condition: { type: file_exists, path: /fixture/nothing, only_if: os=none }
negated condition: { type: file_exists, path: /fixture/nothing, only_if: facts.hostname!=manual-1 }
dependent: { type: file_exists, path: /fixture/text, depends_on: warning }
later: { type: file_exists, path: /fixture/text, after: exists nothing }
# Failures, which a correction may turn into passes.
other owner: { type: file_exists, path: /fixture/text, owner: daemon }
other json: { type: json, path: /fixture/data, values: { a.2: 1 } }
broken json: { type: json, path: /fixture/text, values: { a: 1 } }
other toml: { type: toml, path: /fixture/toml, values: { a: 2 } }
small disk: { type: disk, path: /fixture/link, size: "<1K" }
disk of a device: { type: disk, path: /dev/null, mount: true }
other parameter: { type: kernel_param, name: net.ipv4.ip_default_ttl, value: 6 }
other options: { type: mount, path: /proc, options: [ro] }
mount behind a link: { type: mount, path: /fixture/root/proc, absent: true }
no user: { type: user, name: nothing }
other groups: { type: user, name: daemon, groups: [adm] }
other gid: { type: group, name: adm, gid: 40 }
old package: { type: package, name: curl, version: "<7" }
unwanted package: { type: package, name: "cur*", absent: true }
stopped service: { type: service, name: dbus, running: false }
other mtu: { type: interface, name: lo, mtu: 1500 }
refused port: { type: port, port: 9098 }
no certificate: { type: cert_file, path: /fixture/text }
