# yaml-language-server: $schema=../../../docs/checks.schema.json
# Detects drift in files that no role manages. nginx.conf must be the same on members with the same
# value of the tag "role", and sshd_config must be the same on all members.
nginx_conf:
  type: file_exists
  path: /etc/nginx/nginx.conf
  same: role
  severity: warning
  only_if: { type: package, name: nginx }
sshd_config: { type: file_exists, path: /etc/ssh/sshd_config, same: true, severity: warning }
