#!/bin/bash
# Dumps and restores all databases of a PostgreSQL or MariaDB service of a Compose project.
#
#   app-db backup APP [KEEP]  writes a dump to /var/backups/apps/APP, and keeps the newest KEEP
#   app-db restore APP <DUMP  replaces the databases that the dump has, after a backup of them
#   app-db export APP >DUMP   makes the databases read-only and dumps them, to move them
#   app-db unlock APP         makes them writable again
#
# APP is the name of the project if the service is called db, and else PROJECT/SERVICE. The logins
# come from the container's variables, as the official images define them.

# shellcheck disable=SC2016 # the container's shell expands these variables
set -euo pipefail
shopt -s nullglob inherit_errexit
umask 077

fail() {
  echo "app-db: $1" >&2
  exit 1
}

LOGIN='export PGUSER="${POSTGRES_USER:-postgres}" PGPASSWORD="$POSTGRES_PASSWORD" PGDATABASE="$0"
export PGOPTIONS="-c default_transaction_read_only=off -c client_min_messages=warning"
file=${MARIADB_ROOT_PASSWORD_FILE:-$MYSQL_ROOT_PASSWORD_FILE}
export MYSQL_PWD="${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}"
[ -z "$file" ] || MYSQL_PWD=$(cat "$file")
exec "$@"'

# inside PROGRAM [ARGUMENT...]: runs it in the container, logged in to $database.
inside() { docker exec --interactive "$container" sh -c "$LOGIN" "${database:-template1}" "$@"; }
postgres_sql() { inside psql -XAtq -v ON_ERROR_STOP=1; }
mariadb_sql() { inside mariadb --user=root --batch --raw --skip-column-names; }

# The functions of an engine work on the files of a dump, which are in the working directory.

postgres_dump() {
  local database
  inside pg_dumpall --roles-only </dev/null >roles.sql
  postgres_sql <<<'SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate' |
    while IFS= read -r database; do
      inside pg_dump --format=custom </dev/null >"./$database.pgdump"
    done
}

