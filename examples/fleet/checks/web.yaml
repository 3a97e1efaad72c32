# yaml-language-server: $schema=../../../docs/checks.schema.json
# Sets up a new member as a web server, then monitors the server and repairs any drift.
include:
  - tls.yaml
  - { file: reload.yaml, with: { unit: nginx, signal: HUP, log: /var/log/nginx/error.log } }
nginx: { type: package, name: nginx, repair: true }
account: { type: user, name: shop, shell: /usr/sbin/nologin, repair: true }
site:
  type: directory_equals
  path: /srv/shop
  source: ../site
  owner: shop
  delete: true
  repair: true
  depends_on: account
conf:
  type: file_equals
  path: /etc/nginx/conf.d/shop.conf
  content: "server { listen {{vars.port}}; root /srv/shop; }\n"
  mode: "0644"
  repair: true
  depends_on: nginx
no other conf:
  type: file_exists
  path: /etc/nginx/conf.d
  filetype: directory
  purge: "*.conf"
  repair: true
  depends_on: nginx
# The files of the site and the configuration of nginx are changed together. If one of the pages
# below does not answer after the change, both are rolled back.
runs:
  type: service
  name: nginx
  running: true
  enabled: true
  repair: true
  reload_after: [site, conf, no other conf, "tls *", reload is confirmed]
  validate: nginx -t
page_answers:
  type: http
  url: http://127.0.0.1:{{vars.port}}/
  retry: { attempts: 3 }
  depends_on: runs
# The load balancer sends no requests to a member that does not serve this page.
health_answers:
  type: http
  url: http://127.0.0.1:{{vars.port}}/health.txt
  retry: { attempts: 3 }
  depends_on: runs
