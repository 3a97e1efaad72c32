# yaml-language-server: $schema=../../../docs/checks.schema.json
# Requests the shop from the web servers, as a customer would. The load balancer's own check of
# 127.0.0.1 also passes if HAProxy listens only there, or if a firewall blocks its port.
shop_answers: { type: http, url: "{{vars.shop_url}}", within: 5s, retry: { attempts: 2 } }
# A firewall keeps established connections, so an application with a connection pool works until its
# next restart. This check opens a new connection.
"{{item.host}}:{{item.port}} accepts connections":
  for: "{{vars.databases}}"
  type: port
  host: "{{item.host}}"
  port: "{{item.port}}"
  retry: { attempts: 2 }
