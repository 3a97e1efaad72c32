/** A known mistake in a command line is refused with or without a terminal, and a right line never is. */
import { assertEquals, assertGreater, assertMatch, assertStringIncludes } from "@std/assert";
import { findClientCalls } from "../../support/manual_examples.ts";
import { check, DaemonWorld } from "../simulator/daemons.ts";

const MEMBERS = { "web-1": "web", "web-2": "web", "db-1": "db", "mysql": "db" };
const FILE = { disk: { type: "file_exists", path: "/" } };
/** Ends a command at the moment when it sends its batch. */
const SENT = new Error("sent");

async function startCluster() {
  const world = new DaemonWorld();
  for (const [index, [name, role]] of Object.entries(MEMBERS).entries()) {
    const tags = { role, env: "prod", zone: `eu-${index % 2 + 1}` };
    await world.add(name, { tags: new Map(Object.entries(tags)) });
  }
  await world.pass(5_000);
  const wrap = (client) => ({
    request(request, options) {
      if (typeof request === "function" || request.type === "check") throw SENT;
      return client.request(request, options);
    },
  });
  /** Resolves with `sent`, or with the exit code and the messages. */
  const send = (args, context = {}) =>
    world.daemons[0].gcheck(args, { file: FILE, wrap, context }).then(
      ({ status, stderr }) => status === 0 ? "sent" : `${status} ${stderr}`,
      (error) => error === SENT ? "sent" : Promise.reject(error),
    );
  return Object.assign(world, { send });
}

const answering = (answer: boolean) => ({
  interactive: true,
  confirm: () => Promise.resolve(answer),
});

Deno.test("a known mistake is refused everywhere, and the line that the message names is sent", async () => {
  using world = await startCluster();
  const rows = [
    ["-target role!= run rm x", "role~.+", "-target role~.+ run rm x"],
    ["-target rol!=db run rm x", "rol!~^db$", "-target rol!~^db$ run rm x"],
    ["-target role!= check f.json", "role~.+", "-target role~.+ check f.json"],
    ["-target rol!~db copy a /a", "rol!~^db$", "-target rol!~^db$ copy a /a"],
    ["-target not(role=bd) patch", "role~^bd$", "-target not(role~^bd$) patch"],
    ["-target role!=db* reboot", "use !~", "-target role!~^db reboot"],
    ["-target role~ run rm x", "role~.*", "-target role~.* run rm x"],
    ["-target role!~ run rm x", "role!~.*", "-target role!~^$ run rm x"],
    ["-target not(role~^) patch", "role~.*", "-target role~^(web|)$ patch"],
    ["-target role~web| reboot", "an empty part", "-target role~web|db reboot"],
    ["schedule add a -file f -every 1h -target role~", "role~.*", "schedule list"],
    ["schedule add a -file f -every 1h -target role!=", "role~.+", "schedule list"],
    ["silence add -for 1h -target rol!=db", "rol!~^db$", "silence add -for 1h -target rol!~^db$"],
    ["run rm x -nodes web-1", "put -- before", "run -- rm x -nodes web-1"],
    ["run rm x --nodes web-*", 'before "run"', "--nodes web-* run rm x"],
    ["run rm x --target=role=db", "put -- before", "run -- rm x --target=role=db"],
    ["run rm x -dry-run", "put -- before", "run -- rm x -dry-run"],
    ["run web-2 uptime", '"-nodes web-2"', "run -- web-2 uptime"],
    ["run reboot", "put -- before", "run -- reboot"],
    [
      "-target role=web -batch-size 1 run sudo reboot",
      '"gcheck reboot"',
      "reboot -target role=web",
    ],
    ["reboot", "-nodes '*'", "reboot -nodes *"],
    ["patch -reboot", "-nodes '*'", "patch -reboot -nodes *"],
    ["maintenance start -nodes web-1,wbe-2", "-force", "maintenance start -nodes wbe-2 -force"],
    ["maintenance start -target role=wbe", "-force", "maintenance start -target role=wbe -force"],
  ];
  for (const [line, remedy] of rows) {
    for (const context of [{}, answering(true)]) {
      const result = await world.send(line, context);
      assertMatch(result, /^2 gcheck: .*; nothing was sent\n$/, line);
      assertStringIncludes(result, remedy);
    }
  }
  const lists = ["silence list", "schedule list -o jsonl"];
  const printed = lists.map(async (line) => (await world.daemons[0].gcheck(line)).stdout);
  assertEquals(await Promise.all(printed), ["no silences\n", ""]);
  for (const [, , meant] of rows) assertEquals(await world.send(meant), "sent", meant);
});

