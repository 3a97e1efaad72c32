/**
 * Adds a database, a program that reads it, and administrators to the company of examples/fleet.
 * @module
 */
import { PROJECT } from "../support/programs.ts";

/** Answers with the result of a query. Each request logs in anew, so it notices a wrong password at once. */
const PROGRAM = `#!/usr/bin/python3
import http.server, os, subprocess, threading
QUERY = "SELECT count(*) FROM orders"
class Orders(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        done = subprocess.run(["psql", "-XAtwc", QUERY], capture_output=True)
        self.send_response(500 if done.returncode else 200)
        self.end_headers()
        self.wfile.write(b"<h1>" + done.stdout.strip() + b" orders</h1>")
# late failure
http.server.ThreadingHTTPServer(("127.0.0.1", 9000), Orders).serve_forever()`;

const UNIT = `[Service]
ExecStart=/usr/local/bin/orders
EnvironmentFile=/etc/orders.env
Restart=on-failure
[Install]
WantedBy=multi-user.target`;

const file = (path: string, more: string) =>
  `{ type: file_equals, path: ${path}, ${more}, repair: true }`;

const FILES = {
  "files/orders": PROGRAM,
  "files/orders.service": UNIT,
  "files/orders.env": "PGHOST=lb-1\nPGDATABASE=shop\nPGUSER=shop_a\nPGPASSWORD={{secrets.db_a}}",
  "checks/orders.yaml": `
client: { type: package, name: postgresql-client-15, repair: true }
orders program: ${
  file("/usr/local/bin/orders", 'source: ../files/orders, mode: "0755", depends_on: client')
}
orders unit: ${
  file("/etc/systemd/system/orders.service", 'source: ../files/orders.service, mode: "0644"')
}
orders login: ${file("/etc/orders.env", 'template: ../files/orders.env, mode: "0600"')}
program: { type: service, name: orders, running: true, enabled: true, repair: true, restart_after: "orders *" }
query: { type: http, url: "http://127.0.0.1:9000/", retry: { attempts: 3 }, depends_on: program }`,
  "checks/db.yaml": `
include:
  - file: ../roles/postgresql.yaml
    with: { name: shop, password: "{{secrets.db_owner}}", clients: [192.0.2.0/24], postgresql_listen: "*" }
  - { file: ../roles/postgresql_login.yaml, with: { name: shop_a, database: shop, password: "{{secrets.db_a}}" } }
  - { file: ../roles/postgresql_login.yaml, with: { name: shop_b, database: shop, password: "{{secrets.db_b}}" } }`,
  "checks/schema.yaml": `
defaults: { columns: [id] }
"column {{item}}":
  for: "{{vars.columns}}"
  type: command
  user: postgres
  command: [psql, -Xc, "SELECT {{item}} FROM orders", shop]
  action_user: postgres
  action: >-
    sleep 5; psql -X shop -c 'SET ROLE shop; CREATE TABLE IF NOT EXISTS orders ();
    ALTER TABLE orders ADD {{item}} int'`,
  "checks/front.yaml": `orders: { type: http, url: "http://127.0.0.1:8080/orders" }`,
  "checks/ssh.yaml": `
include: { file: ../roles/sshd.yaml, with: { administrators: [{ name: admin, keys: [KEY] }] } }`,
  "schedules": `  db: { file: checks/db.yaml, every: 5m, target: role=lb }
  schema: { file: checks/schema.yaml, every: 5m, target: role=lb }
  ssh: { file: checks/ssh.yaml, every: 5m, target: role=web }`,
};

/** Shell commands for the folder of the fleet. The load balancer's host gets the database. */
export const ADD_ORDERS = `cp -r ${PROJECT}examples/roles roles
${Object.entries(FILES).map(([path, text]) => `cat >${path} <<'END'\n${text}\nEND`).join("\n")}
sed -i "s|KEY|$(cut -d ' ' -f 1,2 ~admin/.ssh/authorized_keys)|" checks/ssh.yaml
sed -i 's/^  - tls.yaml/&\\n  - orders.yaml/; s,root /srv/shop;,& location /orders { proxy_pass http://127.0.0.1:9000; },' checks/web.yaml
sed -i '/^schedules:/r schedules' fleet.yaml
sed -i 's,^  lb:,  front: { file: checks/front.yaml\\, every: 5m\\, target: role=web }\\n&,' fleet.yaml
for name in db_owner db_a db_b; do
  (umask 077; echo first-$name >$name)
  echo "  $name: { target: role=web or role=lb, file: $name }" >>fleet.yaml
done`;

/** A second customer, for the laptop: asks for the orders twice a second, for an hour at most. */
export const ASK_FOR_ORDERS = `systemd-run --quiet sh -c 'for each in $(seq 7200); do
  body=$(curl -sS -m 30 -w " %{http_code}" lb-1/orders 2>&1 | tr "\\n" " ")
  echo "$\${body##* } $$body" >>/answers; sleep 0.5
done'`;
