/**
 * Two clusters of real daemons, 150 ms from the host `ops`: `eu` with TLS, and `shop` behind NAT,
 * through an SSH tunnel as in docs/reference/sites.md. One client patches and watches them, also while
 * the link is cut.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { missingForGo } from "../../support/go_tools.ts";
import { DocumentHosts, writeTools } from "../../support/hosts/document_hosts.ts";
import { missingForNetwork, TestNetwork } from "../../support/hosts/namespaces.ts";
import { eventually, mustRun, runCommand } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const probe = "test -x /usr/sbin/sshd && test -s /var/lib/dpkg/status";
const hasSshd = (await runCommand({ program: "sh", args: ["-c", probe] })).code === 0;
const missing = await missingForNetwork() ?? await missingForGo() ??
  (hasSshd ? undefined : "Debian's openssh-server");
const because = missing === undefined ? "" : ` (skipped, this test needs ${missing})`;

/** Stands in for apt and dpkg. Each daemon has a /srv/own, with the versions of the one package. */
const PACKAGE_MANAGER = `#!/bin/sh
own=/srv/own
read -r installed <"$own/installed"; read -r published <"$own/published"
case "\${0##*/} $*" in
  *indextargets*) echo "$own/lists/local_Packages Packages local stable" ;;
  *" update") mkdir -p "$own/lists"; touch "$own/lists/local_Packages" ;;
  *dist-upgrade) [ $installed = $published ] || echo "Inst app [$installed] ($published)" ;;
  *" upgrade") echo $published >"$own/installed"; hostname >>"$(cat "$own/journal")" ;;
  dpkg-query*" is "*) echo "app is installed" ;;
  dpkg-query*) echo "app $installed(installed)" ;;
esac
`;

/** Puts `shop` on a private network behind `gateway`, which masquerades and lets no connection in. */
async function hideBehindNat(network: TestNetwork): Promise<void> {
  const [gateway, shop] = [network.host(1).namespace, network.host(3).namespace];
  const input = `
    ip -n ${shop} link del eth0
    ip -n ${gateway} link add lan type veth peer name eth0 netns ${shop}
    ip -n ${gateway} address add 192.168.7.1/24 dev lan; ip -n ${gateway} link set lan up
    ip -n ${shop} address add 192.168.7.2/24 dev eth0; ip -n ${shop} link set eth0 up
    ip -n ${shop} route add default via 192.168.7.1
    ip netns exec ${gateway} sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
    ip netns exec ${gateway} nft 'table ip nat {
      chain out { type nat hook postrouting priority srcnat; oifname eth0 masquerade; }
      chain in { type filter hook forward priority filter; iifname eth0 ct state new drop; }
    }'`;
  await mustRun({ program: "sh", args: ["-eu"] }, { input });
}

async function startSites(hosts: DocumentHosts, journal: string): Promise<void> {
  const sh = async (host: string, script: string) => {
    const lines = await hosts.run(`set -e\n${script}\necho done`, { host });
    assertEquals(lines.at(-1), "done", lines.join("\n"));
  };
  await hosts.write("/usr/local/lib/stand-in", PACKAGE_MANAGER);
  const folder = ".config/gossipcheck/clusters";
  await hosts.write(`${folder}/eu.yaml`, "server: tls://eu\nca-file: eu.crt\ntoken-file: eu.token");
  await hosts.write(`${folder}/shop.yaml`, "server: 127.0.0.1:6001\ntoken-file: shop.token");
  await sh(
    "eu",
    `openssl req -x509 -newkey ed25519 -nodes -subj /CN=eu -keyout eu.key -out eu.crt \
    -addext subjectAltName=DNS:eu -addext basicConstraints=critical,CA:FALSE; scp eu.crt ops:${folder}/`,
  );
  await Promise.all(["eu", "shop"].map(async (host) => {
    // In the mount namespace of the host, no real package manager is left to call.
    await sh(
      host,
      `chmod +x /usr/local/lib/stand-in; mkdir own; gcheck keygen -out key
      for name in apt-get apt-cache apt-mark dpkg dpkg-query; do
        [ ! -e /usr/bin/$name ] || mount --bind /usr/local/lib/stand-in /usr/bin/$name
      done
      for name in ${host}-1 ${host}-2; do
        mkdir $name; echo 1 >$name/installed; echo 2 >$name/published; echo ${journal} >$name/journal
      done`,
    );
    const tls = host === "eu" ? "-cli-tls-cert eu.crt -cli-tls-key eu.key" : "";
    for (const [number, flags] of [[1, tls], [2, "-peers 127.0.0.1 -cli-bind 127.0.0.2:5924"]]) {
      const home = `/srv/${host}-${number}`;
      await hosts.startDaemon(
        `unshare --mount sh -c 'mount --bind ${home} own && exec "$@"' sh ` +
          `gossipcheckd -name n${number} -keyring-file key -state-dir ${home}/state ` +
          `-bind 127.0.0.${number}:3505 ${flags}`,
        { host },
      );
    }
    await sh(
      host,
      `await-members 2; gcheck token create ops -role admin -out ${host}.token
      scp ${host}.token ops:${folder}/`,
    );
  }));
  await sh("shop", "ssh-keygen -q -t ed25519 -N '' -f tunnel; scp tunnel.pub ops:");
  await sh(
    "ops",
    `ssh-keygen -q -t ed25519 -N '' -f host; mount -t tmpfs none /run; mkdir /run/sshd
    useradd -r -p '*' -s /usr/sbin/nologin tunnel; install -m 644 tunnel.pub /etc/tunnel.pub
    /usr/sbin/sshd -f /dev/null -h /srv/host -o AuthorizedKeysFile=/etc/tunnel.pub -o StrictModes=no`,
  );
  await sh(
    "shop",
    `ssh -F none -f -N -i tunnel -o StrictHostKeyChecking=no -o UserKnownHostsFile=known \
    -o IdentitiesOnly=yes -o ExitOnForwardFailure=yes -R 6001:127.0.0.1:5924 tunnel@ops >tunnel.log 2>&1 ||
    { cat tunnel.log; false; }`,
  );
}

