# yaml-language-server: $schema=../../docs/checks.schema.json
# Sets up PostgreSQL on Debian or Ubuntu, with a database and a login that owns it. Include this
# role once for each database.
#
# Required parameters:
#   name                    The name of the database and of its login.
#   password                The password of the login, as "{{secrets.NAME}}".
#
# Optional parameters:
#   clients                 A list of networks from which the login may connect. It can always
#                           connect from the host itself. If you set clients, also set
#                           postgresql_listen: by default, the server accepts only local
#                           connections.
#
# Optional parameters for the whole server. Give them the same values in every include:
#   postgresql_listen       The setting listen_addresses, such as "*". Default: localhost.
#   postgresql_connections  The setting max_connections. Default: 100.
#   postgresql_version      The major version. Default: the version that the distribution ships.
#                           Required on a distribution that "defaults" below does not list.
defaults:
  clients: []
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

# On a server that was set up by hand, a default of this role could lock clients out.
no default replaces a setting of postgresql:
  type: command
  command: [compare-defaults]
  environment:
    VERSION: "{{vars.postgresql_version}}"
    LISTEN: '{{vars.postgresql_listen | default "unset"}}'
    CONNECTIONS: '{{vars.postgresql_connections | default "unset"}}'
  script: |
    [ -e "/etc/postgresql/$VERSION/main/conf.d/tuning.conf" ] && exit
    expect() {
      value=$(runuser -u postgres -- psql -XAtc "SHOW $1" 2>/dev/null) || return 0
      [ "$value" = "$2" ] || { echo "$1 is $value, not the default $2; set $3" >&2; exit 1; }
    }
    [ "$LISTEN" != unset ] || expect listen_addresses localhost postgresql_listen
    [ "$CONNECTIONS" != unset ] || expect max_connections 100 postgresql_connections

postgresql settings:
  type: file_equals
  path: /etc/postgresql/{{vars.postgresql_version}}/main/conf.d/tuning.conf
  template: templates/tuning.conf
  mode: "0644"
  # PostgreSQL starts although it cannot listen on some of its addresses.
  validate: |
    sed -n "s/^listen_addresses = '\(.*\)'/\1/p" "$GOSSIPCHECK_FILE" | perl -MIO::Socket::IP -ne '
      for my $each (grep { !/^(\*|::|localhost)$/ } /[^,\s]+/g) {
        IO::Socket::IP->new(LocalHost => $each, GetAddrInfoFlags => 0)
          or die "postgresql_listen has $each: expected an address of this host\n";
      }'
  repair: true
  depends_on: [postgresql is installed, no default replaces a setting of postgresql]

# In pg_hba.conf, other characters and these database names have a meaning of their own.
"{{vars.name}} and {{item}} are valid in pg_hba.conf":
  for: "{{vars.clients}}"
  type: matching
  content: "{{vars.name}}, {{item}}"
  matches:
    and:
      - match-regexp: '^[\w.-]+, [\w.:-]+(/\d+| [\d.]+)?$'
      - not: { match-regexp: "^(all|sameuser|samerole|samegroup|replication)," }

"postgresql clients of {{vars.name}}: {{item}}":
  for: "{{vars.clients}}"
  type: file_lines
  path: /etc/postgresql/{{vars.postgresql_version}}/main/pg_hba.conf
  lines:
    - line: hostssl {{vars.name}} +{{vars.name}} {{item}} scram-sha-256
      # The first matching rule decides, so a rule that rejects everybody must come later.
      before: '^\s*host(ssl)?\s+all\s+all\s+(all|\S+/0)\s+reject'
  repair: true
  depends_on: [postgresql is installed, "{{vars.name}} and {{item}} are valid in pg_hba.conf"]

postgresql runs:
  type: service
  name: postgresql@{{vars.postgresql_version}}-main
  running: true
  repair: true
  restart_after: [postgresql settings]
  reload_after: ["postgresql clients of *"]
  # A restart is useless if a later line gives a parameter another value. Such a line may override
  # the memory settings, which are only estimates.
  validate: &overrides |
    cd /; ! runuser -u postgres -- psql -XAtc "
      SELECT format('%s is overridden in %s, line %s', name, last.sourcefile, last.sourceline)
      FROM pg_file_settings own
      JOIN (SELECT DISTINCT ON (name) * FROM pg_file_settings ORDER BY name, seqno DESC) last USING (name)
      WHERE own.sourcefile LIKE '%/tuning.conf' AND own.setting <> last.setting
        AND name IN ('listen_addresses', 'max_connections')" | grep . >&2
  depends_on: postgresql is installed

postgresql answers:
  type: command
  command: [pg_isready, --host=127.0.0.1]
  retry: { attempts: 5 }
  depends_on: postgresql runs

# If a configuration file contains an error, PostgreSQL ignores the file, but the reload still
# reports success. The next start would then fail. This check asks the server for such errors.
postgresql has accepted its settings:
  type: command
  user: postgres
  command:
    - psql
    - -XAtc
    - >-
        SELECT format('pg_hba.conf, line %s: %s', line_number, error) FROM pg_hba_file_rules
        WHERE error IS NOT NULL
        UNION ALL SELECT format('%s: %s', name, error)
        FROM pg_file_settings WHERE error IS NOT NULL
  stdout: ""
  retry: { attempts: 3 }
  depends_on: postgresql runs

no file overrides the settings of postgresql:
  type: command
  command: *overrides
  depends_on: postgresql runs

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

# A database that existed before keeps its owner, whose programs may still need it.
"{{vars.name}} owns its database":
  type: command
  user: postgres
  environment: { PGDATABASE: "{{vars.name}}" }
  command:
    - psql
    - -XAtc
    - >-
        SELECT format('run ALTER DATABASE %1$I OWNER TO %1$I', datname) FROM pg_database
        WHERE datname = current_database() AND NOT pg_has_role(current_database(), datdba, 'USAGE')
  stdout: ""
  severity: warning
  depends_on: "{{vars.name}} can log in"
