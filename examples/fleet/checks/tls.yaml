# yaml-language-server: $schema=../../../docs/checks.schema.json
# A part of the web role: the site over TLS. The key is the secret "tls" of fleet.yaml, which only the web
# servers get. It has the certificate too, so the two always change together.
tls key:
  type: file_equals
  path: /etc/nginx/shop.pem
  content: "{{secrets.tls}}\n"
  mode: "0600"
  repair: true
  depends_on: nginx
tls conf:
  type: file_equals
  path: /etc/nginx/conf.d/shop-tls.conf
  content: |
    server {
      listen {{vars.tls_port}} ssl;
      ssl_certificate /etc/nginx/shop.pem;
      ssl_certificate_key /etc/nginx/shop.pem;
      root /srv/shop;
    }
  mode: "0644"
  repair: true
  depends_on: nginx
