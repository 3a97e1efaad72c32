# yaml-language-server: $schema=../../../docs/checks.schema.json
# Included by web.yaml. Serves the site over TLS. The private key is in the secret "tls" of
# fleet.yaml, which only the web servers receive. The secret also contains the certificate, so the
# key and the certificate always change together.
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
# nginx also starts with an expired certificate. This check makes such a change fail and roll back.
certificate_is_valid:
  type: cert_file
  path: /etc/nginx/shop.pem
  warn: { days_left: ">=14" }
  depends_on: runs
