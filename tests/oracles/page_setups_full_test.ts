/** The web UI in Debian's Chromium with rare setups: TLS, a path prefix, a wrong clock, a drain and a halt. */
import { assert, assertEquals } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, type Page, startBrowser } from "../support/browser.ts";
import { TestCluster } from "../support/cluster.ts";
import { FakeClock, missingForClocks } from "../support/faults/fake_clock.ts";
import { freePort } from "../support/free_port.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { eventually } from "../support/process.ts";
import { TestCa } from "../support/samples/certificates.ts";

const HOUR_MS = 3_600_000;
const missing = hasChromium() ? missingForClocks() : "chromium";
if (missing) print(`skipped: the web UI with rare setups: needs ${missing}`);

/** A reverse proxy that serves a daemon's port below `/fleet/`. */
function serveBelowPrefix(port: number): Deno.HttpServer<Deno.NetAddr> {
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { pathname, search } = new URL(request.url);
    if (!pathname.startsWith("/fleet/")) return new Response(null, { status: 404 });
    const url = `http://127.0.0.1:${port}${pathname.slice("/fleet".length)}${search}`;
    const { method, headers } = request;
    return await fetch(url, { method, headers, body: request.body && await request.bytes() });
  });
}

Deno.test({ name: "rare setups in Chromium", ignore: missing !== undefined }, async (t) => {
  const [proxiedPort, tlsPort] = [freePort(), freePort()];
  await using proxy = serveBelowPrefix(proxiedPort);
  using clock = new FakeClock();
  await using cluster = new TestCluster();
  const prefixed = `http://127.0.0.1:${proxy.addr.port}/fleet/`;
  const { certificate, key } = new TestCa().issue({ names: ["127.0.0.1"] });
  Deno.writeTextFileSync(cluster.path("cert"), certificate, { mode: 0o600 });
  Deno.writeTextFileSync(cluster.path("key"), key, { mode: 0o600 });
  await cluster.add("web-1", {
    flags: [`-http=127.0.0.1:${proxiedPort}`, `-http-url=${prefixed}`],
  });
  await cluster.add("web-2", {
    flags: [
      `-http=127.0.0.1:${tlsPort}`,
      `-http-tls-cert=${cluster.path("cert")}`,
      `-http-tls-key=${cluster.path("key")}`,
    ],
    wrap: clock.wrap,
  });
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(args);
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  };
  const file = cluster.writeChecks("web.json", {
    queue: { type: "command", plugin: true, command: "echo 'ok | jobs=5'" },
  });
  await gcheck("schedule", "add", "web", "-every=1s", `-file=${file}`);

  await using chromium = await startBrowser();
  const logIn = async (index: number): Promise<Page> => {
    const page = await chromium.browser.newPage({ ignoreHTTPSErrors: true });
    page.setDefaultTimeout(TIMEOUT_MS);
    const { stdout } = await cluster.node(index).gcheck(["-output=json", "ui"]);
    await page.goto(JSON.parse(stdout).url);
    await see(page, "All checks pass on 2 members");
    return page;
  };
  const [page, secure] = [await logIn(0), await logIn(1)];

  await t.step("a session works behind a path prefix, and over TLS", async () => {
    assertEquals([page.url(), secure.url()], [`${prefixed}#/`, `https://127.0.0.1:${tlsPort}/#/`]);
    for (const each of [page, secure]) {
      await each.reload();
      await see(each, "Live from");
    }
    assert((await secure.context().cookies())[0].secure);
  });

  await t.step("a button ends the drain of a failed roll-out", async () => {
    await cluster.origin.gcheck(["-nodes=web-1", "-healthy=web", "-drain=1s", "run", "exit 1"]);
    const readHealth = async () => {
      const response = await fetch(`${prefixed}healthz/web`);
      await response.body?.cancel();
      return response.status;
    };
    await page.goto(`${prefixed}#/members/web-1`);
    await press(page, "End drain");
    await see(page, "The drain of its failed roll-out ends.");
    assertEquals(await readHealth(), 503);
    await press(page, "End drain", "dialog");
    await eventually(async () => assertEquals(await readHealth(), 200), { timeoutMs: TIMEOUT_MS });
  });

  await t.step("a halted schedule says why, and is resumed", async () => {
    const path = cluster.path("fixed");
    const failing = cluster.writeChecks("app.json", {
      unit: { type: "file_exists", path, action: "exit 5" },
    });
    const limits = ["-every=1s", "-nodes=web-1", "-max-failures=1"];
    await gcheck("schedule", "add", "app", ...limits, `-file=${failing}`);
    await page.goto(`${prefixed}#/schedules/app`);
    await see(page, "halted until you resume the schedule, because they failed on web-1");
    await audit(page);
    Deno.writeTextFileSync(path, "");
    await press(page, "Resume");
    await press(page, "Resume", "dialog");
    await page.getByText("Repairs are halted").waitFor({ state: "detached" });
  });

  await t.step("a clock that was ahead for some seconds moves no value", async () => {
    const readFirstMs = async (): Promise<number> => {
      const { graphs } = await page.evaluate(
        "fetch('api/v1/members/web-2/graphs').then((it) => it.json())",
      );
      return graphs[0].lines[0].segments[0].times_ms[0];
    };
    const firstMs = await readFirstMs();
    const waitForShift = (hours: number) =>
      eventually(
        async () =>
          assertEquals(Math.round(Math.abs(firstMs - await readFirstMs()) / 60_000), 60 * hours),
        { timeoutMs: TIMEOUT_MS },
      );
    clock.set(3 * HOUR_MS);
    await waitForShift(3);
    clock.set(0);
    await waitForShift(0);
  });

  await t.step("an open view asks for a login when its session has expired", async () => {
    clock.set(13 * HOUR_MS);
    await see(secure, "The session has ended.");
    await secure.getByLabel("Or paste a token").waitFor();
  });
});
