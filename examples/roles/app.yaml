# yaml-language-server: $schema=../../docs/checks.schema.json
# Runs an application from its Compose file, as the project NAME in /srv/NAME. Give each application
# a schedule of its own. The server needs proxy.yaml, or without a site app_server.yaml.
#
# Required parameters:
#   name        The name of the application: lower-case letters, digits and "-".
#
# Optional parameters:
#   folder      The local directory of compose.yaml. A relative path starts at the directory of this
#               role. Default: ../NAME.
#   files       A list of further files in that directory, such as [nginx.conf]. A change restarts
#               the services that mount the file.
#   tag         The value of ${TAG} in the Compose file. A release sets it with -var.
#   env         Further variables for the Compose file, such as { KEY: { $secret: shop_key } }.
#   postgres    The name of a PostgreSQL service. It gets a health check, which also sets the
#               password to POSTGRES_PASSWORD at each start. The image does so only once.
#
# Parameters of the site:
#   hosts       A hostname, or a list. Without it, the application has no site.
#   service     The service that gets the requests. Default: web.
#   port        Its port in the container. Do not publish it. Default: 80.
#   health      A path that answers with a status below 400 when the service is ready. Default: /.
#               The image needs sh, and wget, curl or bash; else give the service a healthcheck.
#   start_time  How long a new container may take until then. Default: 30s.
#   page        A path that must not answer with 500 or more after a release. Default: /.
#   https       If false, the site has only HTTP, as behind a load balancer. Default: true.
#   caddy       Further directives for the site, such as "encode zstd gzip".
#
# The Compose file overrides each setting that this role gives a service (templates/app/defaults).
defaults:
  folder: ../{{vars.name}}
  files: []
  env: {}
  postgres: ""
  hosts: []
  service: web
  port: 80
  health: /
  start_time: 30s
  page: /
  https: true
  caddy: ""

# The site changes after the containers, so a wrong port fails while the old release still serves.
include:
  file: app_site.yaml
  for: "{{vars.hosts}}"
  name: "site {{item}}"
  with: { host: "{{item}}" }
  depends_on: "{{vars.name}} runs"

"{{vars.name}} has a folder":
  type: file_exists
  path: /srv/{{vars.name}}
  filetype: directory
  repair: true

# On a new server, the schedule of the proxy may still be at work.
"the proxy has a network for {{item}}":
  for: "{{vars.hosts}}"
  type: command
  command: docker network inspect shared-proxy >/dev/null || exit 1
  action: |
    echo 'waiting for the role proxy.yaml' >&2
    until docker network inspect shared-proxy >/dev/null 2>&1; do sleep 2; done

"{{vars.name}} has its defaults": &file
  type: file_equals
  path: /srv/{{vars.name}}/app-defaults.yaml
  template: templates/app/defaults
  mode: "0644"
  repair: true
  depends_on: ["{{vars.name}} has a folder", "the proxy has a network for *"]

"{{vars.name}} has its variables":
  <<: *file
  path: /srv/{{vars.name}}/.env
  template: templates/app/env
  mode: "0600"

"{{vars.name}} has its Compose file": &copy
  type: file_equals
  path: /srv/{{vars.name}}/compose.yaml
  source: "{{vars.folder}}/compose.yaml"
  mode: "0644"
  repair: true
  depends_on: "{{vars.name}} has a folder"

"{{vars.name}} has the file {{item}}":
  <<: *copy
  for: "{{vars.files}}"
  path: /srv/{{vars.name}}/{{item}}
  source: "{{vars.folder}}/{{item}}"

"{{vars.name}} runs":
  type: compose
  project: "{{vars.name}}"
  path: ["/srv/{{vars.name}}/app-defaults.yaml", "/srv/{{vars.name}}/compose.yaml"]
  repair: true
  restart_after: "{{vars.name}} has the file *"

# app_server.yaml removes the containers once no schedule manages this file. It comes last, so that
# a failed first deploy removes nothing: the project may have run before, without this role.
"{{vars.name}} is listed":
  type: file_equals
  path: /etc/apps.d/{{vars.name}}
  content: "/srv/{{vars.name}}\n"
  mode: "0644"
  repair: true
  action: touch /srv/{{vars.name}}/.was-listed
  depends_on: ["{{vars.name}} runs", "site *"]
