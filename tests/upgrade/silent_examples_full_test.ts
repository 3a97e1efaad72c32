/** A silent upgrade of `examples/fleet` and `examples/roles`, with secrets, jobs, a silence and an accepted finding. */
import { assertEquals } from "@std/assert";
import { missingForContainer } from "../support/hosts/container.ts";
import { sshKey } from "../support/hosts/roles.ts";
import { bootHosts, serve } from "../support/hosts/service_hosts.ts";
import { writeShopPem } from "../support/hosts/shop.ts";
import { eventually } from "../support/process.ts";
import { testLastRelease } from "./programs.ts";
import {
  assertSilentUpgrade,
  readStatus,
  save,
  setUp,
  silentRoot,
  WAIT,
  WEBHOOK,
} from "./silent/hosts.ts";

const missing = await missingForContainer();
const because = missing === undefined ? "" : ` (needs ${missing})`;
const options = { ignore: missing !== undefined };

testLastRelease(`the examples of %s are upgraded silently${because}`, async (release) => {
  await using hosts = await bootHosts(["lb-1", "web-1", "app-1"], [release.directory], silentRoot);
  const [lb, web, app] = hosts.all;
  await Promise.all(["lb", "web", "app"].map(async (role, index) => {
    await save(hosts.all[index], "/key", new Uint8Array(32).fill(1).toBase64(), 600);
    await setUp(hosts.all[index], release, {
      "bind": `192.0.2.${index + 1}:3505`,
      "peers": ["192.0.2.1:3505"],
      "keyring-file": "/key",
      "tags": { role },
      "http": ":3507",
    });
  }));
  await eventually(() => lb.sh("gcheck list-members | grep '3 alive'"), WAIT);
  await web.sh("echo 192.0.2.1 lb-1 >>/etc/hosts");

  await app.sh(`mkdir /www; cd /www
    printf '#!/bin/sh\\nexec python3 -m http.server -b 127.0.0.1 $1\\n' | install -D /dev/stdin pong-1/bin/pong
    tar czf pong.tar.gz pong-1`);
  const sha256 = await app.sh("sha256sum /www/pong.tar.gz | cut -c -64");
  await lb.sh(
    `mkdir /www; echo '${await app.sh("base64 /www/pong.tar.gz")}' | base64 -d >/www/pong.tar.gz`,
  );
  await serve(lb, "/www");
  await lb.sh(`cp -r ${release.directory}/examples /examples; cd /examples/fleet
    sed -Ei 's,https://(pager|chat).example.com/hook,${WEBHOOK},' values.yaml files/alerts.yaml
    sed -Ei 's/every: .*/every: 10s/; s/drain: .*/drain: 1s/' fleet.yaml
    printf 'a password' >database.txt
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=blog -keyout blog.key \\
      -out blog.crt -addext subjectAltName=DNS:blog.test -addext basicConstraints=CA:FALSE 2>/dev/null`);
  await writeShopPem(lb, "/examples/fleet/shop.pem");
  const roles = {
    nginx: {
      name: "blog",
      domain: "blog.test",
      certificate: "/examples/fleet/blog.crt",
      key: "{{secrets.blog}}",
      ca_file: "/blog.crt",
    },
    sshd: { administrators: [{ name: "ada", keys: [sshKey(1)] }], former: ["bob"] },
    postgresql: { name: "shop", password: "{{secrets.database}}" },
    program: {
      name: "pong",
      url: "http://127.0.0.1:8000/pong.tar.gz",
      sha256,
      arguments: [9100],
      ports: [9100],
    },
  };
  await save(app, "/blog.crt", await lb.sh("cat /examples/fleet/blog.crt"));
  const further = [];
  for (const [name, parameters] of Object.entries(roles)) {
    const include = [{ file: `../roles/${name}.yaml`, with: parameters }];
    await save(lb, `/examples/fleet/${name}.json`, JSON.stringify({ include }));
    further.push(`  ${name}: { file: ${name}.json, every: 10s, target: role=app }`);
  }
  const held = (name) => ({
    type: "file_equals",
    path: `/etc/${name}`,
    content: "a",
    mode: "0644",
    repair: true,
  });
  await save(
    lb,
    "/examples/fleet/held.json",
    JSON.stringify({ silenced: held("silenced"), accepted: held("accepted") }),
  );
  further.push("  held: { file: held.json, every: 10s, target: role=web }");
  const fleet = (await lb.sh("cat /examples/fleet/fleet.yaml")).replace(
    /^secrets:$/m,
    `${further.join("\n")}\nsecrets:\n  blog: { target: role=app, file: blog.key }\n` +
      "  database: { target: role=app, file: database.txt }",
  );
  await save(lb, "/examples/fleet/fleet.yaml", fleet);
  await lb.sh(`gcheck silence add held/silenced -for 1d -comment 'an edit by hand'
    gcheck accept held/accepted -for 1d -comment 'a known finding'
    gcheck apply /examples/fleet/fleet.yaml >&2`);
  await eventually(async () => {
    const { nodes } = await readStatus(lb);
    const open = nodes.flatMap(({ results }) => results)
      .filter(({ schedule, status }) => schedule !== "held" && /fail|error/.test(status));
    assertEquals(open, []);
    await lb.sh("curl -fsS 127.0.0.1");
    await app.sh("systemctl is-active nginx ssh postgresql pong");
  }, WAIT);
  await lb.sh("gcheck schedule run patch-lb");
  await eventually(() => lb.sh("gcheck status patch-lb"), WAIT);

  await assertSilentUpgrade(hosts.all, "/examples/fleet/fleet.yaml");
  await web.sh("test ! -e /etc/silenced -a ! -e /etc/accepted");
}, options);
