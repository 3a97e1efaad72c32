# yaml-language-server: $schema=../../docs/checks.schema.json
# PostgreSQL on Debian or Ubuntu, with a database and its login. Include it once for each database.
#   name      of the database and of its owner
#   password  of that login, as "{{secrets.NAME}}"
#   clients   networks from which it may log in, beside the host itself. With clients, also set
#             postgresql_listen, or else the server accepts no connection from another host.
# These apply to the whole server, so give every include the same values:
#   postgresql_listen       its listen_addresses, such as "*" (default: localhost)
#   postgresql_connections  its max_connections (default: 100)
#   postgresql_version      its major version (default: that of the distribution)
defaults:
  clients: []
  postgresql_listen: localhost
  postgresql_connections: 100
  target os_codename=jammy:
    postgresql_version: 14
  target os_codename=bookworm:
    postgresql_version: 15
  target os_codename=noble:
    postgresql_version: 16
  target os_codename=trixie:
    postgresql_version: 17

postgresql is installed:
  type: package
  name: postgresql-{{vars.postgresql_version}}
  repair: true

postgresql settings:
  type: file_equals
  path: /etc/postgresql/{{vars.postgresql_version}}/main/conf.d/tuning.conf
  template: templates/tuning.conf
  mode: "0644"
  repair: true
  depends_on: postgresql is installed

"postgresql clients of {{vars.name}}: {{item}}":
  for: "{{vars.clients}}"
  type: file_lines
  path: /etc/postgresql/{{vars.postgresql_version}}/main/pg_hba.conf
  lines: ["hostssl {{vars.name}} +{{vars.name}} {{item}} scram-sha-256"]
  repair: true
  depends_on: postgresql is installed

postgresql runs:
  type: service
  name: postgresql@{{vars.postgresql_version}}-main
  running: true
  repair: true
  restart_after: [postgresql settings]
  reload_after: ["postgresql clients of *"]
  depends_on: postgresql is installed

postgresql answers:
  type: command
  command: [pg_isready, --host=127.0.0.1]
  retry: { attempts: 5 }
  depends_on: postgresql runs

# A reload succeeds although PostgreSQL ignores a file with an error. It would then not start again.
postgresql has accepted its settings:
  type: command
  user: postgres
  command:
    - psql
    - -XAtc
    - >-
        SELECT format('pg_hba.conf, line %s: %s', line_number, error) FROM pg_hba_file_rules
        WHERE error IS NOT NULL
        UNION ALL SELECT format('%s: %s', name, coalesce(error, 'another file overrides it'))
        FROM pg_file_settings WHERE error IS NOT NULL OR NOT applied AND sourcefile LIKE '%/tuning.conf'
  stdout: ""
  retry: { attempts: 3 }
  depends_on: postgresql runs

"postgresql_listen lets {{item}} connect to {{vars.name}}":
  for: "{{vars.clients}}"
  type: matching
  content: "{{vars.postgresql_listen}}"
  matches: { not: localhost }
  severity: warning

"{{vars.name}} can log in":
  type: command
  command: [psql, -Xw, --host=127.0.0.1, "--username={{vars.name}}", --command=SELECT 1]
  environment: { PGPASSWORD: "{{vars.password}}" }
  action_user: postgres
  action: |
    NAME={{vars.name}} PASSWORD={{vars.password}} psql -Xq -v ON_ERROR_STOP=1 <<'SQL'
    \set name `printenv NAME`
    \set password `printenv PASSWORD`
    SELECT format('CREATE ROLE %I', :'name')
      WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'name') \gexec
    ALTER ROLE :"name" LOGIN PASSWORD :'password';
    SELECT format('CREATE DATABASE %1$I OWNER %1$I', :'name')
      WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'name') \gexec
    SQL
  depends_on: postgresql answers
