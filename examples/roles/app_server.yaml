# yaml-language-server: $schema=../../docs/checks.schema.json
# Prepares a server for the applications of app.yaml. It installs Docker, limits the logs of new
# containers to 30 MB each, removes old images each hour, and installs the command app-db. It also
# removes the containers of an application whose schedule is gone, but never its volumes or files.
#
# If Docker already runs without settings for logs, it restarts once. Its containers keep running.
#
# Optional parameters:
#   registries   A list of logins to private registries, such as
#                [{ host: registry.example.com, user: shop, password: { $secret: registry } }].
#   keep_images  How many images of each application stay, beside those in use. Default: 5. A
#                rollback to an image that is gone pulls it again.
#   packages     See docker.yaml.
defaults:
  registries: []
  keep_images: 5

include:
  - { file: docker.yaml, after: containers have a log limit }
  - file: docker_login.yaml
    for: "{{vars.registries}}"
    with: { registry: "{{item.host}}", user: "{{item.user}}", password: "{{item.password}}" }

"folder {{item}}":
  for: [/etc/docker, /etc/apps.d]
  type: file_exists
  path: "{{item}}"
  filetype: directory
  repair: true

# Docker reads its settings for logs only at its start. It reads live-restore at a reload too.
containers have a log limit:
  type: json
  path: /etc/docker/daemon.json
  create: true
  values: { log-opts.max-size: 10m, log-opts.max-file: { equal: "3" }, live-restore: true }
  repair: true
  action: |
    systemctl is-active --quiet docker || exit 0
    systemctl reload docker || exit
    until [ "$(docker info --format '{{.LiveRestoreEnabled}}')" = true ]; do sleep 1; done
    systemctl restart docker
  # Other settings for logs stay.
  only_if:
    type: command
    command: |
      ! grep -osE '"(log-driver|max-size|max-file)" *: *"[^"]*"' /etc/docker/daemon.json |
        grep -qvE '"(json-file|10m|3)"$'
  depends_on: folder /etc/docker

"command {{item}}":
  for: [app-db, app-cleanup]
  type: file_equals
  path: /usr/local/sbin/{{item}}
  source: templates/{{item}}.sh
  mode: "0755"
  repair: true

"unit {{item}}":
  for: [app-cleanup.service, app-cleanup.timer]
  type: file_equals
  path: /etc/systemd/system/{{item}}
  template: templates/{{item}}
  mode: "0644"
  repair: true
  depends_on: command app-cleanup

old images are removed:
  type: service
  name: app-cleanup.timer
  running: true
  enabled: true
  repair: true
  depends_on: unit *

# A purge needs one managed file.
the list of applications is explained:
  type: file_equals
  path: /etc/apps.d/README
  content: "Each application of the role app.yaml has a file here.\n"
  mode: "0644"
  repair: true
  depends_on: folder /etc/apps.d

removed applications have no containers:
  type: file_exists
  path: /etc/apps.d
  filetype: directory
  purge: "*"
  repair: true
  action: /usr/local/sbin/app-cleanup containers
  depends_on: [the list of applications is explained, command app-cleanup]
