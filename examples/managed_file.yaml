# yaml-language-server: $schema=../docs/checks.schema.json
# A file equals the one beside this check file. If not, it is written and nginx is reloaded; if nginx
# refuses it, the earlier file is put back.
nginx_hardening:
  type: file_equals
  path: /etc/nginx/conf.d/hardening.conf
  source: files/hardening.conf
  mode: "0644"
  owner: root
  repair: true
nginx_runs:
  type: service
  name: nginx
  repair: true
  reload_after: nginx_hardening
  validate: nginx -t
