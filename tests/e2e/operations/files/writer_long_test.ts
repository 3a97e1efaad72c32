/** What the writer keeps and refuses on a real file system, for `copy` and each type that writes. */
import { assertArrayIncludes, assertEquals, assertLess, assertMatch } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import { withCluster } from "../../../support/cluster.ts";
import { hasPrograms } from "../../../support/hosts/service_servers.ts";
import { mustRun, runCommand } from "../../../support/process.ts";
import { commandOf } from "../../../support/programs.ts";
import { describeTree, put, until } from "../../../support/trees.ts";

const ignore = Deno.uid() !== 0 || !hasPrograms("setfacl", "setfattr", "setcap");
if (ignore) print("skipped: the writer's tests need root, setfacl, setfattr and setcap");

Deno.test(
  "the writer, on a daemon",
  { ignore },
  (t) =>
    withCluster({ size: 1 }, async (cluster) => {
      const at = (name: string) => cluster.path(name);
      const read = (name: string) => Deno.readTextFileSync(at(name));
      const sh = async (script: string) =>
        (await mustRun({ program: "sh", args: ["-ec", `cd ${cluster.directory}; ${script}`] }))
          .trim();
      const gcheck = async (...args: string[]) => {
        const { code, stdout, stderr } = await cluster.origin.gcheck(args);
        return `${code} ${stdout}${stderr}`;
      };
      const send = async (checks: object, ...flags: string[]) => {
        const all = Object.entries(checks).map(([name, each]) => [name, { repair: true, ...each }]);
        const file = cluster.writeChecks("checks.json", Object.fromEntries(all));
        const answer = await cluster.check(file, flags);
        return Object.fromEntries(all.map(([name]) => {
          const { status, action } = answer.result(cluster.origin.name, name)!;
          const said = action?.words ?? action?.reason ?? action?.output.trim().split("\n").at(-1);
          return [name, `${status} ${said ?? ""}`.trim().replaceAll(`${cluster.directory}/`, "")];
        }));
      };
      put(at("source/page"), "new");
      await sh("chmod 755 .");

      await t.step("a link of another user leads only to that user's own places", async () => {
        await sh(`for place in private home/hers; do
          mkdir -p $place/sub; echo old | tee $place/sub/lines $place/sub/mode $place/sub/gone
        done
        ln -s ../private home/planted; ln -s hers home/current; chown -hR 4242 home
        ln -s ../private home/roots; mkdir -m 1777 open; ln -s ../private open/l; chown -h 4242 open/l`);
        const before = describeTree(at("private"));
        const links = {
          "home/planted": false,
          "home/roots": false,
          "open/l": false,
          "home/current": true,
        };
        for (const [link, isFollowed] of Object.entries(links)) {
          const path = (name: string) => at(`${link}/sub/${name}`);
          const results = await send({
            file: { type: "file_equals", path: path("file"), content: "x", mode: "0644" },
            folder: { type: "directory_equals", path: path("folder"), source: "source" },
            lines: { type: "file_lines", path: path("lines"), lines: "new" },
            directory: { type: "file_exists", path: path("a/b"), filetype: "directory" },
            link: { type: "file_exists", path: path("link"), linked_to: "." },
            mode: { type: "file_exists", path: path("mode"), mode: "0666" },
            gone: { type: "file_exists", path: path("gone"), absent: true },
          });
          for (const each of Object.values(results)) {
            assertMatch(
              each,
              isFollowed ? /^repaired/ : /^fail .* another user could have planted/,
            );
          }
          for (const source of ["source/page", "source"]) {
            const answer = await gcheck("copy", at(source), path(source.replace("/", "-")));
            assertMatch(answer, isFollowed ? /^0 / : /^1 [^]*another user could have planted/);
          }
        }
        assertEquals(describeTree(at("private")), before);
      });

      await t.step(
        "a link that appears after the daemon has looked is not followed either",
        async () => {
          const before = describeTree(at("private"));
          const path = at("home/planted/sub/mode");
          const content = { base64: "" };
          const steps = [
            ...["write", "directory", "link", "attributes", "remove", "folder"].map((kind) => ({
              kind,
              path,
            })),
            { kind: "write", path: at("home/current/sub/mode"), below: at("home") },
          ];
          for (const step of steps) {
            const input = JSON.stringify({
              steps: [{ ...step, content, target: "x", set: { mode: 0 } }],
            });
            const { code, stderr } = await runCommand(
              commandOf("gossipcheckd", ["--write-files"]),
              { input },
            );
            assertMatch(`${code} ${stderr}`, /^1 .*(could have planted|is a symbolic link)/);
          }
          assertEquals(describeTree(at("private")), before);
        },
      );

      await t.step(
        "a replaced file keeps its ACL and label, and its lost capability is named",
        async () => {
          await sh(
            `mkdir -p kept/folder; echo old | tee kept/file kept/lines kept/copied kept/plain kept/folder/page
        for file in kept/file kept/lines kept/copied kept/folder/page; do
          setfacl -m u:4001:r $file; setfattr -n user.note -v a $file; setcap cap_net_raw,cap_bpf+p $file
          setfattr -n security.selinux -v u:object_r:own_t:s0 $file || :
        done; setfacl -d -m u:4002:r kept`,
          );
          const attributes = () => sh("getfattr -Rd -m '^(system|user|security.sel)' kept | sort");
          const before = await attributes();
          const results = await send({
            file: { type: "file_equals", path: at("kept/file"), content: "x", mode: "0644" },
            lines: { type: "file_lines", path: at("kept/lines"), lines: "new" },
            folder: { type: "directory_equals", path: at("kept/folder"), source: "source" },
          });
          assertMatch(
            results.file,
            /^repaired changed: content; kept.file has lost cap_net_raw, cap_bpf$/,
          );
          assertMatch(results.folder, /^repaired changed 1; kept.folder.page has lost cap_net_raw/);
          assertMatch(results.lines, /^repaired .*kept.lines has lost cap_net_raw/);
          assertMatch(
            await gcheck("copy", at("source/page"), at("kept/copied")),
            /^0 [^]*has lost cap_/,
          );
          assertMatch(await gcheck("copy", at("source/page"), at("kept/plain")), /^0 /);
          assertEquals(await attributes(), before);
        },
      );

      await t.step(
        "a staged file is closed to others, and goes if its writer is killed",
        async () => {
          put(at("crash/conf"), "old");
          const validate = `stat -c '%a %u' ${at("crash")}/.gcheck-staged.* >${
            at("stage")
          }; kill -9 $PPID #$GOSSIPCHECK_FILE`;
          const conf = { type: "file_equals", path: at("crash/conf"), content: "x", mode: "0644" };
          assertMatch((await send({ conf: { ...conf, validate } })).conf, /^fail/);
          await until(async () => await sh("ls -A crash; ls -A state/n00/writes") === "conf");
          assertEquals([read("stage"), read("crash/conf")], ["700 0\n", "old"]);
        },
      );

      await t.step("one writer takes a series of files, and holds none of them open", async () => {
        const validate = `echo $PPID >>${at("writers")} #$GOSSIPCHECK_FILE`;
        const checks = Object.fromEntries([0, 1, 2, 3].map((index) => [`f${index}`, {
          type: "file_equals",
          path: at(`series${index}`),
          content: "x",
          mode: "0644",
          validate:
            `${validate}\nls -l /proc/$PPID/fd | grep -v staged | grep -c 'series[0-9]$' >>${
              at("held")
            } || :`,
          ...index > 0 && { depends_on: `f${index - 1}` },
        }]));
        await send(checks);
        assertEquals([await sh("sort -u writers | wc -l"), read("held")], ["1", "0\n".repeat(4)]);
      });

      await t.step("an order that hangs delays no other, and ends at its timeout", async () => {
        const file = (name: string, more = {}) => (
          { type: "file_equals", path: at(name), content: "x", mode: "0644", ...more }
        );
        put(at("hung/conf"), "old");
        const validate = `echo $PPID >${at("pid")}; kill -STOP $PPID #$GOSSIPCHECK_FILE`;
        const hung = send({ hung: file("hung/conf", { validate, action_timeout: "8s" }) });
        await until(async () => await sh("cat pid 2>/dev/null || :") !== "");
        const waited = `test -e /proc/${read("pid").trim()} #$GOSSIPCHECK_FILE`;
        const copy = await gcheck("copy", `-validate=${waited}`, at("source/page"), at("beside"));
        assertMatch(copy, /^0 /);
        assertMatch((await hung).hung, /^fail/);
        await until(async () => await sh("ls -A hung") === "conf");
        assertEquals(read("hung/conf"), "old");
      });

      await t.step("a detached repair reports the words of validate apart", async () => {
        const conf = {
          type: "file_equals",
          path: at("refused"),
          content: "x",
          mode: "0644",
          repair: true,
          validate: "echo bad word; false #$GOSSIPCHECK_FILE",
          action: "true",
        };
        const answer = await cluster.check(cluster.writeChecks("refused.json", { conf }));
        const { action, validate_output } = answer.result(cluster.origin.name, "conf")!;
        assertEquals(
          [action.output, validate_output],
          ["not written: validate exited with 1\n", "bad word"],
        );
      });

      await t.step(
        "the writer leaves the fingerprints of a folder, but of no edited file",
        async () => {
          for (let page = 0; page < 100; page++) put(at(`pages/${page}`), "same");
          assertMatch(await gcheck("copy", at("pages"), at("written")), /^0 /);
          await sh("touch -r written/7 time; printf edit >written/7; touch -r time written/7");
          await until(async () => await sh("ls state/n00/fingerprints 2>/dev/null || :") !== "");
          const keys = JSON.parse(await sh("cat state/n00/fingerprints/*")).map(([key]) => key);
          const { dev, ino, size, mtime, ctime } = Deno.statSync(at("written/8"));
          assertArrayIncludes(keys, [`${dev}:${ino} ${size} ${+mtime} ${+ctime}`]);
          assertMatch(await gcheck("copy", at("pages"), at("written")), /^0 [^]*changed 1/);
        },
      );

      await t.step("no edit hides in the sealed directories of a large folder", async () => {
        for (let page = 0; page < 480; page++) put(at(`large/${page % 8}/é/${page}`), "same");
        const copy = () => gcheck("copy", "-delete", at("large"), at("sealed"));
        assertMatch(await copy(), /^0 /);
        const countSeals = () => sh("grep -hxE '[0-9a-f]{64}' state/n00/fingerprints/* | wc -l");
        assertEquals(await countSeals(), "16");
        await sh(`cd sealed; touch -r 0/é/0 ../time; printf edit >0/é/0; touch -r ../time 0/é/0
          chmod 600 1/é/1; rm 2/é/2; touch 3/é/...; mkdir 4/é/extra; chmod 700 5/é
          mv 6/é ../moved; ln -s ../../moved 6/é`);
        assertMatch(await copy(), /^0 /);
        assertEquals(describeTree(at("sealed")), describeTree(at("large")));
        // The comparison has dropped the broken seals, so it ran in the writer.
        assertLess(Number(await countSeals()), 16);
        await sh(`touch "sealed/7/é/$(printf '\\377')"`);
        assertMatch(await copy(), /not UTF-8/);
        await sh("rm -r sealed");
      });

      await t.step("several checks edit one file, and no edit is lost", async () => {
        put(at("shared"), "# kept\n");
        const names = ["a", "b", "c", "d", "e", "f"];
        const checks = Object.fromEntries(
          names.map((name) => [name, { type: "file_lines", path: at("shared"), lines: name }]),
        );
        assertEquals(
          new Set(Object.values(await send(checks))),
          new Set(["repaired edited 1 line of shared"]),
        );
        assertEquals(read("shared").trim().split("\n").sort(), ["# kept", ...names]);
        assertEquals(new Set(Object.values(await send(checks))), new Set(["pass"]));
        const undone = { ...checks.a, lines: { absent: "kept" }, action: "false" };
        assertMatch((await send({ undone })).undone, /^fail .*was rolled back/);
        assertMatch(read("shared"), /^# kept\n/);
      });

      await t.step("a dry run shows the whole role, and says what cannot work", async () => {
        const file = (name: string, more = {}) => (
          { type: "file_equals", path: at(name), content: "x", mode: "0644", ...more }
        );
        assertEquals(
          await send({
            folder: { type: "file_exists", path: at("bare/app"), filetype: "directory" },
            conf: file("bare/app/conf", { depends_on: "folder" }),
            there: {
              type: "file_exists",
              path: at("bare/app/conf"),
              repair: false,
              depends_on: "conf",
            },
            edit: {
              type: "file_lines",
              path: at("bare/app/conf"),
              lines: "a",
              depends_on: "there",
            },
            site: {
              type: "directory_equals",
              path: at("bare/site"),
              source: "source",
              depends_on: "folder",
            },
            typo: file("bare/ap/conf", { depends_on: "folder" }),
            nobody: file("bare/owned", { owner: "no-such-user", depends_on: "folder" }),
            belowFile: {
              type: "file_exists",
              path: at("bare/app/conf/x"),
              filetype: "directory",
              depends_on: "conf",
            },
            unknown: {
              type: "file_exists",
              path: "/a",
              home: "~no-such-user",
              depends_on: "folder",
            },
            afterTypo: file("bare/later", { depends_on: "typo" }),
            shell: { type: "file_exists", path: at("opt"), repair: false, action: "true" },
            made: file("opt/x/conf", { owner: "no-such-user", depends_on: "shell" }),
          }, "-dry-run"),
          {
            folder: "fail create the directory bare/app",
            conf: "fail write bare/app/conf",
            there: "skipped",
            edit: "fail edit 1 line of bare/app/conf",
            site: "fail add 2 in bare/site",
            typo: "fail the directory bare does not exist; create it, or depend on a file_exists " +
              'check with "filetype: directory" and "repair: true"',
            nobody: "fail no such user: no-such-user",
            belowFile: "fail bare/app/conf would be a file, not a directory",
            unknown: "skipped",
            afterTypo: "skipped",
            shell: "fail",
            made: 'fail write opt/x/conf (if the action of "shell" helps)',
          },
        );
      });

      await t.step(
        "a folder spares what its file keeps in it",
        async () => {
          put(at("srv/stray"), "");
          const site = {
            type: "directory_equals",
            path: at("srv"),
            source: "source",
            delete: true,
            repair: true,
          };
          const conf = {
            type: "file_equals",
            path: at("srv/conf"),
            content: "x",
            mode: "0600",
            repair: true,
          };
          await send({ site, conf });
          assertEquals(await send({ site, conf }), { site: "pass", conf: "pass" });
          await sh("ln -s srv current");
          assertEquals(
            (await send({ site, conf: { ...conf, path: at("current/conf") } })).site,
            "pass",
          );
          assertEquals(await sh("ls -A srv"), "conf\npage");
        },
      );

      await t.step("a flag and a field choose the modes of a folder", async () => {
        await sh("umask 077; mkdir -p closed/css; touch closed/css/a");
        const flags = ["-file-mode=644", "-directory-mode=755"];
        assertMatch(await gcheck("copy", ...flags, at("closed"), at("www")), /^0 /);
        assertEquals(await sh("stat -c %a www www/css www/css/a"), "755\n755\n644");
        const www = { type: "directory_equals", path: at("www"), source: "closed" };
        const chosen = { ...www, file_mode: "0644", directory_mode: "0755" };
        assertEquals(await send({ chosen }), { chosen: "pass" });
      });

      await t.step(
        "an edit that keeps size and time is found among files with fingerprints",
        async () => {
          for (let page = 0; page < 100; page++) put(at(`many/${page}`), "same");
          const copy = async () => {
            const environment = { XDG_CACHE_HOME: at("cache") };
            const line = commandOf("gcheck", [
              "-server",
              cluster.origin.clientAddress,
              "copy",
              at("many"),
              at("copied"),
            ]);
            const { code, stdout } = await runCommand({
              ...line,
              environment: { ...line.environment, ...environment },
            });
            return `${code} ${stdout}`;
          };
          await copy();
          await until(async () => {
            await copy();
            return await sh("ls state/n00/fingerprints/* cache/*/*/*") !== "";
          });
          for (const top of ["copied", "many"]) {
            await sh(`touch -r ${top}/7 time; printf edit >${top}/7; touch -r time ${top}/7`);
            assertMatch(await copy(), /^0 [^]*changed 1/);
          }
          assertEquals(read("copied/7"), "edit");
        },
      );
    }),
);
