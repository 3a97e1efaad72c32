# yaml-language-server: $schema=../../../docs/checks.schema.json
# Sets up a load balancer, whose list of servers follows the members with role=web.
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
  reload_after: conf
  validate: haproxy -c -f /etc/haproxy/haproxy.cfg
listens: { type: port, port: 80, depends_on: runs }
