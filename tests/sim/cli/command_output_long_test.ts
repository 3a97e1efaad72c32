/** The output of a command or an action reaches only `admin`, and every role learns how it has ended. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { parseNamedToken } from "../../../lib/operations/security/tokens/named_token.ts";
import { bearer } from "../../support/http_client.ts";
import { DaemonWorld } from "../simulator/daemons.ts";
import { assertNowhere, HTTP, readPublicText } from "./public_text.ts";

/** Three members whose commands print a marker. `odd` prints another one on n2, and `fail` exits with 3. */
async function start() {
  const world = await DaemonWorld.of(3, { settings: HTTP });
  for (const { machine, name } of world.daemons) {
    machine.runShell = (command, { environment, onOutput }) => {
      const line = environment.GOSSIPCHECK_COMMAND ?? command;
      const output = line === "odd" && name === "n2" ? "Zq7odd\n" : "error: Zq7usual\n";
      onOutput?.(new TextEncoder().encode(output), "stdout");
      if (line === "create") machine.files.set("/srv/created", "");
      const end = { type: "exited", code: line === "fail" ? 3 : 0 };
      const errors = { output: `${environment.GOSSIPCHECK_COMMAND_ID}\n`, droppedBytes: 0 };
      return Promise.resolve({ end, output, droppedBytes: 0, errors });
    };
  }
  const [n0] = world.daemons;
  const token = parseNamedToken((await n0.gcheck("token create v -role view")).stdout.trim());
  const send = async (line, options) =>
    JSON.parse((await n0.gcheck(line.replace(" ", " -output json "), options)).stdout).batch;
  return Object.assign(world, { n0, send, view: (line) => n0.gcheck(line, { token }) });
}

const CHECKS = {
  prints: { type: "command", command: "print", output: true },
  created: { type: "file_exists", path: "/srv/created", action: "create" },
  missing: { type: "file_exists", path: "/srv/missing", action: "fail", recheck: "1s" },
};

Deno.test("no request or route gives another role the output of a command or an action", async () => {
  using world = await start();
  const { n0, send } = world;
  await n0.addSchedule("app", "-every 30s", CHECKS);
  await world.pass(40_000);
  const batches = [
    await send("run print"),
    await send("run fail"),
    await send("run -plugin print"),
    await send("run -plugin fail"),
    await send("check c.json", { file: CHECKS }),
  ];
  assertNowhere(await readPublicText(world), /Zq7/);

  const paths = ["status", "members/n1", "history", ...batches.map((id) => `batches/${id}`)];
  for (const path of paths) {
    const response = n0.http(`/api/v1/${path}`, { headers: bearer(n0.token.toHex()) });
    assertStringIncludes(await (await world.until(response, 60_000)).text(), "Zq7usual", path);
  }
});

Deno.test("a view token gets the verdict and the exit code of a command, also with -same", async () => {
  using world = await start();
  const { send, view } = world;
  const failed = await view(`results ${await send("run fail")}`);
  assertEquals(failed.status, 1);
  assertMatch(failed.stdout, /\(exit 3\):[\s|]+\(hidden\); a token of the role admin shows it/);

  assertEquals((await view(`results ${await send("run -same print")}`)).status, 0);
  const differing = await view(`results ${await send("run -same odd")}`);
  assertEquals(differing.status, 1);
  assertMatch(differing.stdout, /n2: as n.*, but differs in bytes that are not shown/);
  assertNotMatch(differing.stdout, /Zq7/);
});

Deno.test("a view token gets the reason of a check, and how its action has ended", async () => {
  using world = await start();
  const file = { ...CHECKS, lag: { type: "command", command: "fail" } };
  const { stdout } = await world.view(`results ${await world.send("check c.json", { file })} -v`);
  assertMatch(stdout, /missing.*\/srv\/missing.*exit 3/);
  assertMatch(stdout, /lag.*status is 3 \(error: Zq7usual\)/);
});
