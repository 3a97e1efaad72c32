# yaml-language-server: $schema=../../docs/checks.schema.json
# One site of nginx with TLS. Include it once for each site.
#   name         names its files and checks
#   domain       the name in its certificate
#   certificate  a local file with the chain in PEM, by its path from this file
#   key          its private key, as "{{secrets.NAME}}"
#   ca_file      optional: a file on the members with the CA, if they do not trust it
defaults:
  root: /var/www/{{vars.name}}
  http_port: 80
  https_port: 443

nginx is installed: { type: package, name: nginx, repair: true }

nginx has a folder for keys:
  type: file_exists
  path: /etc/nginx/tls
  filetype: directory
  mode: "0700"
  repair: true
  depends_on: nginx is installed

"root of {{vars.name}}":
  type: file_exists
  path: "{{vars.root}}"
  filetype: directory
  mode: "0755"
  repair: true

"nginx site {{vars.name}}: certificate":
  type: file_equals
  path: /etc/nginx/tls/{{vars.name}}.crt
  source: "{{vars.certificate}}"
  mode: "0644"
  repair: true
  depends_on: nginx has a folder for keys

"nginx site {{vars.name}}: key":
  type: file_equals
  path: /etc/nginx/tls/{{vars.name}}.key
  content: "{{vars.key}}\n"
  mode: "0600"
  secret: true
  repair: true
  depends_on: nginx has a folder for keys

"nginx site {{vars.name}}: settings":
  type: file_equals
  path: /etc/nginx/conf.d/{{vars.name}}.conf
  template: templates/site.conf
  mode: "0644"
  repair: true
  depends_on: nginx is installed

nginx runs:
  type: service
  name: nginx
  running: true
  enabled: true
  repair: true
  reload_after: ["nginx site *"]
  validate: nginx -t
  depends_on: nginx is installed

"{{vars.name}} answers":
  type: http
  url: https://{{vars.domain}}:{{vars.https_port}}/.alive
  address: 127.0.0.1
  ca_file: "{{vars.ca_file | omit}}"
  body: "{{vars.name}}"
  retry: { attempts: 3 }
  depends_on: nginx runs
