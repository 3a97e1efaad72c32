# yaml-language-server: $schema=../../docs/checks.schema.json
# Removes the nginx sites, keys and certificates that no check manages and no package has installed,
# and reloads nginx. Include it beside nginx.yaml. This file has no parameters.
include: nginx_service.yaml

nginx site list:
  type: file_exists
  path: /etc/nginx/conf.d
  filetype: directory
  purge: "*.conf"
  repair: true
  depends_on: nginx is installed

nginx site keys:
  type: file_exists
  path: /etc/nginx/tls
  filetype: directory
  purge: ["*.key", "*.crt"]
  repair: true
  depends_on: nginx has a folder for keys
