/**
 * The company of examples/fleet on bare hosts, with a pager, a chat and a customer. It needs
 * `deno task build`.
 * @module
 */
import { assertEquals } from "@std/assert";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { type Container, missingForContainer } from "../support/hosts/container.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { makeKernel, makeLibrary, preload } from "../support/hosts/patching.ts";
import { bootSshHosts } from "../support/hosts/ssh_hosts.ts";
import { eventually, runCommand } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { writeShopPem } from "../support/hosts/shop.ts";

/** Options of `eventually` for what the company does. */
export const WAIT = { timeoutMs: 240_000, intervalMs: 2_000 };
/** A host as its provider delivers it: with a repository, a kernel, and a library for nginx. */
export const DELIVERED = `${MAKE_DEBS}
  ${makeLibrary("web", 1)}; ${makeKernel(0)}; publish
  echo 'deb [trusted=yes] copy:/repository ./' >/etc/apt/sources.list
  dpkg -i /repository/libweb.deb /repository/linux-image-*.deb; rm /run/reboot-required
  apt-mark auto linux-image-1.0.0-mock
  ${preload("nginx", "web")}`;

/** What a test of the company lacks here; `undefined` if nothing. */
export const MISSING: string | undefined = await missingForContainer() ??
  (exists(`${PROJECT}dist/servers`) ? undefined : "deno task build");

/** Boots a laptop, `lb-1` with the example in /fleet, and the web servers. None has gossipcheck yet. */
export async function bootCompany(webNames: readonly string[], shared: readonly string[] = []) {
  await using starting = new AsyncDisposableStack();
  const hosts = starting.use(await bootSshHosts(["laptop", "lb-1", ...webNames], shared));
  const [laptop, lb, ...webs]: readonly Container[] = hosts.all;
  await Promise.all([lb, ...webs].map((host) => host.sh(DELIVERED)));
  await laptop.sh(`touch /pager /chat /answers
    systemd-run --quiet ${Deno.execPath()} run -A --no-config ${PROJECT}tests/month/office.ts`);
  await lb.sh(`cp -r ${PROJECT}examples/fleet /fleet; cd /fleet
    sed -Ei 's,https://(pager|chat).example.com/hook,http://laptop:9000/\\1,' files/alerts.yaml`);
  await writeShopPem(lb, "/fleet/shop.pem");

  const gcheck = (words) => lb.sh(`cd /fleet; gcheck ${words}`);
  const install = (words) => laptop.sh(`${PROJECT}scripts/install-ssh.sh ${words}`);
  const addWebServer = (name) =>
    install(`${name} join lb-1 -tags role=web -agent-check :3508 -http 127.0.0.1:3507`);
  /** Runs `gcheck deploy`, which may fail, and which takes minutes on bare hosts. */
  const deploy = async (...flags) => {
    const args = ["deploy", "fleet.yaml", ...flags];
    const line = lb.inside({ program: "gcheck", args, directory: "/fleet" });
    const { code, stdout, stderr } = await runCommand(line, { timeoutMs: 1_200_000 });
    return { code, printed: stdout + stderr };
  };
  const lines = async (path) =>
    (await Deno.readTextFile(`/proc/${laptop.pid}/root${path}`)).split("\n").filter(Boolean);
  const messages = async (path) => (await lines(path)).map((line) => JSON.parse(line));
  const balances = (names) =>
    eventually(async () => {
      const listed = `awk '$1 == "server" {print $2}' /etc/haproxy/haproxy.cfg | xargs`;
      assertEquals(await lb.sh(listed), names);
    }, WAIT);

  /** Sets up the load balancer and these web servers, and lets the customer come. */
  const open = async (names, ...flags) => {
    await install("lb-1 init -tags role=lb -http 127.0.0.1:3507");
    await Promise.all(names.map(addWebServer));
    const { code, printed } = await deploy("-stage-delay=0s", "-batch-size=100%", ...flags);
    assertEquals(code, 0, printed);
    await balances(names.join(" "));
    await eventually(() => gcheck("status"), WAIT);
    await eventually(() => laptop.sh("curl -fsS lb-1 && touch /open"), WAIT);
  };
  const listLost = async () =>
    (await lines("/answers")).filter((line) => !line.startsWith("200 <h1>"));
  /** The last lines of the daemons and of HAProxy, in the order of their times. */
  const readJournals = async () => {
    const read = "journalctl -q -o short-iso-precise -n 150 -u gossipcheck -u haproxy";
    const journals = await Promise.all([lb, ...webs].map((host) => host.sh(read)));
    return journals.flatMap((text) => text.split("\n")).sort().join("\n");
  };

  const started = starting.move();
  return {
    ...{ hosts, laptop, lb, webs, gcheck, addWebServer, lines, messages, balances, open, listLost },
    deploy,
    readJournals,
    onAll: (script) => Promise.all([lb, ...webs].map((host) => host.sh(script))),
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
