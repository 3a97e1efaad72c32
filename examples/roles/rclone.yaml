# yaml-language-server: $schema=../../docs/checks.schema.json
# Installs rclone, and gives root its remotes, as for the copies of app_backup.yaml.
#
# Required parameters:
#   rclone_config  The content of the file that "rclone config" has written, as a secret. rclone
#                  cannot save a renewed OAuth token there, so use a remote with a fixed key.
rclone is installed: { type: package, name: rclone, repair: true }

rclone has its remotes:
  type: file_equals
  path: /root/.rclone.conf
  content: "{{vars.rclone_config}}\n"
  mode: "0600"
  repair: true
