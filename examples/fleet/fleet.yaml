# yaml-language-server: $schema=../../docs/fleet.schema.json
# The schedules of a small company that runs web servers behind a load balancer. The settings of
# each schedule have the same names as the flags of "gcheck schedule add".
schedules:
  base:
    file: checks/base.yaml
    every: 5m
  # Changes one web server at a time, and first drains that server from the load balancer.
  web:
    file: checks/web.yaml
    vars: values.yaml
    every: 30s
    target: role=web
    max-repairing: 1
    drain: 10s
  lb:
    file: checks/lb.yaml
    vars: values.yaml
    every: 30s
    target: role=lb
  # These two check the service from another host. They alert one run later than "web" and "lb", so
  # that a server has time to repair or report its own failure.
  backends:
    file: checks/backends.yaml
    vars: values.yaml
    every: 30s
    target: role=lb
    alert-after: 3
  outside:
    file: checks/outside.yaml
    vars: values.yaml
    every: 30s
    target: role=web
    alert-after: 3
  logs:
    file: checks/logs.yaml
    every: 1m
    target: role=web
  alike:
    file: checks/alike.yaml
    every: 5m
  patch-web:
    file: checks/patch_web.yaml
    job: true
    cron: 0 3 * * sun
    target: role=web
    drain: 10s
    healthy: web
  patch-lb:
    file: checks/patch_lb.yaml
    job: true
    cron: 0 5 * * sun
    target: role=lb
secrets:
  # shop.pem contains the certificate and the private key of the shop, and git ignores it. A new web
  # server gets the secret from the other web servers.
  tls: { target: role=web, file: shop.pem }
