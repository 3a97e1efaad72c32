# yaml-language-server: $schema=../../docs/checks.schema.json
# Adds a site to the proxy of proxy.yaml. Caddy validates it together with the other sites, and
# then reloads without a restart. app.yaml includes this role. Use it yourself for a site without
# an application, such as a redirect.
#
# Required parameters:
#   name      A name for the site's file.
#   template  A local template with site blocks of a Caddyfile. A relative path starts at the
#             directory of this role.
"{{vars.name}} has its site":
  type: file_equals
  path: /srv/proxy/caddy/sites/{{vars.name}}.caddy
  template: "{{vars.template}}"
  mode: "0644"
  repair: true
  validate: /usr/local/sbin/shared-proxy validate sites/{{vars.name}}.caddy <"$GOSSIPCHECK_FILE"
  action: /usr/local/sbin/shared-proxy reload
