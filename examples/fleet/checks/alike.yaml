# yaml-language-server: $schema=../../../docs/checks.schema.json
# What no role manages must still be the same on members with the same tag "role".
nginx_conf:
  type: file_exists
  path: /etc/nginx/nginx.conf
  same: role
  severity: warning
  only_if: { type: package, name: nginx }
sshd_config: { type: file_exists, path: /etc/ssh/sshd_config, same: true, severity: warning }
