# yaml-language-server: $schema=../../docs/checks.schema.json
# Sets up PostgreSQL on Debian or Ubuntu, with a database and a login that owns it. Include this
# role once for each database. It manages the cluster "main", on whichever port that has.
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
#   postgresql_listen       The setting listen_addresses, such as "*" or "localhost,10.0.0.1".
#                           Default: localhost.
#   postgresql_connections  The setting max_connections. Default: 100.
#   postgresql_tune_memory  Whether shared_buffers and effective_cache_size are calculated from the
#                           host's memory. Default: true.
#   postgresql_version      The major version. Default: the version that the distribution ships.
#                           Required on a distribution that "defaults" below does not list.
#
# If an existing server has its own value for one of these settings, the parameter is required.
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
  target os_codename=resolute:
    postgresql_version: 18

# A second version would get another port, while the clients would still use the first.
postgresql has no other version:
  type: command
  command: [compare-version, "{{vars.postgresql_version}}"]
  script: |
    [ -e "/etc/postgresql/$1/main/postgresql.conf" ] && exit
    for file in /etc/postgresql/*/*/postgresql.conf; do
      [ -e "$file" ] || continue
      echo "found the cluster ${file%/*}, expected $1/main; set postgresql_version" >&2
      exit 1
    done

postgresql is installed:
  type: package
  name: postgresql-{{vars.postgresql_version}}
  repair: true
  depends_on: postgresql has no other version

# On a server that was set up by hand, a default of this role could lock clients out.
no default replaces a setting of postgresql:
  type: command
  command: [compare-defaults]
  environment:
    VERSION: "{{vars.postgresql_version}}"
    LISTEN: 'listen={{vars.postgresql_listen | default "unset"}}'
    CONNECTIONS: '{{vars.postgresql_connections | default "unset"}}'
    MEMORY: 'tune={{vars.postgresql_tune_memory | default "unset"}}'
  script: |
    fail() { echo "$1" >&2; exit 1; }
    folder=/etc/postgresql/$VERSION/main
    [ -e "$folder" ] || exit 0
    own=$folder/conf.d/tuning.conf
    grep -qs '^# Kept by gossipcheck' "$own" && exit
    [ ! -e "$own" ] || fail "this role would replace $own; rename that file"
    cd /
    # This also works while the server is stopped.
    expect() {
      value=$(runuser -u postgres -- "/usr/lib/postgresql/$VERSION/bin/postgres" -C "$1" -D "$folder") ||
        fail "cannot read $1 from $folder"
      [ "$value" = "$2" ] || fail "$1 is $value, not the default $2; set $3"
    }
    [ "$LISTEN" != listen=unset ] || expect listen_addresses localhost postgresql_listen
    [ "$CONNECTIONS" != unset ] || expect max_connections 100 postgresql_connections
    [ "$MEMORY" = tune=unset ] || exit 0
    # The package's 128 MB and 4 GB, in pages of 8 kB.
    expect shared_buffers 16384 'postgresql_tune_memory to false or true'
    expect effective_cache_size 524288 'postgresql_tune_memory to false or true'
  depends_on: postgresql is installed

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
  # the memory settings, which are only estimates. Other checks report a stopped server or a
  # missing file.
  validate: &overrides |
    systemctl -q is-active postgresql@{{vars.postgresql_version}}-main || exit 0
    [ -e /etc/postgresql/{{vars.postgresql_version}}/main/conf.d/tuning.conf ] || exit 0
    cd /
    problems=$(runuser -u postgres -- psql --cluster {{vars.postgresql_version}}/main -XAtc "
      SELECT format('%s is overridden in %s, line %s', name, last.sourcefile, last.sourceline)
      FROM pg_file_settings own
      JOIN (SELECT DISTINCT ON (name) * FROM pg_file_settings ORDER BY name, seqno DESC) last USING (name)
      WHERE own.sourcefile LIKE '%/tuning.conf' AND own.setting <> last.setting
        AND name IN ('listen_addresses', 'max_connections')
      UNION ALL SELECT 'conf.d/tuning.conf is not read; set include_dir in postgresql.conf'
      WHERE NOT EXISTS (SELECT FROM pg_file_settings WHERE sourcefile LIKE '%/tuning.conf')") || exit
    [ -z "$problems" ] || { echo "$problems" >&2; exit 1; }
  depends_on: postgresql is installed

postgresql answers:
  type: command
  command: [pg_isready, --cluster, "{{vars.postgresql_version}}/main", --host=127.0.0.1]
  retry: { attempts: 5 }
  depends_on: postgresql runs

# If a configuration file contains an error, PostgreSQL ignores the file, but the reload still
# reports success. The next start would then fail. This check asks the server for such errors.
postgresql has accepted its settings:
  type: command
  user: postgres
  command:
    - psql
    - --cluster
    - "{{vars.postgresql_version}}/main"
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
  command:
    - psql
    - --cluster
    - "{{vars.postgresql_version}}/main"
    - -Xw
    - --host=127.0.0.1
    - --username={{vars.name}}
    - --command=SELECT 1
  environment: { PGPASSWORD: "{{vars.password}}" }
  action_user: postgres
  action: |
    export PGCLUSTER={{vars.postgresql_version}}/main
    NAME={{vars.name}} PASSWORD={{vars.password}} psql -Xq -v ON_ERROR_STOP=1 <<'SQL'
    \set name `printenv NAME`
    \set password `printenv PASSWORD`
    SELECT format('CREATE ROLE %I', :'name')
      WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'name') \gexec
    ALTER ROLE :"name" LOGIN;
    -- These settings keep the password out of the server's log and statistics.
    SET log_min_messages = panic;
    SET track_activities = off;
    SET pg_stat_statements.track_utility = off;
    ALTER ROLE :"name" PASSWORD :'password';
    RESET ALL;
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
    - --cluster
    - "{{vars.postgresql_version}}/main"
    - -XAtc
    - >-
        SELECT format('run ALTER DATABASE %1$I OWNER TO %1$I', datname) FROM pg_database
        WHERE datname = current_database() AND NOT pg_has_role(current_database(), datdba, 'USAGE')
  stdout: ""
  severity: warning
  depends_on: "{{vars.name}} can log in"
