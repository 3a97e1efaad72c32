# yaml-language-server: $schema=../../docs/checks.schema.json
# Adds a PostgreSQL login that has the same permissions as the owner of a database. Use this role
# together with an include of postgresql.yaml, which creates the database.
#
# Required parameters:
#   name      The name of the new login.
#   database  The name of the database: the parameter "name" of postgresql.yaml.
#   password  The password of the new login, as "{{secrets.NAME}}".
"{{vars.name}} can log in":
  type: command
  # The file tuning.conf marks the cluster that postgresql.yaml manages.
  command: |
    cluster=$(ls -v /etc/postgresql/*/main/conf.d/tuning.conf | tail -n 1 | cut -d / -f 4,5)
    psql --cluster "$cluster" -XAtw --host=127.0.0.1 --username={{vars.name}} -c 'SELECT current_user'
  environment: { PGDATABASE: "{{vars.database}}", PGPASSWORD: "{{vars.password}}" }
  stdout: "{{vars.database}}"
  action_user: postgres
  action: |
    PGCLUSTER=$(ls -v /etc/postgresql/*/main/conf.d/tuning.conf | tail -n 1 | cut -d / -f 4,5)
    export PGCLUSTER PGDATABASE=postgres
    NAME={{vars.name}} OWNER={{vars.database}} PASSWORD={{vars.password}} psql -Xq -v ON_ERROR_STOP=1 <<'SQL'
    \set name `printenv NAME`
    \set owner `printenv OWNER`
    \set password `printenv PASSWORD`
    SELECT format('CREATE ROLE %I', :'name')
      WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'name') \gexec
    GRANT :"owner" TO :"name";
    ALTER ROLE :"name" LOGIN;
    -- These settings keep the password out of the server's log and statistics.
    SET log_min_messages = panic;
    SET track_activities = off;
    SET pg_stat_statements.track_utility = off;
    ALTER ROLE :"name" PASSWORD :'password';
    RESET ALL;
    -- New tables then belong to the owner, and so to the other logins too.
    ALTER ROLE :"name" SET role = :'owner';
    SQL
  depends_on: "{{vars.database}} can log in"
