# yaml-language-server: $schema=../../docs/checks.schema.json
# Included by nginx.yaml. Installs and runs nginx, and makes a reload fail if nginx rejects its new
# configuration. This file has no parameters.
nginx is installed: { type: package, name: nginx, repair: true }

nginx has a folder for its unit:
  type: file_exists
  path: /etc/systemd/system/nginx.service.d
  filetype: directory
  repair: true
  depends_on: nginx is installed

nginx confirms a reload:
  type: file_equals
  path: /etc/systemd/system/nginx.service.d/10-reload.conf
  source: templates/nginx-reload.conf
  mode: "0644"
  repair: true
  depends_on: nginx has a folder for its unit

nginx runs:
  type: service
  name: nginx
  running: true
  enabled: true
  repair: true
  reload_after: [nginx confirms a reload, "nginx site *"]
  validate: nginx -t
  depends_on: nginx is installed
