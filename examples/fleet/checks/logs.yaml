# yaml-language-server: $schema=../../../docs/checks.schema.json
# Checks the error log of nginx for critical messages. The check is skipped while the log does not
# exist, as on a new member before nginx is installed.
nginx:
  type: log
  path: /var/log/nginx/error.log
  regex: '\[(crit|alert)\]'
  within: 15m
  only_if: { type: file_exists, path: /var/log/nginx/error.log }
