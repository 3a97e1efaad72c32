# yaml-language-server: $schema=../docs/checks.schema.json
# Manages a configuration file of nginx. If the file on the host differs from files/hardening.conf,
# gossipcheck replaces it and reloads nginx. If nginx rejects the new file, the change is rolled
# back.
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
# A reload reports success even if nginx then rejects the new configuration. This check therefore
# tests that the setting has taken effect.
nginx_hides_its_version:
  type: http
  url: http://127.0.0.1/
  status: { lt: 500 }
  headers: { Server: nginx }
  retry: { attempts: 3 }
  depends_on: nginx_runs
