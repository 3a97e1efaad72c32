# yaml-language-server: $schema=../../docs/checks.schema.json
# Runs Caddy on the ports 80 and 443, as the Compose project "proxy", for all sites of a server. It
# obtains their certificates. app.yaml and proxy_site.yaml add the sites, and a site whose schedule
# is gone is removed. This role includes app_server.yaml, and takes its parameters too.
#
# Optional parameters:
#   proxy_image    The image of Caddy, 2.7 or later. A new one interrupts all sites for a moment.
#   proxy_options  Lines for Caddy's global options, such as "email ops@example.com".
defaults:
  proxy_image: caddy:2.11
  proxy_options: ""

include: app_server.yaml

the proxy has a folder:
  type: file_exists
  path: /srv/proxy/caddy/sites
  filetype: directory
  repair: true

command shared-proxy:
  type: file_equals
  path: /usr/local/sbin/shared-proxy
  source: templates/shared-proxy.sh
  mode: "0755"
  repair: true

"the proxy has {{item.key}}":
  for: { its options: Caddyfile, a default site: sites/_default.caddy }
  type: file_equals
  path: /srv/proxy/caddy/{{item.value}}
  template: templates/proxy/{{item.value}}
  mode: "0644"
  repair: true
  validate: /usr/local/sbin/shared-proxy validate {{item.value}} <"$GOSSIPCHECK_FILE"
  action: /usr/local/sbin/shared-proxy reload
  depends_on: [the proxy has a folder, command shared-proxy, docker runs]

the proxy has its Compose file:
  type: file_equals
  path: /srv/proxy/compose.yaml
  template: templates/proxy/compose.yaml
  mode: "0644"
  repair: true
  depends_on: [the proxy has its options, the proxy has a default site]

the proxy runs: { type: compose, path: /srv/proxy/compose.yaml, repair: true }

the proxy answers:
  type: http
  url: http://127.0.0.1/
  request_headers: { Host: unknown.invalid }
  redirects: false
  status: { lt: 500 }
  retry: { attempts: 3 }
  depends_on: the proxy runs

removed applications have no site:
  type: file_exists
  path: /srv/proxy/caddy/sites
  filetype: directory
  purge: "*.caddy"
  repair: true
  action: /usr/local/sbin/shared-proxy reload
  depends_on: the proxy has a default site
