# yaml-language-server: $schema=../../docs/checks.schema.json
# Sets up MariaDB on Debian or Ubuntu, with a database and a login for it. Include this role once
# for each database.
#
# Required parameters:
#   name                 The name of the database and of its login.
#   password             The password of the login, as "{{secrets.NAME}}".
#
# Optional parameters:
#   clients              A list of other hosts from which the login may connect, such as 10.0.1.%.
#                        It can always connect from the host itself. If you set clients, also set
#                        mariadb_listen.
#
# Optional parameters for the whole server. Give them the same values in every include:
#   mariadb_listen       The setting bind_address. Default: 127.0.0.1.
#   mariadb_connections  The setting max_connections. Default: 150.
defaults:
  clients: []

mariadb is installed: { type: package, name: mariadb-server, repair: true }

# On a server that was set up by hand, a default of this role could lock clients out.
no default replaces a setting of mariadb:
  type: command
  command: [compare-defaults]
  environment:
    LISTEN: '{{vars.mariadb_listen | default "unset"}}'
    CONNECTIONS: '{{vars.mariadb_connections | default "unset"}}'
  script: |
    [ -e /etc/mysql/mariadb.conf.d/90-tuning.cnf ] && exit
    expect() {
      value=$(mariadb -NBe "SELECT @@$1" 2>/dev/null) || return 0
      [ "$value" = "$2" ] || { echo "$1 is $value, not the default $2; set $3" >&2; exit 1; }
    }
    [ "$LISTEN" != unset ] || expect bind_address 127.0.0.1 mariadb_listen
    [ "$CONNECTIONS" != unset ] || expect max_connections 151 mariadb_connections

mariadb settings:
  type: file_equals
  path: /etc/mysql/mariadb.conf.d/90-tuning.cnf
  template: templates/mariadb.cnf
  mode: "0644"
  repair: true
  depends_on: [mariadb is installed, no default replaces a setting of mariadb]

mariadb runs:
  type: service
  name: mariadb
  running: true
  enabled: true
  repair: true
  restart_after: mariadb settings
  depends_on: mariadb is installed

# MariaDB starts even if a setting is out of range or a later file overrides it, and then uses a
# different value. This check compares the values in use with the file.
mariadb has read its settings:
  type: command
  command: [compare-settings]
  script: |
    grep ' = ' /etc/mysql/mariadb.conf.d/90-tuning.cnf | while read -r name _ wanted; do
      value=$(mariadb -NBe "SELECT @@$name") || exit
      [ "$value" = "$wanted" ] || { echo "$name is $value, not $wanted" >&2; exit 1; }
    done
  retry: { attempts: 3 }
  depends_on: mariadb runs

# Values reach MariaDB in hexadecimal, so they may contain any character.
"{{vars.name}} can log in to mariadb":
  type: command
  command:
    - mariadb
    - --no-defaults
    - --user={{vars.name}}
    - --database={{vars.name}}
    - -e
    - SELECT 1
  environment: { MYSQL_PWD: "{{vars.password}}" }
  action: |
    name={{vars.name}} password={{vars.password}}
    text() { printf "_utf8mb4 x'%s'" "$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n')"; }
    values="@name = $(text "$name"), @hash = PASSWORD($(text "$password"))"
    { echo "SET sql_mode = '', $values;"; cat; } <<'SQL' | mariadb
    SET @account = CONCAT(QUOTE(@name), '@localhost');
    SET @database = CONCAT('`', REPLACE(@name, '`', '``'), '`');
    EXECUTE IMMEDIATE CONCAT('CREATE DATABASE IF NOT EXISTS ', @database);
    EXECUTE IMMEDIATE CONCAT('CREATE USER IF NOT EXISTS ', @account, ' ACCOUNT LOCK');
    EXECUTE IMMEDIATE CONCAT('ALTER USER ', @account, ' IDENTIFIED BY PASSWORD ', QUOTE(@hash),
      ' ACCOUNT UNLOCK');
    EXECUTE IMMEDIATE CONCAT('GRANT ALL ON ', REGEXP_REPLACE(@database, '[_%\\\\]', '\\\\\\0'),
      '.* TO ', @account);
    SQL
  depends_on: mariadb has read its settings

# A login from another host cannot be tested on the server. This check compares the account of each
# client with the local account instead.
"{{vars.name}} can log in to mariadb from {{item}}":
  for: "{{vars.clients}}"
  type: command
  command: |
    name={{vars.name}} client={{item}}
    text() { printf "_utf8mb4 x'%s'" "$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n')"; }
    mariadb -NB <<SQL
    SELECT COUNT(*) FROM mysql.user own JOIN mysql.user other USING (user, authentication_string)
      JOIN mysql.db ON db.user = other.user AND db.host = other.host
      WHERE own.user = $(text "$name") AND own.host = 'localhost' AND other.host = LOWER($(text "$client"))
    SQL
  value: ">=1"
  action: |
    name={{vars.name}} client={{item}}
    text() { printf "_utf8mb4 x'%s'" "$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n')"; }
    values="@name = $(text "$name"), @client = $(text "$client")"
    { echo "SET sql_mode = '', $values;"; cat; } <<'SQL' | mariadb
    SELECT authentication_string INTO @hash FROM mysql.user WHERE user = BINARY @name AND host = 'localhost';
    SET @account = CONCAT(QUOTE(@name), '@', QUOTE(@client));
    SET @database = CONCAT('`', REPLACE(@name, '`', '``'), '`');
    EXECUTE IMMEDIATE CONCAT('CREATE USER IF NOT EXISTS ', @account, ' ACCOUNT LOCK');
    EXECUTE IMMEDIATE CONCAT('ALTER USER ', @account, ' IDENTIFIED BY PASSWORD ', QUOTE(@hash),
      ' ACCOUNT UNLOCK');
    EXECUTE IMMEDIATE CONCAT('GRANT ALL ON ', REGEXP_REPLACE(@database, '[_%\\\\]', '\\\\\\0'),
      '.* TO ', @account);
    SQL
  depends_on: "{{vars.name}} can log in to mariadb"
