# yaml-language-server: $schema=../../docs/checks.schema.json
# Sets up MariaDB on Debian or Ubuntu, with a database and a login for it. Include this role once
# for each database.
#
# Required parameters:
#   name                 The name of the database and of its login. Use letters, digits and
#                        underscores.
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
  mariadb_listen: 127.0.0.1
  mariadb_connections: 150

mariadb is installed: { type: package, name: mariadb-server, repair: true }

mariadb settings:
  type: file_equals
  path: /etc/mysql/mariadb.conf.d/90-tuning.cnf
  content: |
    # Kept by gossipcheck.
    [mysqld]
    bind_address = {{vars.mariadb_listen}}
    max_connections = {{vars.mariadb_connections}}
  mode: "0644"
  repair: true
  depends_on: mariadb is installed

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

# The action passes the password to MariaDB in hexadecimal, so the password may contain any
# character.
"{{vars.name}} can log in to mariadb":
  type: command
  command: [mariadb, --no-defaults, "--user={{vars.name}}", -e, SELECT 1, "{{vars.name}}"]
  environment: { MYSQL_PWD: "{{vars.password}}" }
  action: |
    hex=$(printf %s {{vars.password}} | od -An -v -tx1 | tr -d ' \n') name={{vars.name}}
    mariadb <<SQL
    CREATE DATABASE IF NOT EXISTS \`$name\`;
    CREATE USER IF NOT EXISTS '$name'@localhost ACCOUNT LOCK;
    EXECUTE IMMEDIATE CONCAT("ALTER USER '$name'@localhost IDENTIFIED BY PASSWORD ",
      QUOTE(PASSWORD(x'$hex')), ' ACCOUNT UNLOCK');
    GRANT ALL ON \`$(echo "$name" | sed 's/_/\\_/g')\`.* TO '$name'@localhost;
    SQL
  depends_on: mariadb has read its settings

# A login from another host cannot be tested on the server. This check compares the account of each
# client with the local account instead.
"{{vars.name}} can log in to mariadb from {{item}}":
  for: "{{vars.clients}}"
  type: command
  command: |
    name={{vars.name}} client={{item}}
    mariadb -NB <<SQL
    SELECT COUNT(*) FROM mysql.user own JOIN mysql.user other USING (user, authentication_string)
      JOIN mysql.db ON db.user = other.user AND db.host = other.host
      WHERE own.user = '$name' AND own.host = 'localhost' AND other.host = '$client'
    SQL
  value: ">=1"
  action: |
    name={{vars.name}} client={{item}}
    mariadb <<SQL
    SELECT authentication_string INTO @hash FROM mysql.user WHERE user = '$name' AND host = 'localhost';
    CREATE USER IF NOT EXISTS '$name'@'$client' ACCOUNT LOCK;
    EXECUTE IMMEDIATE CONCAT("ALTER USER '$name'@'$client' IDENTIFIED BY PASSWORD ", QUOTE(@hash),
      ' ACCOUNT UNLOCK');
    GRANT ALL ON \`$(echo "$name" | sed 's/_/\\_/g')\`.* TO '$name'@'$client';
    SQL
  depends_on: "{{vars.name}} can log in to mariadb"
