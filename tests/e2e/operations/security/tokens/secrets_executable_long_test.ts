/** A secret with awkward characters goes through every field, and markers stand in files; all are then searched for everywhere. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { CHECK_TYPES } from "../../../../../lib/checks/registry.ts";
import { SeededRandom } from "../../../../sim/simulator/time.ts";
import { TestCluster } from "../../../../support/cluster.ts";
import { bearer, httpUrlOf } from "../../../../support/http_client.ts";
import { eventually, runCommand } from "../../../../support/process.ts";
import { commandOf } from "../../../../support/programs.ts";
import { assertFilesHidden, PLACES } from "./file_markers.ts";

const SEED = Number(Deno.env.get("SECRET_SEED") ?? 1);
const AWKWARD = [...":'\"\\$` %&+/?#<>|;(é€"];
const PW = "{{secrets.pw}}";
/** No check may reach another host. */
const LOOPBACK = { host: "127.0.0.1", server: "127.0.0.1", port: 9, within: "1s" };

/** A secret, and the words in it: no encoding changes them but base64. */
function madeUp(random: SeededRandom, between: readonly string[]) {
  const pick = (from: readonly string[]) => from[random.below(from.length)]!;
  const word = () => Array.from({ length: 8 }, () => pick([..."ghjkmnpqrstvwxzGHJKMNPQ"])).join("");
  const order = between.map((each) => ({ each, at: random.below(1_000) }))
    .sort((a, b) => a.at - b.at);
  const words = Array.from({ length: between.length + 1 }, word);
  return { words, value: words.map((each, at) => each + (order[at]?.each ?? "")).join("") };
}

/** For each field of each type a check with the secret as its value, and one with it in a path. */
function everyField(url: string): Record<string, unknown> {
  const checks = CHECK_TYPES.flatMap(({ name: type, fields, example }) => {
    const local = Object.entries({ ...LOOPBACK, url }).filter(([field]) => field in fields);
    const base = { type, ...example, ...Object.fromEntries(local) };
    if (type === "command") Object.assign(base, { command: "false" });
    // The client reads a source or a template, and in a script the secret would be code.
    const names = Object.keys(fields).filter((name) =>
      !/^(source|template|script|warn|repair|validate|create|replace_(link|file))$/.test(name) &&
      // The client refuses these without a repair, or without the name of a check.
      !/^(system|create_home|end_processes|recommends|(reload|restart)_after)$/.test(name) &&
      !/^(allow_downgrade|start_services)$/.test(name) &&
      !(type === "json" && /^(mode|owner|group)$/.test(name)) &&
      !(type === "package" && name === "content") &&
      !(type === "directory_equals" && /^(content|exclude|(file|directory)_mode)$/.test(name))
    );
    return names.flatMap((field) =>
      (fields[field]!.kind.name.startsWith("path") ? [PW, `/none/${PW}`] : [PW])
        .map((value, index) => [`${type} ${field} ${index}`, { ...base, [field]: value }])
    );
  });
  return Object.fromEntries(checks);
}

function* filesIn(folder: string): Generator<string> {
  for (const { name, isDirectory, isFile } of Deno.readDirSync(folder)) {
    if (isDirectory) yield* filesIn(join(folder, name));
    else if (isFile) yield join(folder, name);
  }
}

