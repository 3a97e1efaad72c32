# yaml-language-server: $schema=../../../docs/checks.schema.json
# A new member has no log until nginx is installed.
nginx:
  type: log
  path: /var/log/nginx/error.log
  regex: '\[(crit|alert)\]'
  within: 15m
  only_if: { type: file_exists, path: /var/log/nginx/error.log }
