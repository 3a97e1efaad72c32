# yaml-language-server: $schema=../../docs/checks.schema.json
# A part of app.yaml, which includes it for each hostname: the site, and the checks of that name.
include: { file: proxy_site.yaml, with: { template: templates/app/site.caddy } }

# Caddy needs some seconds for a new certificate.
"{{vars.host}} has a certificate":
  type: tls
  host: 127.0.0.1
  server_name: "{{vars.host}}"
  retry: { attempts: 30, delay: 2s }
  only_if: "{{vars.https}}"
  depends_on: "{{vars.name}} has its site"

"https://{{vars.host}} answers": &answers
  type: http
  url: https://{{vars.host}}{{vars.page}}
  address: 127.0.0.1
  verify: false
  redirects: false
  status: { lt: 500 }
  only_if: "{{vars.https}}"
  depends_on: "{{vars.host}} has a certificate"

"http://{{vars.host}} answers":
  <<: *answers
  url: http://{{vars.host}}{{vars.page}}
  only_if: "not {{vars.https}}"
  depends_on: "{{vars.name}} has its site"