Deno.test(`a secret stays on its node (SECRET_SEED=${SEED})`, async (t) => {
  const random = new SeededRandom(SEED);
  const [pw, lines, plain] = [AWKWARD, ["\n", "'", "\n"], ["-"]].map((each) =>
    madeUp(random, each)
  );
  const seen = new Map<string, string>();
  const requests: string[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const [{ pathname, searchParams }, body] = [new URL(request.url), await request.text()];
      if (pathname === "/hook") {
        seen.set(`notification ${seen.size}`, body);
        return new Response();
      }
      const authorization = request.headers.get("authorization") ?? "";
      requests.push(searchParams.get("q") ?? "");
      const html = body.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll("'", "&#39;");
      return new Response(authorization + html + new URLSearchParams(searchParams));
    },
  );
  const host = `127.0.0.1:${server.addr.port}`;
  await using cluster = new TestCluster();
  const put = (name: string, text: string) => {
    Deno.mkdirSync(join(cluster.path(name), ".."), { recursive: true });
    Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
    return cluster.path(name);
  };
  const file = put("secrets/pw", `${pw!.value}\n`);
  put("secrets/url", `http://me:${plain!.value}@${host}/${plain!.words[0]}?q=1`);
  put("credentials/lines", lines!.value);
  const markers = Object.fromEntries(PLACES.map((place) => [place, madeUp(random, ["-"]).value]));
  const notify = [{ token: markers.configuration, name: "ops", webhook: `http://${host}/hook` }];
  const config = put("config.json", JSON.stringify({ notify, "notify-wait": "1s" }));
  const flags = [`-config=${config}`, "-log-level=debug"];
  const origin = await cluster.add("a", {
    flags: [...flags, `-secrets-dir=${cluster.path("none")}`, "-http=127.0.0.1:0"],
  });
  const environment = { CREDENTIALS_DIRECTORY: cluster.path("credentials") };
  await cluster.add("b", {
    flags: [...flags, `-secrets-dir=${cluster.path("secrets")}`],
    wrap: (line) => ({ ...line, environment: { ...line.environment, ...environment } }),
  });
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { stdout, stderr } = await origin.gcheck(args);
    seen.set(`${seen.size}: gcheck ${args.join(" ")}`, stdout + stderr);
    return stdout || stderr;
  };

  const command = (command: unknown, more = {}) => ({ type: "command", command, ...more });
  const http = (url: string, more = {}) => ({ type: "http", url, body: "other", ...more });
  const print = `printf %s ${PW}`;
  const fill = (count: number) => `head -c ${count} /dev/zero | tr '\\0' .`;
  const fails = (action: string, more = {}) => command("false", { action, recheck: "0s", ...more });
  const written = cluster.path("written");
  const uses = {
    same: command(`test ${PW} = "$(cat ${file})" && test "${PW}" = "$A"`, {
      environment: { A: PW },
    }),
    compared: command(["printf", "%s", PW], { stdout: PW }),
    conditional: command("true", { only_if: command(`test ${PW} = "$(cat ${file})"`) }),
    quoted: command(`set -x; false '${PW}' "${PW}" ${PW}`, { output: true }),
    long: command(`: ${".".repeat(50)} ${PW}; ${fill(170)}; ${print}`, { stdout: "" }),
    split: command(`head -c 12 ${file}; sleep 0.1; tail -c +13 ${file}`, { output: true }),
    truncated: command(`${fill(32_750)}; ${print}; ${fill(99_000)}; ${print}; ${fill(32_750)}`, {
      output: true,
    }),
    binary: command(`printf '\\0\\377'; ${print}`, { output: true }),
    killed: command(`${print} | head -c 30; sleep 60`, { output: true, timeout: "2s" }),
    encoded: command(`${print} | base64 -w0; ${print} | tr a-z A-Z`, { output: true }),
    lines: command("printf %s {{secrets.lines}} | tail -n +2 >&2; false", { output: true }),
    plugin: command(`${print}; exit 2`, { plugin: true }),
    script: command("a", { script: `cat <<'END'\n${PW}\nEND\ncat; exit 1`, stdin: PW }),
    hidden: command(`echo visible; ${print}; false`, { secret: true, output: true }),
    unnamed: { type: "file_exists", path: file, content: "other" },
    query: http(`http://${host}/a/${PW}?q=${PW}`),
    user: http(`http://me:${PW}@${host}/`),
    password: http(`http://${host}/`, { username: "me", password: PW }),
    body: http(`http://${host}/`, { method: "POST", request_body: PW }),
    url: http("{{secrets.url}}"),
    file: { type: "file_equals", path: written, content: `a=${PW}`, mode: "0600", repair: true },
    action: fails(`${fill(65_520)}; ${print}`),
    detached: fails(`${print}; ${print} >${cluster.path("detached")}`, { detach: true }),
    missing: command("echo {{secrets.none}}"),
    optional: command('test {{secrets.none | default "x"}} = x'),
  };
  const usesFile = cluster.writeChecks("uses.json", uses);
  put("site/index.html", "");
  const allFile = cluster.writeChecks("all.json", everyField(`http://${host}/`));

  await t.step("checks get the value, and results have the placeholder", async () => {
    await gcheck("check", "-nodes=b", `-file=${usesFile}`, "-dry-run", "-v");
    const answer = await gcheck("check", "-nodes=b", `-file=${usesFile}`, "-output=json");
    const { batch, nodes: [{ results }] } = JSON.parse(answer);
    await gcheck("results", batch, "-v");
    const of = (name: string) => results.find(({ check }: { check: string }) => check === name);
    for (const name of ["same", "compared", "conditional", "optional"]) {
      assertEquals([name, of(name).status, of(name).reason], [name, "pass", undefined]);
    }
    assertEquals(Deno.readTextFileSync(written), `a=${pw!.value}`);
    assertEquals(Deno.readTextFileSync(cluster.path("detached")), pw!.value);
    assert(requests.includes(pw!.value));
    assertEquals(of("plugin").reason, PW);
    assertEquals(of("hidden").reason, "the command: status is 1, expected 0");
    assertStringIncludes(of("query").reason, `/a/${PW}?q=${PW}: body is "q=${PW}…`);
    assertMatch(
      of("missing").reason,
      /and no file none in \/.*\/secrets; give it one by "gcheck secret set/,
    );
    assertStringIncludes(await gcheck("run", "-nodes=b", "-follow", `cat ${file}`), PW);
  });

  await t.step("every field of every type", async () => {
    const answer = await gcheck("check", "-nodes=b", `-file=${allFile}`, "-output=json");
    assertStringIncludes(answer, `field port is not valid with ${PW}`);
    assert(!answer.includes("internal error"), answer);
  });

  await t.step("local-check", async () => {
    const secrets = `-secrets-dir=${cluster.path("secrets")}`;
    const args = ["local-check", `-file=${usesFile}`, secrets, "-v"];
    const { stdout, stderr } = await runCommand({ ...commandOf("gcheck", args), environment });
    seen.set("local-check", stdout + stderr);
    assertMatch(stdout, /same +pass/);
  });

  await t.step("a schedule, its alerts and its history", async () => {
    const timing = ["-every=1h", "-alert-after=1", "-nodes=b"];
    const added = await gcheck("schedule", "add", "uses", `-file=${usesFile}`, ...timing);
    assertStringIncludes(added, "added");
    await gcheck("schedule", "run", "uses");
    await eventually(async () => {
      const notified = [...seen].filter(([place]) => place.startsWith("notification")).join();
      assertStringIncludes(notified, PW);
      assertStringIncludes(await gcheck("history", "-v"), "detached");
    });
    for (const output of ["-v", "-output=json"]) {
      for (const args of [["status"], ["status", "-nodes=b"], ["history"]]) {
        await gcheck(...args, output);
      }
    }
    const { nodes } = JSON.parse(await gcheck("status", "-nodes=b", "-output=json"));
    assertStringIncludes(nodes[0].results.find(({ check }) => check === "long").output, PW);
  });

  await t.step("a password in a check is warned of, and shown to an admin only", async () => {
    const literal = {
      login: http(`http://${host}/?key=in-query`, { username: "me", password: "in-field" }),
      dump: command("echo $PGPASSWORD; false --token=in-command", {
        environment: { PGPASSWORD: "in-environment" },
      }),
    };
    const path = cluster.writeChecks("literal.json", literal);
    const add = ["schedule", "add", "db", `-file=${path}`, "-every=1h"];
    const difference = await gcheck(...add, "-dry-run");
    const added = await origin.gcheck(add);
    assertMatch(added.stderr, /"login", field "password": warning: .*\{\{secrets\.NAME\}\}/);
    await gcheck("run", "true --password=in-command");
    await gcheck("token", "create", "viewer", "-role=view", `-out=${cluster.path("token")}`);
    await gcheck("schedule", "run", "db");
    await eventually(async () => assertStringIncludes(await gcheck("status", "db"), "--token="));
    const token = `-token-file=${cluster.path("token")}`;
    const headers = bearer(Deno.readTextFileSync(cluster.path("token")).trim());
    const get = async (path: string) =>
      await (await fetch(`${httpUrlOf(origin)}api/v1/${path}`, { headers })).text();
    for (
      const text of [
        difference,
        await gcheck(token, "schedule", "show", "db"),
        await gcheck(token, "status", "db", "-v"),
        await get("schedules/db"),
        await get("status?schedule=db&check=dump"),
        await gcheck(token, "history", "db", "-output=json"),
        await get("batches"),
      ]
    ) {
      assertStringIncludes(text, "(hidden)");
      assertEquals(text.match(/in-(query|field|command|environment)/g), null, text);
    }
    assertStringIncludes(await gcheck("schedule", "show", "db"), "in-field");
    assertStringIncludes(await gcheck(token, ...add, "-dry-run", "-output=json"), '"unchanged"');
    const exported = await gcheck(token, "schedule", "export", cluster.path("export"));
    assertStringIncludes(exported, "export it with an admin token");
  });

  await t.step("no command, route or notification shows a file to another role", async () => {
    const notifications = () =>
      [...seen].filter(([place]) => place.startsWith("notification")).map(([, text]) => text);
    await assertFilesHidden({ cluster, markers, config, notifications });
  });

  for (const node of cluster.nodes) {
    await node.kill();
    seen.set(`the log of ${node.name}`, node.lines.all.join("\n"));
  }
  for (const path of filesIn(cluster.path("state"))) {
    seen.set(path, new TextDecoder("latin1").decode(Deno.readFileSync(path)));
  }
  assert([...seen].some(([path, text]) => path.includes("audit") && text.includes(print)));
  const inBase64 = (value: string) =>
    ["", "x", "xx"].map((pad) => new TextEncoder().encode(pad + value).toBase64().slice(4, 16));
  const parts = [pw!, lines!, plain!].flatMap(({ words, value }) => [...words, ...inBase64(value)]);
  const sought = new RegExp(parts.map((part) => part.replaceAll("+", "\\+")).join("|"), "gi");
  const leaks = [...seen].flatMap(([place, text]) =>
    text.matchAll(sought).take(3).toArray().map(({ index }) =>
      `${place}: ${text.slice(Math.max(0, index - 100), index + 60)}`
    )
  );
  assertEquals(leaks, []);
});