Deno.test(`one client patches and watches two distant sites, one behind NAT${because}`, {
  ignore: missing !== undefined,
}, () =>
  inTemporaryFolder(async (tools) => {
    await using network = await TestNetwork.create(4);
    await hideBehindNat(network);
    await writeTools(tools);
    await using hosts = await DocumentHosts.start(["eu", "gateway", "ops", "shop"], {
      network,
      tools,
    });
    const journal = `${tools}/journal`;
    await startSites(hosts, journal);
    await network.setDelay({ delayMs: 75 });
    const inOps = async (script: string) => (await hosts.run(script, { host: "ops" })).join("\n");
    const gcheck = (line: string) => inOps(`gcheck ${line}; echo "exit $?"`);
    const patchedSites = () => Deno.readTextFileSync(journal).match(/^\w+/gm)!.join(" ");
    const watched = (pattern: RegExp) =>
      eventually(async () => assertMatch(await inOps("cat watch.log"), pattern), {
        timeoutMs: 120_000,
        intervalMs: 250,
      });

    await hosts.write("fleet.yaml", "schedules: { base: { file: base.yaml, every: 2s } }");
    await hosts.write("base.yaml", "up: { type: file_exists, path: /srv/up }");
    await hosts.write("up", "");
    assertMatch(await gcheck("-cluster all apply fleet.yaml"), /^eu, shop:\n.* added[^]*exit 0$/);
    await inOps(
      "gcheck -cluster all status -watch -timeout 5s >watch.log 2>&1 & echo $! >watch.pid",
    );
    await watched(/PASS +2 clusters, 4 \w+ answered: 4 passed$/);
    assertMatch(
      await gcheck("-cluster shop,eu -nodes=* patch -healthy base"),
      /^eu\/n1, eu\/n2, shop\/n1, shop\/n2:\n {2}\| app 1 -> 2\n[^]*exit 0$/m,
    );
    assertEquals(patchedSites(), "shop shop eu eu");

    const link = { from: [network.host(1)], to: [network.host(2)] };
    await network.cut(link);
    for (const host of ["eu", "shop"]) await hosts.run("echo 3 | tee */published", { host });
    await hosts.run("rm up", { host: "shop" });
    const [stopped, partial] = await Promise.all([
      gcheck("-cluster shop,eu -nodes=* patch"),
      gcheck("-cluster eu,shop -nodes=* patch"),
    ]);
    assertMatch(stopped, /^shop: not reached: .*\neu: not started: .*\nINCOMPLETE .*\nexit 3$/m);
    assertMatch(partial, /app 2 -> 3\n[^]*^shop: not reached: .*\nINCOMPLETE .*\nexit 3$/m);
    assertEquals(patchedSites(), "shop shop eu eu eu eu");
    await watched(/^shop: not reached: .*\nINCOMPLETE +1 of 2 clusters, .*$(?![^])/m);

    await network.heal(link);
    await watched(/^shop\/n1, shop\/n2 +base\/up +fail[^]*\nFAIL +2 clusters, .*$(?![^])/m);
    await inOps("kill $(cat watch.pid)");
    assertMatch(
      await gcheck("-cluster all -nodes=* patch"),
      /^shop\/n1, shop\/n2:\n.*2 -> 3\n[^]*exit 0$/m,
    );
    assertEquals(patchedSites(), "shop shop eu eu eu eu shop shop");
  }));