Deno.test("a known mistake in only_if is refused, unless it is forced", async () => {
  using world = await startCluster();
  async function send(line, only_if) {
    const file = check("disk", { only_if });
    const { status, stderr } = await world.daemons[0].gcheck(`${line} -target env=prod`, { file });
    return status === 0 ? "sent" : stderr;
  }
  for (const line of ["check f.json", "schedule add a -file f.json -every 1h", "deploy a.json"]) {
    for (const where of ["rol!=web", "not role=wbe", "role!=", "role~", ["env=prod", "rol!=web"]]) {
      assertMatch(await send(line, where), /only_if .*, write .*-force/, line);
    }
  }
  const add = "schedule add a -file f.json -every 1h";
  assertEquals(await send(`${add} -force`, "rol!=web"), "sent");
  for (const where of ["role!=web", "canary!=true", "zone!=eu-3", "role!=lb", "rol!~^web$"]) {
    assertEquals(await send(add, where), "sent", where);
  }
});

Deno.test("a guess stops no script, and asks on a terminal", async () => {
  using world = await startCluster();
  const lines = [
    "run certbot renew --dry-run",
    "run srun --nodes 4 hostname",
    "run build --target arch=riscv",
    "-target canary!=true run true",
    "silence add -nodes web-3 -for 1h",
    "schedule add a -file f -every 1h -target role!=lb",
  ];
  for (const line of lines) {
    assertMatch(await world.send(line, answering(false)), /^2 gcheck: warning: [^]*nothing was/);
    assertEquals(
      [await world.send(line, answering(true)), await world.send(line)],
      ["sent", "sent"],
    );
  }
});

Deno.test("run refuses an unread file on stdin, unless something reads it", async () => {
  using world = await startCluster();
  const context = { unreadInput: "file" };
  assertMatch(await world.send("run cat", context), /^2 .*-stdin.*<\/dev\/null/);
  for (const line of ["-stdin run cat", "run -script /dev/stdin"]) {
    assertEquals(await world.send(line, context), "sent", line);
  }
});

Deno.test("run refuses an unsent pipe only if its first command would write it to a file", async () => {
  using world = await startCluster();
  const context = { unreadInput: "pipe" };
  const writers = ["cat >/a", "cat>>/a", "cat - > '/a b' && true", "sudo tee -a /a >/dev/null"];
  writers.push("mkdir -p /d && cat >/d/a", "set -e\numask 077; cd /;sudo mkdir d && sudo tee d/a");
  const fromFile = await world.send(["run", "cat >/a"], { unreadInput: "file" });
  assertMatch(fromFile, /^2 .*-stdin(?!.*dev.null)/);
  for (const words of [...writers.map((it) => [it]), ["tee", "/a"], ["sh", "-c", "cat >/a"]]) {
    assertMatch(
      await world.send(["run", ...words], context),
      /^2 .*-stdin(?!.*dev.null)/,
      words[0],
    );
    const advised = await world.send(["-stdin", "run", ...words], context);
    assertEquals([advised, await world.send(["run", ...words])], ["sent", "sent"]);
  }
  const others = [
    "cat",
    "cat /a >/b",
    "cat >/a <<END",
    "tee /a </b",
    "echo 1 | tee /a",
    "catman >/a",
    "cd / && echo 1 | tee /a",
    "exec </b; cat >/a",
    "mkdir /d | cat >/a",
    "cd /; cat >/a <<END",
  ];
  for (const command of [...others, "cat >/dev/null", "tee --version"]) {
    assertEquals(await world.send(["run", command], context), "sent", command);
  }
});

Deno.test("copy refuses an executable script with the line ends of Windows", async () => {
  using world = await startCluster();
  const send = (flags, text, mode) => {
    const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode(text), mode });
    return world.send(`copy job /usr/local/bin/ ${flags}`.trim(), { readInput });
  };
  assertMatch(await send("", "#!/bin/sh\r\n", 0o755), /^2 .*CR LF/);
  assertMatch(await send("-mode 0755", "\ufeff#!/bin/sh\n", 0o644), /^2 .*byte order mark/);
  assertEquals(await send("", "#!/bin/sh\n", 0o755), "sent");
  assertEquals(await send("", "#!ipxe\r\n", 0o644), "sent");
});

Deno.test("a tag in a source is refused only if a member has it", async () => {
  using world = await startCluster();
  async function send(text, path = "/etc/shipper.yaml") {
    const content = { base64: btoa(text) };
    const file = { conf: { type: "file_equals", path, content, mode: "0644", repair: true } };
    const { status, stderr } = await world.daemons[0].gcheck("schedule add a -file f -every 1h", {
      file,
    });
    return `${status} ${stderr}`;
  }
  assertMatch(await send("{{ tags.host }} {{ tags.role }}"), /^2 .*tags\.role.*use template/);
  assertEquals(await send("{{ tags.host }} ${{ tags.role }}"), "0 ");
  assertMatch(await send("{{ tags.role }}", "/srv/page.j2"), /^0 .*warning/);
});

Deno.test("no right command line is refused", async () => {
  using world = await startCluster();
  const text = Deno.readTextFileSync(
    new URL("../../data/right_command_lines.txt", import.meta.url),
  );
  const calls = text.split("\n").flatMap(findClientCalls);
  assertGreater(calls.length, 150);
  const refused = [];
  for (const args of calls) {
    const result = await world.send(args);
    if (result !== "sent") refused.push(`${args.join(" ")}: ${result}`);
  }
  assertEquals(refused, []);
});
