# yaml-language-server: $schema=../../docs/checks.schema.json
# Backs up PostgreSQL or MariaDB services of Compose projects. Run it as a job, on a server that has
# app_server.yaml. Each run writes a dump to /var/backups/apps/NAME, reads it back, and copies it.
#
# Required parameters:
#   databases  A list of applications, such as [shop, blog]. If the service of the database is not
#              called db, write shop/SERVICE. MariaDB needs MARIADB_ROOT_PASSWORD.
#   copy       A command that copies the working directory, /var/backups/apps, off the server, such
#              as "rclone copy . store:backups" or "restic backup .".
#
# Optional parameters:
#   keep       How many dumps of each database stay on the server. Default: 7.
#   time_limit How long one dump, or the copy, may take. Default: 2h.
defaults:
  keep: 7
  time_limit: 2h

# Each mark has the id of the run that has done the work, so every run does it once.
"backup of {{item}}":
  for: "{{vars.databases}}"
  type: command
  command: [dumped-in-this-run, "{{item}}"]
  script: grep -qsxF "$GOSSIPCHECK_BATCH" "/run/app-backup/$1/done" || exit 1
  action: |
    /usr/local/sbin/app-db backup {{item}} {{vars.keep}} || exit
    mkdir -p /run/app-backup/{{item}} && echo "$GOSSIPCHECK_BATCH" >/run/app-backup/{{item}}/done
  action_timeout: "{{vars.time_limit}}"
  serial: backup

backups are copied:
  type: command
  command: [copied-in-this-run]
  script: grep -qsxF "$GOSSIPCHECK_BATCH" /run/app-backup.copied || exit 1
  action: |
    cd /var/backups/apps && sh -c {{vars.copy}} || exit
    echo "$GOSSIPCHECK_BATCH" >/run/app-backup.copied
  action_timeout: "{{vars.time_limit}}"
  after: backup of *
