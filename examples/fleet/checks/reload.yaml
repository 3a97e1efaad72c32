# yaml-language-server: $schema=../../../docs/checks.schema.json
# Included by web.yaml and lb.yaml. Installs a systemd drop-in that makes a reload fail if the
# service rejects its new configuration.
#
# Parameters: "unit" is the name of the service, "signal" is the signal that reloads it, and "log"
# is the path of its log file.
unit folder:
  type: file_exists
  path: /etc/systemd/system/{{vars.unit}}.service.d
  filetype: directory
  repair: true
reload is confirmed:
  type: file_equals
  path: /etc/systemd/system/{{vars.unit}}.service.d/10-reload.conf
  template: ../files/reload.conf
  mode: "0644"
  repair: true
  depends_on: unit folder