postgres_verify() {
  local files=(./*.pgdump)
  [[ ${#files[@]} != 0 && -s roles.sql ]] || fail 'the dump is no complete one of PostgreSQL'
  for file in "${files[@]}"; do inside pg_restore --file=/dev/null <"$file"; done
}

# Also drops the tables that a later migration has added, which pg_restore would leave.
DROP_SCHEMAS="SELECT format('DROP SCHEMA %I CASCADE', nspname) FROM pg_namespace
  WHERE nspname !~ '^pg_|^information_schema\$' \\gexec
CREATE SCHEMA public AUTHORIZATION pg_database_owner;
GRANT USAGE ON SCHEMA public TO PUBLIC;"

postgres_restore() {
  local existing name
  # A role that exists makes its transaction fail, and so keeps its password.
  sed 's/^CREATE ROLE /BEGIN; &/; s/^ALTER ROLE .* WITH .*/& COMMIT;/' roles.sql |
    inside psql -Xq >/dev/null 2>&1
  existing=$(postgres_sql <<<'SELECT datname FROM pg_database')
  for file in ./*.pgdump; do
    name=$(basename "$file" .pgdump)
    if grep -qxF -- "$name" <<<"$existing"; then
      # In one transaction: clients wait for it, and a failure changes nothing.
      {
        echo "BEGIN; $DROP_SCHEMAS"
        inside pg_restore --clean --if-exists --file=- <"$file"
        echo 'COMMIT; ANALYZE;'
      } | database=$name postgres_sql >/dev/null
    else
      inside pg_restore --create --exit-on-error --dbname=template1 <"$file"
    fi
  done
}

postgres_lock() {
  postgres_sql >/dev/null <<<"ALTER SYSTEM SET default_transaction_read_only = on;
    SELECT pg_reload_conf(), pg_sleep(1);
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE backend_type = 'client backend' AND pid <> pg_backend_pid();"
}

postgres_unlock() {
  postgres_sql >/dev/null <<<'ALTER SYSTEM RESET default_transaction_read_only; SELECT pg_reload_conf();'
}

mariadb_dump() {
  local list names
  list=$(mariadb_sql <<<"SHOW DATABASES WHERE \`Database\` NOT IN
    ('mysql', 'sys', 'information_schema', 'performance_schema')")
  [ -n "$list" ] || fail "$app has no database"
  mapfile -t names <<<"$list"
  inside mariadb-dump --user=root --single-transaction --routines --events --hex-blob \
    --add-drop-database --databases -- "${names[@]}" </dev/null | gzip >mariadb.sql.gz
}

mariadb_verify() {
  gzip -dc mariadb.sql.gz | tail -n 1 | grep -q '^-- Dump completed' ||
    fail 'the dump has no complete database of MariaDB'
}

mariadb_restore() { gzip -dc mariadb.sql.gz | mariadb_sql; }
mariadb_lock() { mariadb_sql <<<'SET GLOBAL read_only = ON'; }
mariadb_unlock() { mariadb_sql <<<'SET GLOBAL read_only = OFF'; }

# Prints a dump that has been read back.
dump() (
  cd "$(mktemp -d -p "$work")"
  "${engine}_dump"
  "${engine}_verify"
  # tar accepts an archive that ends between two files, so roles.sql comes last, and is required.
  tar --create --remove-files -- *.gz *.pgdump *.sql
)

# save SUFFIX: writes a dump to the folder, and prints its path.
save() {
  local path
  path=$folder/$(date -u +%Y-%m-%dT%H%M%SZ)$1.tar
  dump >"$work/new"
  sync "$work/new"
  mv "$work/new" "$path"
  echo "$path"
}

command=${1:-} app=${2:-} keep=${3:-7}
case $command:$# in
  backup:[23] | restore:2 | export:2 | unlock:2) ;;
  *) sed -n '2,/^$/s/^# \{0,1\}//p' "$0" >&2 && exit 2 ;;
esac
[[ $app =~ ^([a-z0-9][a-z0-9_-]*)(/([A-Za-z0-9][A-Za-z0-9._-]*))?$ ]] ||
  fail "invalid application \"$app\": expected PROJECT or PROJECT/SERVICE"
project=${BASH_REMATCH[1]} service=${BASH_REMATCH[3]:-db}
[[ $keep =~ ^[1-9][0-9]*$ ]] || fail "cannot keep \"$keep\" backups: expected 1 or more"

container=$(docker ps --quiet --filter "label=com.docker.compose.project=$project" \
  --filter "label=com.docker.compose.service=$service" --filter label=com.docker.compose.oneoff=False)
[[ $container =~ ^[0-9a-f]+$ ]] ||
  fail "expected one running container of the service $service in the project $project on $HOSTNAME"
engine=$(docker exec "$container" sh -c 'if command -v pg_dump >/dev/null; then echo postgres
  elif command -v mariadb-dump >/dev/null; then echo mariadb; fi')
[ -n "$engine" ] || fail "the service $service of $project has neither pg_dump nor mariadb-dump"

folder=/var/backups/apps/$project
[ "$service" = db ] || folder=$folder.$service
# Unfinished files stay outside the folder, which is copied elsewhere.
work=/var/backups/apps-unfinished/${folder##*/}
mkdir -p "$folder" "${work%/*}"
exec 9>"$work.lock"
flock 9
rm -rf "$work"
mkdir "$work"
trap 'rm -rf "$work"' EXIT

case $command in
  backup)
    save ''
    printf '%s\n' "$folder"/*Z.tar | head -n "-$keep" | xargs -r rm --
    printf '%s\n' "$folder"/*Z-replaced.tar | head -n "-$keep" | xargs -r rm --
    ;;
  restore)
    [ ! -t 0 ] || fail 'restore reads the dump from stdin: add <FILE'
    cd "$(mktemp -d -p "$work")"
    tar --extract --no-same-owner || fail 'stdin is no complete dump of app-db; nothing has changed'
    "${engine}_verify"
    previous=$(save -replaced)
    "${engine}_restore"
    echo "restored $app; its previous data is in $previous"
    ;;
  export)
    [ ! -t 1 ] || fail 'export writes the dump to stdout: add a pipe or >FILE'
    "${engine}_lock"
    echo "$app is now read-only; to undo that, run: app-db unlock $app" >&2
    dump
    ;;
  unlock) "${engine}_unlock" ;;
esac
