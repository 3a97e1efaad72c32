# yaml-language-server: $schema=../docs/checks.schema.json
# Checks that the newest backup is recent and not empty. One missed night gives a warning, and two
# missed nights give a failure.
backup_is_recent:
  type: file_exists
  path: /var/backups/db
  newest: "*.gz"
  size: ">1M"
  age: "<50h"
  warn: { age: "<26h" }

next_backup_fits:
  type: disk
  path: /var/backups
  writable: true
  free: ">5%"
  warn: { free: ">15%" }
