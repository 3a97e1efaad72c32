/** `file_equals` with its repair, the age of files, `writable` and `warn`, on a daemon. */
import { existsSync } from "node:fs";
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { withCluster } from "../../support/cluster.ts";

const HOUR_MS = 3_600_000;

Deno.test("files that must be equal or recent, and two thresholds", (t) =>
  withCluster({ size: 1 }, async (cluster) => {
    let node = cluster.node(0);
    const at = (name: string) => cluster.path(name);
    const read = (name: string) => Deno.readTextFileSync(at(name));
    const send = async (checks: Record<string, unknown>, ...flags: string[]) => {
      const answer = await cluster.check(cluster.writeChecks("checks.json", checks), flags);
      return (name: string) => {
        const { status, reason = "", action, validate_output } = answer.result(node.name, name)!;
        return `${status}: ${reason.replaceAll(`${cluster.directory}/`, "")} ${
          JSON.stringify(action) ?? ""
        } ${validate_output ?? ""}`.trim();
      };
    };
    const equals = (name: string, more: object = {}) => ({
      type: "file_equals",
      path: at(name),
      source: "site.conf",
      mode: "0640",
      repair: true,
      ...more,
    });

    await t.step(
      "a file is written, then the action runs, or the write is rolled back",
      async () => {
        const text = "listen 80;\n{{vars.stays}} é\n";
        Deno.writeTextFileSync(at("site.conf"), text);
        Deno.writeFileSync(at("a.bin"), Uint8Array.of(0, 255, 10));
        for (const name of ["it's.conf", "undone.conf", "only.conf"]) {
          Deno.writeTextFileSync(at(name), "listen 80;\nold\n", { mode: 0o600 });
        }
        Deno.symlinkSync(at("site.conf"), at("link.conf"));
        const checks = {
          reloaded: equals("it's.conf", { action: `cat "${at("it's.conf")}" >> ${at("seen")}` }),
          "new {{item}}": equals("new", {
            for: ["a"],
            source: "{{item}}.bin",
            owner: `${Deno.uid()}`,
          }),
          undone: equals("undone.conf", { action: "exit 7" }),
          removed: equals("removed.conf", { action: "false" }),
          only: equals("only.conf", { repair: false }),
          link: equals("link.conf"),
        };
        assertMatch(
          (await send(checks, "-dry-run"))("reloaded"),
          /script:\w{64} stdin:\w{64} copy -mode=0640 - .* && cat/,
        );
        assertEquals(read("it's.conf"), "listen 80;\nold\n");
        const result = await send(checks);
        assertMatch(
          result("reloaded"),
          /^repaired: it's.conf: content differs from line 2 on; mode is "0600", expected "0640"/,
        );
        assertMatch(result("new a"), /^repaired: new does not exist/);
        assertEquals(Deno.readFileSync(at("new")), Uint8Array.of(0, 255, 10));
        assertMatch(result("undone"), /^fail: .*the write was rolled back/);
        assertEquals(read("undone.conf"), "listen 80;\nold\n");
        assertEquals(Deno.statSync(at("undone.conf")).mode! & 0o777, 0o600);
        assertMatch(result("link"), /^fail: link.conf is a symlink/);
        assertMatch(result("only"), /^fail: .*expected "0640"$/);
        const again = await send(checks);
        assertMatch(again("removed"), /^fail: removed.conf does not exist/);
        assertEquals([again("reloaded"), read("seen")], ["pass:", text]);
      },
    );

    await t.step("validate sees the new file first, and its refusal changes nothing", async () => {
      const validate =
        'grep good "$GOSSIPCHECK_FILE" || { echo no; echo "in ${GOSSIPCHECK_FILE##*-}"; exit 3; }';
      const kept = (name: string, content: string, more = {}) =>
        equals(name, {
          source: undefined,
          content,
          validate,
          action: `touch ${at("acted")}`,
          ...more,
        });
      Deno.writeTextFileSync(at("a b.conf"), "old");
      const refused = await send({
        a: kept("a b.conf", "bad"),
        b: kept("b", "bad", { secret: true }),
      });
      assertMatch(
        refused("a"),
        /^fail: .*; not written: validate exited with 3 \{.*3\\n".*\} no in a b.conf$/,
      );
      assertMatch(
        refused("b"),
        /^fail: b does not exist; not written: validate exited with 3 \{.*\}$/,
      );
      Deno.writeTextFileSync(at("bad"), "bad");
      const copy = await node.gcheck(["copy", "-validate", validate, at("bad"), at("a b.conf")]);
      assertMatch(copy.stdout, /validate exited with 3\nvalidate of .*\n +\| no in a b.conf\n/);
      assertEquals(copy.stderr, "");
      const left = [...Deno.readDirSync(at(""))].filter(({ name }) =>
        /^(\.gcheck|acted|b$)/.test(name)
      );
      assertEquals([copy.code, read("a b.conf"), left], [1, "old", []]);
      assertMatch((await send({ a: kept("a b.conf", "good") }))("a"), /^repaired/);
      assertEquals([read("a b.conf"), read("acted")], ["good", ""]);

      const more = await send({
        undone: kept("a b.conf", "also good", { action: "false" }),
        includes: kept("includes", "x", { validate: 'cat "${GOSSIPCHECK_FILE%/*}/site.conf"' }),
        edited: kept("edited", "x", { validate: 'echo y >> "$GOSSIPCHECK_FILE"' }),
      });
      assertMatch(more("undone"), /^fail: .*the write was rolled back/);
      assertEquals(read("a b.conf"), "good");
      assertMatch(more("includes"), /^repaired/);
      assertMatch(more("edited"), /^fail: edited does not exist; not written: .*changed the file/);
      assertEquals([...Deno.readDirSync(at(""))].filter(({ name }) => /^\.gcheck/.test(name)), []);
    });

    await t.step("a member that refuses a file does not stay drained", async () => {
      const web = cluster.writeChecks("web.json", { root: { type: "file_exists", path: "/" } });
      await node.gcheck(["schedule", "add", "web", "-file", web, "-every", "1h"]);
      const check = equals("refused", { validate: "false" });
      const changes = [
        ["copy", "-validate=false", at("site.conf"), at("refused")],
        ["check", "-file", cluster.writeChecks("refused.json", { check })],
      ];
      for (const change of changes) {
        const { code, stdout, stderr } = await node.gcheck([
          "-drain=0s",
          "-healthy=web",
          ...change,
        ]);
        assertMatch(stderr, /warning: .*does not name \$GOSSIPCHECK_FILE/);
        assertEquals(code, 1);
        assertStringIncludes(stdout, "not written");
        assertNotMatch(stdout, /stays drained/);
      }
      await node.gcheck(["schedule", "remove", "web"]);
    });

    await t.step("a written file does not pass until its action has succeeded", async () => {
      // The time includes the write, which may take longer on a busy machine.
      let check;
      for (let seconds = 2; !existsSync(at("started")); seconds *= 2) {
        const action = `touch ${at("started")}; sleep 3600`;
        check = equals("owed.conf", { action, action_timeout: `${seconds}s` });
        assertMatch((await send({ check }))("check"), /^fail: .*timed.out/);
      }
      assertEquals(read("owed.conf"), read("site.conf"));
      await node.leave();
      node = await cluster.restart(0);
      const owed = /owed.conf was written, but the action after that has not succeeded/;
      assertMatch((await send({ check }, "-dry-run"))("check"), owed);
      const failing = { check: equals("owed.conf", { action: "false" }) };
      assertMatch((await send(failing))("check"), owed);
      const working = { check: equals("owed.conf", { action: "true" }) };
      assertMatch((await send(working))("check"), /^repaired/);
      assertEquals((await send(failing))("check"), "pass:");
    });

    await t.step(
      "apply warns of a shared path, and shows differences and a failed action",
      async () => {
        const apply = (checks: Record<string, object>, ...flags: string[]) => {
          const schedules = Object.entries(checks).map(([name, check]) => {
            return [name, { file: cluster.writeChecks(`${name}.json`, { check }), every: "1h" }];
          });
          const file = cluster.writeChecks("fleet.json", {
            schedules: Object.fromEntries(schedules),
          });
          return node.gcheck(["apply", file, ...flags]);
        };
        const stages = ["-batch-size=1", "-stage-delay=0s"];
        const action = `grep -q good ${at("kept")} || { echo error in line 2; exit 1; }`;
        const kept = (content: string, more = {}) =>
          equals("kept", { source: undefined, content: `a\n${content}\n`, action, ...more });
        assertEquals((await apply({ one: kept("good") }, ...stages)).stderr, "");
        const { stderr } = await apply({ two: kept("other") }, "-dry-run");
        assertMatch(
          stderr,
          /the checks one\/check and two\/check both manage .*kept/,
        );

        const shown = async (check: object, ...flags: string[]) =>
          (await apply({ one: check }, "-dry-run", ...flags)).stdout;
        assertMatch(
          await shown(kept("bad"), "-diff"),
          /kept of .*\n.*@@\n.* a\n.* -good\n.* \+bad\n/,
        );
        assertNotMatch(await shown(kept("bad")), /\+bad/);
        assertMatch(await shown(kept("bad", { secret: true }), "-diff"), /check: it is secret\n/);
        const { stdout } = await apply({ one: kept("bad") }, ...stages);
        assertMatch(stdout, /failed on .* its action ended with exit 1: .*error in line 2/);
        await node.gcheck(["schedule", "remove", "one"]);
      },
    );

    await t.step("mistakes are refused before anything is sent", async () => {
      const validate = async (check: object) =>
        Object.values(
          await node.gcheck(["validate", "-file", cluster.writeChecks("bad.json", { check })]),
        ).join();
      const disk = { type: "disk", path: "/", free: ">1%" };
      const mistakes: [object, string][] = [
        [equals("x", { source: "missing" }), "missing"],
        [equals("x", { mode: undefined }), "needs a mode"],
        [equals("x", { content: "x" }), 'cannot be given with "content"'],
        [equals("x", { repair: undefined, validate: "true" }), "has no effect without a repair"],
        [
          { type: "updates", pending: 0, repair: true, detach: false },
          'must be true with "repair"',
        ],
        [{ ...disk, warn: { path: "/" } }, 'has "path"; expected free, used'],
        [{ ...disk, warn: { free: "20%" } }, "free is 20%, which means exactly 20%"],
      ];
      for (const [check, text] of mistakes) assertStringIncludes(await validate(check), text);
      const twice = cluster.writeChecks("twice.json", { a: equals("x"), b: equals("./x") });
      const { stderr } = await node.gcheck(["validate", "-file", twice]);
      assertMatch(stderr, /check "b", field "path": warning: .* which check "a" also manages/);
    });

    await t.step("age, newest, writable and warn", async () => {
      Deno.mkdirSync(at("backups/fresh.gz"), { recursive: true });
      const ages = {
        "backups/a b.gz": 30,
        "backups/z.gz": 60,
        "backups/log": 0,
        "backups/.part.gz": 0,
        future: -2,
      };
      for (const [name, hours] of Object.entries(ages)) {
        Deno.writeTextFileSync(at(name), "x");
        const time = new Date(Date.now() - hours * HOUR_MS);
        Deno.utimeSync(at(name), time, time);
      }
      const backup = { type: "file_exists", path: at("backups"), newest: "*.gz" };
      const result = await send({
        passes: { ...backup, age: "<3d", warn: { age: "<2d" } },
        warns: { ...backup, age: "<2d", warn: { age: "<26h" } },
        fails: { ...backup, age: "<26h", warn: { age: "<1h", size: ">1M" } },
        folder: { ...backup, newest: "*/", age: "<1h" },
        none: { ...backup, newest: "*.tar", age: "<1h" },
        future: { type: "file_exists", path: at("future"), age: "<1h" },
        writable: { type: "disk", path: at("backups"), writable: true, warn: { size: "<1K" } },
        unwritable: { type: "disk", path: at("backups"), writable: false },
        processes: { type: "process_running", user: `${Deno.uid()}`, warn: { count: ">100000" } },
        nobody: { type: "process_running", comm: "no-such-name", warn: { count: "<5" } },
      });
      assertEquals([result("passes"), result("folder")], ["pass:", "pass:"]);
      assertMatch(result("warns"), /^warning: backups\/a b.gz: age is 30h\w*, expected <26h$/);
      assertMatch(result("fails"), /^fail: backups\/a b.gz: age is 30h\w*, expected <26h$/);
      assertEquals(result("none"), "fail: backups/*.tar does not exist");
      assertMatch(result("future"), /^error: future is dated .* in the future/);
      assertMatch(result("writable"), /^warning: .*size is .*, expected <1K$/);
      assertMatch(result("unwritable"), /^fail: .*writable is true, expected false$/);
      assertMatch(result("processes"), /^warning: .*expected >100000$/);
      assertMatch(result("nobody"), /^fail: no process/);
    });
  }));
