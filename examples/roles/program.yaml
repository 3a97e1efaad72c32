# yaml-language-server: $schema=../../docs/checks.schema.json
# A program from an archive, as a service with a user of its own. Include it once for each program.
#   name         names the program, its user and its unit
#   url, sha256  the archive, and its checksum
#   ports        where it listens; a version that does not is rolled back
#   health       URLs that must answer with 200, likewise
#   extract      the file to take from the archive (default: the one named like the program)
#   arguments    a list of arguments for the program
#   variables    environment variables by name: { PGUSER: shop, PGPASSWORD: "{{secrets.db}}" }
#   environment  further lines NAME=VALUE, or "{{secrets.NAME}}" if a secret contains such lines
defaults:
  extract: "**/{{vars.name}}"
  arguments: []
  ports: []
  health: []
  variables: {}
  environment: ""

"{{vars.name}} has a user":
  type: user
  name: "{{vars.name}}"
  system: true
  create_home: false
  shell: /usr/sbin/nologin
  repair: true

"{{vars.name}} is installed":
  type: file_equals
  path: /usr/local/bin/{{vars.name}}
  source: { url: "{{vars.url}}", sha256: "{{vars.sha256}}", extract: "{{vars.extract}}" }
  mode: "0755"
  repair: true

"{{vars.name}} has a unit":
  type: file_equals
  path: /etc/systemd/system/{{vars.name}}.service
  template: templates/program.service
  mode: "0644"
  repair: true
  depends_on: "{{vars.name}} has a user"

"{{vars.name}} has its environment":
  type: file_equals
  path: /etc/{{vars.name}}.env
  template: templates/program.env
  mode: "0600"
  repair: true

"{{vars.name}} runs":
  type: service
  name: "{{vars.name}}"
  running: true
  enabled: true
  repair: true
  restart_after:
    - "{{vars.name}} is installed"
    - "{{vars.name}} has a unit"
    - "{{vars.name}} has its environment"

"{{vars.name}} listens on {{item}}":
  for: "{{vars.ports}}"
  type: port
  port: "{{item}}"
  retry: { attempts: 5 }
  depends_on: "{{vars.name}} runs"

"{{vars.name}} answers at {{item}}":
  for: "{{vars.health}}"
  type: http
  url: "{{item}}"
  retry: { attempts: 5 }
  depends_on: "{{vars.name}} runs"
