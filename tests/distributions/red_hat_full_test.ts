/** The real firewalld and SSSD, with bash as `/bin/sh`. */
import { assertEquals, assertMatch } from "@std/assert";
import { assertOpen, RULES } from "../roles/access.ts";
import { addClient } from "../roles/profiles.ts";
import { assertPasses, run, startMember } from "../roles/role_runs.ts";
import { assertRows, containerTest } from "../support/hosts/container_checks.ts";
import { PROJECT } from "../support/programs.ts";
import { firewalldRoot } from "./roots.ts";

const HOST = { boot: true, root: firewalldRoot };

containerTest("the manual opens firewalld, and the firewall role works beside it", async (host) => {
  await addClient(host);
  await startMember(host);
  const manual = await Deno.readTextFile(`${PROJECT}docs/guide/cluster.md`);
  const [command] = /firewall-cmd --permanent[^`]*/.exec(manual);
  await host.sh(`systemctl start firewalld; firewall-cmd --set-default-zone=drop
    firewall-cmd --permanent --add-protocol=ipv6-icmp; firewall-cmd --permanent --add-port=81-82/tcp
    ${command.replace("ZONE", "drop")}; firewall-cmd --reload`);
  const ports = "80 81 82 3505";
  await assertOpen(host, "81 82 3505", ports);

  assertMatch((await run(host, "firewall", [RULES])).printed, /firewalld is active/);
  await host.sh("firewall-cmd --reload");
  await assertOpen(host, "81 3505", ports);

  await host.sh("systemctl stop firewalld");
  await assertOpen(host, "80 81 3505", ports);
  assertEquals(Object.keys(await assertPasses(host, "firewall", RULES)), ["pass"]);
}, HOST);

containerTest("a stopped SSSD is an outage, wherever it is configured", async (host) => {
  const assertAbsence = (expected) =>
    assertRows(host, [[{ type: "user", name: "anna", absent: true }, expected]]);
  const unavailable = /^error: .*directory service sss is unavailable/;
  await host.sh("printf '%s: files sss\\n' passwd group >/etc/nsswitch.conf");
  await assertAbsence("pass");

  await host.sh(`umask 077
    printf '%s\\n' '[sssd]' services=nss domains=own '[domain/own]' id_provider=proxy \\
      proxy_lib_name=files auth_provider=none >/etc/sssd/conf.d/own.conf
    systemctl start sssd`);
  await assertAbsence("pass");
  await host.sh("systemctl stop sssd");
  await assertAbsence(unavailable);

  // With this variable, the module answers "not found", as that of Red Hat does.
  await host.sh(`mv /usr/bin/getent /usr/bin/real-getent
    printf '#!/bin/sh\\n_SSS_LOOPS=NO exec real-getent "$@"\\n' | install /dev/stdin /usr/bin/getent`);
  await assertAbsence(unavailable);
}, HOST);
