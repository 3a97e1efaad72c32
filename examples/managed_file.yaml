# yaml-language-server: $schema=../docs/checks.schema.json
# A file equals the one beside this check file. If not, it is written and nginx is reloaded; if nginx
# refuses it, the earlier file is put back.
#
# Keep this check out of the schedule that your load balancer asks. A file that nginx refuses fails the
# check on every server, and would take all of them out, although they still serve the earlier file.
nginx_hardening:
  type: file_equals
  path: /etc/nginx/conf.d/hardening.conf
  source: files/hardening.conf
  mode: "0644"
  owner: root
  repair: true
  action: nginx -t && systemctl reload nginx
