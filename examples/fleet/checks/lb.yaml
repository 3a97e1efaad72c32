# yaml-language-server: $schema=../../../docs/checks.schema.json
# Sets up HAProxy as the load balancer. Its list of servers is generated from the members with the
# tag role=web, and is updated when those members change.
include: { file: reload.yaml, with: { unit: haproxy, signal: USR2, log: /var/log/haproxy.log } }
haproxy: { type: package, name: haproxy, repair: true }
conf:
  type: file_equals
  path: /etc/haproxy/haproxy.cfg
  template: ../files/haproxy.cfg
  mode: "0644"
  repair: true
  depends_on: haproxy
runs:
  type: service
  name: haproxy
  running: true
  enabled: true
  repair: true
  reload_after: [conf, reload is confirmed]
  validate: haproxy -c -f /etc/haproxy/haproxy.cfg
# If no web server answers through HAProxy after a change, the change is rolled back.
shop_answers: { type: http, url: "http://127.0.0.1/", retry: { attempts: 5 }, depends_on: runs }
