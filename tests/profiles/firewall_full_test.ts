/** The firewall role beside containers, other firewalls and its own earlier version. */
import { assertEquals, assertMatch } from "@std/assert";
import { assertOpen, RULES } from "../roles/access.ts";
import { addClient, install, NETWORKS, OUTSIDE } from "../roles/profiles.ts";
import {
  assertPasses,
  assertRefuses,
  assertSetsUp,
  run,
  save,
  startMember,
} from "../roles/role_runs.ts";
import { furtherRolesRoot } from "../roles/roles_root.ts";
import { containerTest } from "../support/hosts/container_checks.ts";
import { WAIT } from "../support/hosts/service_hosts.ts";
import { eventually, mustRun } from "../support/process.ts";
import { commandOf, PROJECT } from "../support/programs.ts";
import { onlyRelease } from "../upgrade/releases.ts";

const BARE = { boot: true, root: furtherRolesRoot };

/** Starts the host's daemon, and a second member on its client. */
async function startCluster(host) {
  await addClient(host);
  await startMember(host, "-name=host", "-bind=192.0.2.1:3505");
  const flags =
    "-insecure -name=peer -bind=192.0.2.2:3505 -peers=192.0.2.1 -state-dir=/var/lib/peer";
  const { program, args, ...rest } = commandOf("gossipcheckd", flags.split(" "));
  const script = `${OUTSIDE} "$@" </dev/null >/peer.log 2>&1 &`;
  await host.run({ ...rest, program: "sh", args: ["-c", script, "sh", program, ...args] });
  await eventually(async () => {
    assertMatch((await host.run(commandOf("gcheck", ["list-members"]))).stdout, /2 alive/);
  }, { ...WAIT, intervalMs: 2_000 });
}

async function assertLockoutIsRolledBack(host) {
  const before = await host.sh("nft add table ip docker; nft -s list ruleset | sort");
  const { printed } = await run(
    host,
    "firewall",
    [{ cluster: ["198.51.100.0/24"] }],
    "-nodes=host",
  );
  assertMatch(printed, /no other member could open a connection/);
  assertEquals(await host.sh("nft -s list ruleset | sort"), before);
}

containerTest(
  "a first firewall that cuts the member off is gone, also after a reboot",
  async (host) => {
    await host.sh(install("nftables"));
    await startCluster(host);
    await assertLockoutIsRolledBack(host);
    await host.reboot();
    assertEquals(await host.sh("nft list tables; systemctl -q --failed list-units 'gossip*'"), "");
  },
  BARE,
);

containerTest("the firewall replaces that of 0.7.0, also after a reboot", async (host) => {
  for (const path of ["firewall.yaml", "templates/nftables.conf"]) {
    const args = ["show", `${onlyRelease("0.7.0")[0].commit}:examples/roles/${path}`];
    await save(host, `/old/${path}`, await mustRun({ program: "git", args, directory: PROJECT }));
  }
  await startCluster(host);
  await assertPasses(host, "/old/firewall.yaml", { cluster: NETWORKS, tcp: [83] }, "-nodes=host");
  await assertLockoutIsRolledBack(host);
  await assertOpen(host, "83");
  await assertPasses(host, "firewall", RULES, "-nodes=host");
  await host.sh("nft list table ip docker; systemctl restart nftables");
  await assertOpen(host, "80 81 3508");
  await host.reboot();
  await addClient(host);
  await assertOpen(host, "80 81 3508");
}, BARE);

containerTest(
  "the firewall warns of published ports and of ufw, and refuses nft syntax",
  async (host) => {
    await startMember(host);
    await addClient(host);
    await addClient(host, "docker0", 3);
    const warn = { ...RULES, published_ports: "warn" };
    await assertSetsUp(host, "firewall", [warn]);
    await host.sh(`${install("ufw")}
    sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
    nft 'add table inet pods; add chain inet pods ports { type nat hook prerouting priority dstnat; }'
    for port in 80 81 82 83; do
      nft add rule inet pods ports tcp dport $port dnat ip to 192.0.3.2:22
      nft add rule inet pods ports tcp dport $port dnat ip6 to '[2001:db8:3::2]:22'
    done
    nft add rule inet pods ports ip daddr 127.0.0.1 tcp dport 84 dnat ip to 192.0.3.2
    iptables -t nat -A PREROUTING -p udp --dport 85 -j DNAT --to-destination 192.0.3.2`);
    await assertOpen(host, "80 81 82 83 3508");
    const { printed } = await run(host, "firewall", [warn]);
    assertMatch(printed, /open to everyone: 81.tcp 82.tcp 83.tcp 85.udp;/);

    assertEquals((await assertPasses(host, "firewall", RULES)).warning, undefined);
    await assertOpen(host, "80 81", "53 80 81 82 83");
    for (const address of ["192.0.3.1/53", "192.0.2.2/443"]) {
      const connect = `timeout 20 bash -c ': </dev/tcp/${address}' 2>&1 || :`;
      assertMatch(await host.sh(`nsenter --net=/run/netns/docker0 ${connect}`), /refused/);
    }

    await assertRefuses(host, "firewall", RULES, [
      { tcp: ["22 accept\naccept #"] },
      { udp: ["53/udp"] },
      { cluster: ['0.0.0.0/0 accept comment "a"; ip saddr 10.0.0.1'] },
      { restricted: { "!= 1": NETWORKS } },
      { container_interfaces: ['client" accept #'] },
      { published_ports: "filtre" },
    ]);
    await assertOpen(host, "80 81 3508");

    await host.sh("systemd-run -q --unit=firewalld sleep infinity");
    assertMatch((await run(host, "firewall", [RULES])).printed, /firewalld is active/);
    await host.sh("systemctl stop firewalld; ufw logging off; ufw --force enable");
    assertMatch((await run(host, "firewall", [RULES])).printed, /ufw is active/);
  },
  BARE,
);
