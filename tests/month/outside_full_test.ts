/**
 * Deploys changes that no check of localhost notices to the company of examples/fleet, with the firewall role and
 * under steady requests. None may reach a second member, or stay.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { eventually } from "../support/process.ts";
import { MISSING, WAIT } from "./company.ts";
import { bootShop } from "./outages.ts";

const ADD_FIREWALL = `cat >checks/firewall.yaml <<'END'
include: { file: ../roles/firewall.yaml, with: { cluster: [192.0.2.0/24], tcp: [22, 8080] } }
END
sed -i 's,^  ssh:.*,  firewall: { file: checks/firewall.yaml\\, every: 5m\\, target: role=web },' fleet.yaml`;

const BAD_CHANGES = {
  "a closed port 22": ["sed -i 's/22, //' checks/firewall.yaml", /firewall rules/],
  "an allow-list without the load balancer": [
    "sed -i 's,root /srv/shop;,& allow 127.0.0.1; deny all;,' checks/web.yaml",
    /failed on lb-1: check backends/,
  ],
  "HAProxy on loopback": [
    "sed -i 's/bind :80/bind 127.0.0.1:80/' files/haproxy.cfg",
    /failed on web.*check outside/,
  ],
};

const RENAME =
  `sed -i 's/\\[id\\]/[number]/; s/ADD {{item}} int/RENAME id TO {{item}}/' checks/schema.yaml
  sed -i 's/count(id)/count(number)/' files/orders`;
const CONTENTS = "cat /etc/*.nft /etc/nginx/conf.d/* /etc/haproxy/*.cfg 2>/dev/null || :";

Deno.test(`deploy notices what only other hosts can see${MISSING ? ` (needs ${MISSING})` : ""}`, {
  ignore: MISSING !== undefined,
}, async (test) => {
  await using company = await bootShop();
  const { laptop, lb, gcheck, onAll } = company;
  const deploy = async (expected) => {
    const { length } = await company.listLost();
    const { code, printed } = await company.deploy();
    print(`${printed}${(await company.listLost()).length - length} requests were lost`);
    assertEquals(code, expected);
    return printed;
  };
  // These hosts lack the package netbase.
  await onAll("printf '%s %s\\n' icmp 1 tcp 6 udp 17 ipv6-icmp 58 >>/etc/protocols");
  await onAll("printf 'dhcpv6-client 546/%s\\n' tcp udp >>/etc/services");
  await lb.sh(
    `cd /fleet; ${ADD_FIREWALL}; sed -i 's/count(.)/count(id)/' files/orders`,
  );
  await company.open(["web-1", "web-2"]);

  for (const [name, [edit, cause]] of Object.entries(BAD_CHANGES)) {
    await test.step(name, async () => {
      const contents = await onAll(CONTENTS);
      await lb.sh(`cp -a /fleet /good; cd /fleet; ${edit}`);
      const printed = await deploy(1).finally(() => lb.sh("rm -r /fleet; mv /good /fleet"));
      assertMatch(printed, cause);
      assertNotMatch(printed, /stage 2|not recovered/);
      assertEquals(await onAll(CONTENTS), contents);
      await laptop.sh("curl -fsS lb-1 && ssh web-1 : && ssh web-2 :");
      await eventually(() => gcheck("status"), WAIT);
    });
  }

  await test.step("a renamed column with its release", async () => {
    await lb.sh(`cd /fleet; ${RENAME}`);
    await deploy(0);
    await laptop.sh("curl -fsS --fail-early web-1:8080/orders web-2:8080/orders lb-1/orders");
  });
});
