# yaml-language-server: $schema=../../../docs/checks.schema.json
# Sets up a bare host as a web server, watches it, and mends it.
nginx: { type: package, name: nginx, repair: true }
account: { type: user, name: shop, shell: /usr/sbin/nologin, repair: true }
folder:
  type: file_exists
  path: /srv/shop
  filetype: directory
  mode: "0755"
  owner: shop
  repair: true
  depends_on: account
page:
  type: file_equals
  path: /srv/shop/index.html
  content: "<h1>The shop on {{node.name}}</h1>\n"
  mode: "0644"
  repair: true
  depends_on: folder
conf:
  type: file_equals
  path: /etc/nginx/conf.d/shop.conf
  content: "server { listen {{vars.port}}; root /srv/shop; }\n"
  mode: "0644"
  repair: true
  action: nginx -t && systemctl reload-or-restart nginx
  depends_on: [nginx, page]
runs: { type: service, name: nginx, running: true, enabled: true, repair: true, depends_on: conf }
page_answers:
  type: http
  url: http://127.0.0.1:{{vars.port}}/
  retry: { attempts: 3 }
  depends_on: runs
