# yaml-language-server: $schema=../../../docs/checks.schema.json
# Sets up a new member as a web server, watches it, and repairs it.
include: tls.yaml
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
# The site and the configuration change as one. If the page does not answer afterwards, both go back.
runs:
  type: service
  name: nginx
  running: true
  enabled: true
  repair: true
  reload_after: [site, conf, "tls *"]
  validate: nginx -t
page_answers:
  type: http
  url: http://127.0.0.1:{{vars.port}}/
  retry: { attempts: 3 }
  depends_on: runs
