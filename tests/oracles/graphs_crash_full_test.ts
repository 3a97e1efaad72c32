/**
 * A container runs out of memory, is killed, and boots again: what its graphs then show in Chromium. With
 * `CI_LOGS`, that folder gets screenshots.
 */
import { assert, assertEquals, assertLess } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { freePort } from "../support/free_port.ts";
import { Container, missingForContainer } from "../support/hosts/container.ts";
import { startDaemon } from "../support/hosts/roles.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { eventually } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";

const missing = hasChromium() ? await missingForContainer() : "chromium";
if (missing) print(`skipped: the graphs after a crash: needs ${missing}`);

/** Takes another half MiB every second, for at most five minutes. */
const LEAK = "for (1 .. 300) { push @kept, q(x) x (524288 + $_); sleep 1 }";
const CHECKS = {
  app_memory: {
    type: "command",
    plugin: true,
    command: `kb=$(ps -o rss= -C perl | awk '{ sum += $1 } END { print sum + 2000 }')
      echo "the app uses $kb kB | used=\${kb}kB;;30000"; [ $kb -lt 30000 ] || exit 2`,
  },
  load: { type: "load", load1: "<1000" },
};
const GROWTH_MS = 150_000;
const OUTAGE_MS = 30_000;

/** Forwards a port of this machine's loopback to the same port in the container. */
function forward(container: Container, port: number): Disposable {
  const listener = Deno.listen({ hostname: "127.0.0.1", port });
  const script = `exec 3<>/dev/tcp/127.0.0.1/${port}; cat <&3 & cat >&3; kill $!`;
  const relay = async (connection: Deno.Conn) => {
    const { program, args } = container.inside({ program: "bash", args: ["-c", script] });
    const child = new Deno.Command(program, {
      args,
      stdin: "piped",
      stdout: "piped",
      stderr: "null",
    })
      .spawn();
    await Promise.allSettled([
      connection.readable.pipeTo(child.stdin),
      child.stdout.pipeTo(connection.writable),
      child.status,
    ]);
  };
  void (async () => {
    for await (const connection of listener) void relay(connection);
  })();
  return listener;
}

Deno.test({
  name: "after a crash, the graphs show the rise, the failure, the gap and the reboot",
  ignore: missing !== undefined,
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  await using container = await Container.start({ boot: true });
  const port = freePort();
  const start = () => startDaemon(container, "-name=web-1", `-http=127.0.0.1:${port}`);
  await start();
  const add = ["schedule", "add", "base", "-every=5s", "-file=-", "-format=json"];
  const added = await container.run(commandOf("gcheck", add), JSON.stringify(CHECKS));
  assertEquals(added.code, 0, added.stderr);
  await container.sh(`systemd-run --quiet perl -e '${LEAK}'`);
  await pause(GROWTH_MS);
  const { boots } = container;
  const crashMs = Date.now();
  // This kills all processes of the container at once.
  await container.run({ program: "systemctl", args: ["reboot", "--force", "--force"] });
  await container.rebooted(boots);
  await pause(OUTAGE_MS);
  await start();

  using _listener = forward(container, port);
  await using chromium = await startBrowser();
  const page = await chromium.browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  const origin = `http://127.0.0.1:${port}/`;
  await page.goto(origin);
  await page.getByLabel("Or paste a token").fill(await container.sh("cat /var/lib/node/*/token"));
  await press(page, "Log in");
  const { graphs, marks } = await eventually(async () => {
    const record = await page.evaluate(
      "fetch('api/v1/graphs?schedule=base&check=app_memory').then((it) => it.json())",
    );
    assert(
      record.graphs[0].lines[0].segments.at(-1).times_ms.filter((ms) => ms > crashMs).length > 3,
    );
    return record;
  }, { timeoutMs: TIMEOUT_MS, intervalMs: 1_000 });
  const rise = graphs[0].lines[0].segments.findLast(({ times_ms }) => times_ms[0] < crashMs);
  const lastMs = rise.times_ms.at(-1);
  // The last sample that counts is one interval older than the last write.
  assert(crashMs - 65_000 < lastMs && lastMs < crashMs + 2_000, `${crashMs - lastMs} ms`);
  assertLess(30e6, rise.values.at(-1));
  const [failure, reboot] = ["failure", "reboot"].map((kind) =>
    marks.find((it) => it.kind === kind)
  );
  assert(failure.from_ms < lastMs && failure.to_ms < crashMs + 2_000);
  assertLess(crashMs + OUTAGE_MS, reboot.from_ms);

  for (const [name, route] of [["check", "check/base/app_memory"], ["member", "members/web-1"]]) {
    await page.goto(`${origin}#/${route}`);
    await page.locator(".graph-marks summary").click();
    await see(page, /^app_memory failing on web-1 from /);
    await see(page, /^Reboot of web-1 at /);
    await audit(page);
    const folder = Deno.env.get("CI_LOGS");
    for (const width of folder ? [1400, 390] : []) {
      await page.setViewportSize({ width, height: 900 });
      await pause(1_000);
      await page.screenshot({ path: `${folder}/crash-${name}-${width}.png`, fullPage: true });
    }
  }
});
