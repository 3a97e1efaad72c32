/** What the roles `check`, `operator` and `metrics` may do, on a daemon with files of this test. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { freePort } from "../../../../support/free_port.ts";
import { GossipcheckNode } from "../../../../support/gossipcheck_node.ts";
import { type CommandResult, eventually } from "../../../../support/process.ts";
import { inTemporaryFolder } from "../../../../support/temporary_folder.ts";

const OWN = /^error: .* is among the daemon's own files/;

function assertEnds({ code, stdout, stderr }: CommandResult, status: number, text = ""): void {
  assertStringIncludes(stdout + stderr, text);
  assertEquals(code, status, stdout + stderr);
}

Deno.test("roles mean what they say", (t) =>
  inTemporaryFolder(async (folder) => {
    const at = (name: string) => `${folder}/${name}`;
    const key = crypto.getRandomValues(new Uint8Array(32)).toBase64();
    for (const name of ["secrets", "open", "open-too"]) Deno.mkdirSync(at(name));
    const files = {
      "keyring.json": JSON.stringify([key]),
      "config.yaml": "label: hush\n",
      "secrets/db": "hush",
      "elsewhere": "hush",
      "open/plain.json": '["ordinary"]',
      "open-too/plain.json": '["ordinary"]',
    };
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(at(name), text, { mode: 0o600 });
    }
    const links = {
      "secrets/linked": "../elsewhere",
      "open/key": "../keyring.json",
      "open/state": at("state"),
      "open/dangling": "../secrets/none",
      "open/out": "../open-too/plain.json",
      "open/in": "plain.json",
      "open/loop": "loop",
    };
    for (const [name, target] of Object.entries(links)) Deno.symlinkSync(target, at(name));
    Deno.linkSync(at("keyring.json"), at("open/hard"));
    const http = `127.0.0.1:${await freePort()}`;
    await using node = await GossipcheckNode.start({
      name: "a",
      stateDirectory: at("state"),
      flags: [
        `-keyring-file=${at("keyring.json")}`,
        `-config=${at("config.yaml")}`,
        `-secrets-dir=${at("secrets")}`,
        `-http=${http}`,
        "-check-env=PATH",
      ],
    });
    const create = async (name: string, ...flags: string[]) => {
      assertEnds(await node.gcheck(["token", "create", name, `-out=${at(name)}`, ...flags]), 0);
      return `-token-file=${at(name)}`;
    };
    const outcomes = async (checks: readonly object[], ...flags: string[]) => {
      const input = JSON.stringify(Object.fromEntries(checks.map((each, i) => [`c${i}`, each])));
      const sent = await node.gcheck(["check", "-file=-", "-output=json", ...flags], { input });
      assert(sent.stdout !== "", sent.stderr);
      const { results } = JSON.parse(sent.stdout).nodes[0];
      return checks.map((_, i) => {
        const { status, reason } = results.find(({ check }: { check: string }) =>
          check === `c${i}`
        );
        return `${status}: ${reason}`;
      });
    };
    const json = (path: string) => ({ type: "json", path, values: { 0: "x" } });
    const exists = (path: string) => ({ type: "file_exists", path });
    const [ci, narrow, operator, metrics, brief] = [
      await create("ci", "-role=check", "-paths=/"),
      await create("narrow", "-role=check", `-paths=${at("open")}/,${at("state")}`),
      await create("operator", "-role=operator"),
      await create("metrics", "-role=metrics"),
      await create("brief", "-role=view", "-expires=1s"),
    ];

    await t.step("no check of the role check reaches a file of the daemon", async () => {
      const proc = `/proc/${node.pid}`;
      const paths = [
        ...["keyring.json", "keyring.json.new", "config.yaml", "state", "state/a/token"].map(at),
        ...["secrets/db", "secrets/none", "secrets/db/../../open", "elsewhere"].map(at),
        ...["key", "hard", "state/a/state.db", "dangling", "..//./keyring.json"].map((name) =>
          at(`open/${name}`)
        ),
        ...["environ", "cmdline", "fd/0", `root${at("keyring.json")}`].map((name) =>
          `${proc}/${name}`
        ),
        `/proc/net/../root${at("keyring.json")}`,
        "/dev/fd/0",
      ];
      const path = at("open/hard");
      const url = `https://${http}/`;
      const checks = [
        ...paths.flatMap((each) => [json(each), exists(each)]),
        { ...json(path), type: "yaml" },
        { ...json(path), type: "toml" },
        { type: "file_contains", path, check: key.slice(0, 4) },
        { type: "file_equals", path, content: "[" },
        { type: "cert_file", path },
        { type: "http", url, ca_file: path },
        { type: "http", url, cert_file: path },
        { type: "tls", host: "127.0.0.1", port: Number(http.split(":")[1]), ca_file: path },
        { type: "disk", path: at("state/a"), free: ">0%" },
        { ...exists(at("secrets")), newest: "*" },
        { ...exists(at("open")), newest: "hard", content: ["x"] },
        { type: "uptime", time: ">0s", only_if: exists(at("secrets/db")) },
      ];
      for (const [index, outcome] of (await outcomes(checks, ci)).entries()) {
        assertMatch(outcome, OWN, `${JSON.stringify(checks[index])}: ${outcome}`);
      }
      const named = ["secrets.db", "env.PATH"].map((name) => exists(`/{{${name}}}`));
      for (const outcome of await outcomes(named, ci)) assertMatch(outcome, /^error: .*role/);
    });

    await t.step("it reads other files, and the role admin reads all", async () => {
      const [plain, linked, missing, loop, kernel, link] = await outcomes([
        ...["plain.json", "out", "no/such", "loop"].map((name) => json(at(`open/${name}`))),
        { type: "file_contains", path: "/proc/meminfo", check: "MemTotal" },
        { ...exists(at("open/in")), filetype: "symlink", size: ">0" },
      ], ci);
      for (const outcome of [plain, linked]) assertMatch(outcome!, /^fail: .*ordinary/);
      assertMatch(missing!, /^fail: .*does not exist/);
      assertMatch(loop!, /^error: .*too many levels/);
      for (const outcome of [kernel, link]) assertMatch(outcome!, /^pass/);
      assertMatch((await outcomes([exists(at("state/a/token"))]))[0]!, /^pass/);
    });

    await t.step("-paths confines it further, also in a batch that is signed", async () => {
      assertEnds(await node.gcheck(["keygen", "-sign", `-out=${at("sign.key")}`]), 0);
      const names = [
        "open/in",
        "state/a/token",
        "open/out",
        "open-too/plain.json",
        "open/../open/in",
      ];
      for (const flags of [[narrow], [narrow, `-sign=${at("sign.key")}`]]) {
        const [inside, own, ...outside] = await outcomes(names.map(at).map(json), ...flags);
        assertMatch(inside!, /^fail: .*ordinary/);
        assertMatch(own!, OWN);
        for (const outcome of outside) {
          assertMatch(outcome, /^error: .*outside the paths of this token/);
        }
      }
      const token = ["token", "create", "x"];
      assertEnds(
        await node.gcheck([...token, "-role=view", "-paths=/srv"]),
        2,
        "needs -role check",
      );
      assertEnds(await node.gcheck([...token, "-role=check"]), 2, "needs -paths");
      assertEnds(await node.gcheck([...token, "-role=check", "-paths=/srv/*"]), 2, "bad path");
    });

    await t.step("the role operator silences and steers, and sends nothing", async () => {
      const input = JSON.stringify({ root: exists("/") });
      const add = ["schedule", "add", "s", "-every=1h", "-file=-"];
      assertEnds(await node.gcheck(add, { input }), 0);
      for (const step of ["pause", "resume", "run"]) {
        assertEnds(await node.gcheck([operator, "schedule", step, "s"]), 0);
      }
      const silence = ["silence", "add", "-nodes=a", "-for=1h", "-comment=work"];
      assertEnds(await node.gcheck([operator, ...silence]), 0);
      assertEnds(await node.gcheck([ci, ...silence]), 4, "needs the role operator");
      assertEnds(
        await node.gcheck([operator, "schedule", "remove", "s"]),
        4,
        "needs the role admin",
      );
      assertEnds(await node.gcheck([operator, "token", "revoke", "ci"]), 4, "needs the role admin");
      assertEnds(await node.gcheck([operator, "check", "-file=-"], { input }), 4, "the role check");
    });

    await t.step("the role metrics gets no status and no session", async () => {
      assertEnds(await node.gcheck([metrics, "list-members"]), 4, "needs the role view");
      const token = Deno.readTextFileSync(at("metrics")).trim();
      const statusOf = async (path: string, init: RequestInit = {}) => {
        const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
        const response = await fetch(`http://${http}${path}`, { ...init, headers });
        await response.body?.cancel();
        return response.status;
      };
      for (const path of ["status", "events"]) assertEquals(await statusOf(`/api/v1/${path}`), 403);
      for (const body of [{ token }, { token, wall: true }].map((each) => JSON.stringify(each))) {
        assertEquals(await statusOf("/api/v1/session", { method: "POST", body }), 403);
      }
    });

    await t.step("a token expires", async () => {
      await eventually(async () => assertEnds(await node.gcheck([brief, "list-members"]), 4));
      const { stdout } = await node.gcheck(["token", "list"]);
      assertMatch(stdout, /\nnarrow +check .* never +\S+open,\S+state\n/);
      assertStringIncludes(stdout, "brief is not accepted: it has expired");
    });
  }));
