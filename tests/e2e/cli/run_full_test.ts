/** `gcheck run` and `gcheck copy` through the real programs, on one cluster. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { exists } from "../../../lib/base/deno/storage/exists.ts";
import { TestCluster } from "../../support/cluster.ts";
import { eventually, mustRun, runCommand } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";
import { runOnTerminal, TerminalSession } from "../../support/terminal.ts";

const sha256 = (data) => createHash("sha256").update(data).digest("hex");

Deno.test("run and copy", async (test) => {
  await using cluster = new TestCluster();
  const origin = await cluster.add("a");
  await cluster.add("b");
  await cluster.together();
  const line = (...args) => commandOf("gcheck", ["-server", origin.clientAddress, ...args]);
  const gcheck = (...args) => origin.gcheck(args);
  const json = async (args, options = {}) => {
    const { code, stdout } = await origin.gcheck(["-output=json", ...args], options);
    return { code, results: JSON.parse(stdout).nodes.map(({ results }) => results[0]) };
  };
  const write = (name, content, mode = 0o644) => {
    Deno.writeFileSync(cluster.path(name), Buffer.from(content), { mode });
    return cluster.path(name);
  };

  await test.step("output up to a kill is kept", async () => {
    const { code, stdout } = await gcheck("-kill-after=3s", "run", "printf 'so far'; sleep 600");
    assertEquals(code, 1);
    assertStringIncludes(stdout, "timed out after 3 s");
    assertStringIncludes(stdout, "a, b:\n  | so far\n");
  });

  await test.step("long output keeps both ends, and differs by any byte", async () => {
    const command = 'seq 200000 | sed "s/^100000$/$GOSSIPCHECK_NODE/"; exit 7';
    const { stdout } = await gcheck("run", command);
    assertStringIncludes(stdout, "\na (exit 7):\n  | 1\n  | 2\n");
    assertMatch(stdout, /\n {2}\| \d+\n {2}\| \(\d+ more bytes were not kept\)\n {2}\| 19\d{4}\n/);
    assertStringIncludes(stdout, "| 200000\nb (exit 7): as a, but differs in bytes that are not");
    const { results: [a, b] } = await json(["results", /^batch (\w+)/.exec(stdout)[1]]);
    assertEquals([a.exit_status, a.output.slice(-7), a.output === b.output], [7, "\n200000", true]);
    assert(a.output_digest !== b.output_digest);
  });

  await test.step("binary output survives in JSON", async () => {
    const { results } = await json(["run", "printf '\\377\\000\\n'"]);
    assertEquals(results.map(({ output_base64 }) => output_base64), ["/wAK", "/wAK"]);
  });

  await test.step("a script gets its interpreter, arguments and stdin, and is audited", async () => {
    const text = '#!/usr/bin/env bash\nprintf "%s|" "${BASH_VERSION:+bash}" "$@" "{{x}}"; cat\n';
    const script = write("deploy.sh", text);
    const args = [`-script=${script}`, "-stdin", "run", "it's $HOME", ""];
    const { code, results } = await json(args, { input: "in\n" });
    assertEquals([code, results[1].output], [0, "bash|it's $HOME||{{x}}|in"]);
    const records = Deno.readTextFileSync(cluster.path("state/b/audit.log")).trim().split("\n");
    assertEquals(
      JSON.parse(records.at(-1)).command,
      `script:${sha256(text)} stdin:${sha256("in\n")} deploy.sh 'it'\\''s $HOME' ''\n${text}`,
    );
    const windows = await gcheck(`-script=${write("crlf.sh", "#!/bin/sh\r\n")}`, "run");
    assertEquals(windows.code, 2);
    assertStringIncludes(windows.stderr, "has the line ends of Windows");
  });

  await test.step("a redirected file without -stdin is refused", async () => {
    const redirect = `<'${write("input", "echo hello\n")}'`;
    const { code, screen } = await runOnTerminal(line("run", "sh"), { redirect });
    assertEquals(code, 2);
    assertStringIncludes(screen, "stdin is a file, but the command would not get it");
  });

  await test.step("-follow shows the id and lines before the end, and each line once", async () => {
    const go = cluster.path("go");
    const command = `echo one >&2; until [ -e '${go}' ]; do sleep 0.1; done; printf two`;
    await using session = new TerminalSession(line("-follow", "run", command));
    await session.waitFor(/^batch \w{26}\n[ab]: one\n[ab]: one\n/);
    write("go", "");
    const { code, screen } = await session.ended();
    assertEquals(code, 0);
    assertMatch(screen, /^batch \w{26}\n([ab]: one\n){2}([ab]: two\n){2}PASS /);
  });

  await test.step("-follow leaves out lines of a flood, and the report has its end", async () => {
    const { code, stdout } = await gcheck("-follow", "-nodes=b", "run", "seq 300000");
    assertEquals(code, 0);
    assertStringIncludes(stdout, "\nb: 1\nb: 2\n");
    assert(stdout.match(/^b: /gm).length < 100_000);
    assertStringIncludes(stdout, "  | 300000\nPASS");
  });

  await test.step("copy creates, shows differences, replaces, and leaves alone", async () => {
    const to = cluster.path("{{node.name}}.conf");
    const status = () => Deno.statSync(cluster.path("b.conf"));
    const copy = (...args) => gcheck("copy", ...args, cluster.path("source"), to);
    write("source", "one\n", 0o600);
    assertStringIncludes((await copy()).stdout, "a, b:\n  | created: mode 600\n");
    const first = status();
    assertStringIncludes((await copy("-mode=0600")).stdout, "a, b:\n  | unchanged\n");
    write("source", "two\n");
    const dry = await copy("-dry-run", "-mode=640");
    assertStringIncludes(dry.stdout, "| would change: content, mode 600 to 640\n");
    assertStringIncludes(dry.stdout, "  | -one\n  | +two\n");
    assertEquals([status().ino, status().ctime], [first.ino, first.ctime]);
    const id = Deno.uid() === 0 ? 12345 : undefined;
    const owner = id === undefined ? [] : [`-owner=${id}`, `-group=${id}`];
    assertStringIncludes((await copy("-mode=640", ...owner)).stdout, "| changed: content, mode");
    const { mode, uid, gid, ino } = status();
    assertEquals([mode & 0o7777, uid, gid], [0o640, id ?? first.uid, id ?? first.gid]);
    assert(ino !== first.ino);
    assertEquals(Deno.readTextFileSync(cluster.path("a.conf")), "two\n");
    const unknown = await copy("-owner=nobody-at-all");
    assertEquals(unknown.code, 1);
    assertStringIncludes(unknown.stdout, "no such user: nobody-at-all");
    const names = Array.from(Deno.readDirSync(cluster.directory), ({ name }) => name);
    assertEquals(names.filter((name) => name.startsWith(".")), []);
  });

  await test.step("copy takes 4 MiB of any bytes, and no more than -max-size", async () => {
    const content = randomBytes(4 * 1024 * 1024);
    const to = cluster.path("{{node.name}}.bin");
    const { code, stdout } = await gcheck("copy", write("large", content), to);
    assertEquals(code, 0, stdout);
    assertEquals(sha256(Deno.readFileSync(cluster.path("b.bin"))), sha256(content));
    const larger = write("large", new Uint8Array(content.length + 1));
    const over = await gcheck("copy", "-max-size=4MiB", larger, to);
    assertEquals(over.code, 2);
    assertStringIncludes(over.stderr, "is 4194305 bytes long; maximum 4M: raise -max-size");
  });

  await test.step({
    name: "a kill ends what went through su and runuser (needs root)",
    ignore: Deno.uid() !== 0,
    async fn() {
      const folder = cluster.path("pids");
      Deno.mkdirSync(folder);
      Deno.chmodSync(folder, 0o777);
      Deno.chmodSync(cluster.directory, 0o711);
      const stay = (name) => `trap "" TERM; echo $$ >${folder}/${name}; exec sleep 300`;
      const names = ["login", "orphan", "runuser", "user"];
      const action = `su - -s /bin/sh -c '${stay("login")}' nobody &\n` +
        `su -s /bin/sh -c 'setsid sh ${
          write("orphan", stay("orphan"))
        } >/dev/null 2>&1 &' nobody\n` +
        `runuser -u nobody -- setsid sh -c '${stay("runuser")}' & wait`;
      const file = cluster.writeChecks("su.json", {
        action: { type: "file_exists", path: cluster.path("none"), action },
        user: { type: "command", command: stay("user"), user: "nobody", timeout: "5m" },
      });
      const sent = await gcheck(`-file=${file}`, "-nodes=b", "-no-wait", "check");
      const pids = await eventually(() =>
        names.map((name) => /\d+/.exec(Deno.readTextFileSync(`${folder}/${name}`))[0])
      );
      await gcheck("cancel", sent.stdout.trim());
      await eventually(async () => {
        const { stdout } = await runCommand({
          program: "ps",
          args: ["-o", "stat=,args=", ...pids],
        });
        assertEquals(stdout.split("\n").filter((each) => /^[^Z]/.test(each)), []);
      });
    },
  });

  await test.step({
    name: "an action names a process that it cannot find (needs root)",
    ignore: Deno.uid() !== 0,
    async fn() {
      const stay = write("lost.sh", `echo $$ >${cluster.path("pids/lost")}; exec sleep 300`);
      const action = `su - -s /bin/sh -c 'sh ${stay} &' nobody && touch ${stay}.started; sleep 300`;
      const file = cluster.writeChecks("lost.json", {
        lost: { type: "file_exists", path: cluster.path("none"), action },
      });
      const id = (await gcheck(`-file=${file}`, "-nodes=b", "-no-wait", "check")).stdout.trim();
      const pid = await eventually(() => {
        assert(exists(`${stay}.started`));
        return Number(/\d+/.exec(Deno.readTextFileSync(cluster.path("pids/lost")))[0]);
      });
      using cleanup = new DisposableStack();
      cleanup.defer(() => Deno.kill(pid, "SIGKILL"));
      await gcheck("cancel", id);
      const { results } = await json(["-timeout=1m", "results", id]);
      assertStringIncludes(results[0].action.survivors, "holds its output open");
    },
  });

  await test.step("signatures and the node's policy apply", async () => {
    const key = cluster.path("alice.key");
    const trusted = await mustRun(commandOf("gcheck", ["keygen", "-sign", `-out=${key}`]));
    const script = write("allowed.sh", "echo allowed\n");
    const allowed = write("allowed", `sh\nscript:${sha256("echo allowed\n")} allowed.sh\n`);
    await cluster.add("c", {
      flags: [`-trusted-keys=${write("trusted", trusted, 0o600)}`, `-allow-commands=${allowed}`],
    });
    await cluster.together();
    const made = cluster.path("made");
    const signed = ["-nodes=c", `-sign=${key}`];
    assertMatch((await gcheck("-nodes=c", `-script=${script}`, "run")).stdout, /1 refused/);
    assertEquals(
      (await json([...signed, `-script=${script}`, "run"])).results[0].output,
      "allowed",
    );
    for (const args of [["-stdin", "run", "sh"], ["copy", script, made]]) {
      const { results } = await json([...signed, ...args], { input: `touch '${made}'` });
      assertEquals(results[0].reason, "the command is not in this node's -allow-commands file");
    }
    assertEquals(exists(made), false);
  });
});
