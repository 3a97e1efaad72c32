import { assert, assertEquals, assertRejects } from "@std/assert";
import { GossipcheckError, UsageError } from "../base/errors.ts";
import { LineError } from "../base/flag_errors.ts";
import { loadVariables } from "../checks/language/variables/load.ts";
import { SourceText } from "../base/data_formats/source.ts";
import { parseClientArguments } from "./client_settings.ts";
import { fleetSchema, parseFleetFile } from "./fleet_file.ts";

const parse = (text: string) => parseFleetFile("ops/fleet.yaml", new SourceText(text), () => {});

Deno.test("the keys of a schedule are its flags, with lists and maps", async () => {
  const [web] = await parse(`schedules:
    010:
      file: [a.yaml, /b.yaml]
      every: 30s
      var: { hosts: "a,b", version: 3.10 }
      vars-inline: { tls: false }
      target: [role=web, "not (zone=a, rack=1)"]
      max-failures: 2
      batch-size: 1,50%`);
  const { files, everyMs, variables, inlineVariables, target, haltAfter, rollout } = web!.settings;
  assertEquals(
    [web!.name, files, everyMs, haltAfter],
    ["010", ["ops/a.yaml", "/b.yaml"], 30_000, 2],
  );
  assertEquals(
    [variables, inlineVariables],
    [{ hosts: "a,b", version: "3.10" }, [
      '{"tls": false}',
    ]],
  );
  assertEquals(target, { where: "role=web, not (zone=a, rack=1)" });
  assertEquals(rollout?.firstSizes, [{ type: "count", count: 1 }]);
  assertEquals(await parse("schedules: {}"), []);
});

Deno.test("alert-after is refused for a job, but not with job: false", async () => {
  const file = (job) => `schedules: { a: { file: a, every: 1m, job: ${job}, alert-after: 3 } }`;
  assertEquals((await parse(file(false)))[0].settings.alertAfter, 3);
  await assertRejects(() => parse(file(true)), LineError, "cannot be used with -job");
});

Deno.test("an error has its line as data, whichever part of the file it is about", async () => {
  for (
    const [text, line, problem] of [
      ["schedules: {}\nother: 1", 2, 'unknown key "other"'],
      ["schedules:\n  web: 1", 2, "schedule web: expected keys"],
      ["schedules:\n  web:\n    file: a", 2, "schedule web: expected file, and either"],
      ["schedules:\n  web:\n    evry: 1m", 3, 'unknown setting "evry"'],
      ["schedules:\n  web:\n    file: a\n    every:", 4, "every has no value"],
      ["schedules:\n  web:\n    file: a\n    every: soon", 4, "every: "],
      ["schedules:\n  web: [", 2, ""],
    ]
  ) {
    const error = await assertRejects(() => parse(text), LineError);
    assertEquals([error.line, error.message], [line, `ops/fleet.yaml:${line}: ${error.problem}`]);
    assert(error.problem.startsWith(problem), error.problem);
  }
});

/** Values that YAML, TOML or a careless reader would change, and a valid one for each kind of key. */
const TEXTS = [
  ...["3.10", "010", "0x10", "1e1", "1_0", "+2", "2", "true", "no", "2024-01-31", "1:30", "1.50m"],
  ...["50%", "1,50%", "role=1.10", "a,b", "yaml", "UTC", "0 3 * * *"],
];
const MAPS = {
  var: { "{ v: 3.10 }": "v=3.10", "{ v: 010 }": "v=010", "{ 1.10: no }": "1.10=no" },
  "vars-inline": Object.fromEntries(
    [
      "{ v: 3.10, w: [1.0, '1.0', 0x10, 1e3, ~], x: { y: 12345678901234567890 } }",
      "{ v: 'a: \\b' }",
    ]
      .map((text) => [text, text]),
  ),
};

Deno.test("every key takes its value as the flag of that name does", async () => {
  const { properties } = fleetSchema().properties.schedules.additionalProperties;
  const beside = {
    cron: { every: undefined },
    "time-zone": { every: undefined, cron: "0 3 * * *" },
    arbiters: { "max-repairing": "1" },
    "stage-delay": { "batch-size": "1" },
    healthy: { drain: "1s" },
    "healthy-timeout": { drain: "1s" },
  };
  for (const key of Object.keys(properties)) {
    const others = Object.entries({ file: "a.yaml", every: "1m", ...beside[key] })
      .filter(([name, text]) => text !== undefined && name !== key);
    const isOfDeploy = key === "canary-watch";
    const command = isOfDeploy ? ["deploy", "a.yaml"] : ["schedule", "add", "a"];
    let accepted = 0;
    const values = [...TEXTS.map((text) => [text, text]), ...Object.entries(MAPS[key] ?? {})];
    for (const [inFile, asFlag] of values) {
      const lines = [...others, [key, inFile]].map(([name, text]) => `    ${name}: ${text}\n`);
      const source = new SourceText(`schedules:\n  a:\n${lines.join("")}`);
      const flags = [...others.filter(([name]) => !isOfDeploy || name !== "file"), [key, asFlag]]
        .map(([name, text]) => `-${name}=${text}`);
      const [ofFile, ofFlags] = await Promise.all([
        async () => (await parseFleetFile("fleet.yaml", source, () => {}))[0].settings,
        () => parseClientArguments([...command, ...flags]),
      ].map(async (read) => {
        try {
          const settings = await read();
          const variables = await loadVariables({ ...settings, variableFiles: [] }, {});
          return { ...settings, inlineVariables: variables };
        } catch (error) {
          assert(error instanceof GossipcheckError, error);
        }
      }));
      const what = `${key}: ${inFile}`;
      assertEquals(ofFile === undefined, ofFlags === undefined, what);
      if (ofFile === undefined) continue;
      accepted++;
      assertEquals({ ...ofFlags, ...ofFile }, { ...ofFile, ...ofFlags }, what);
    }
    assert(accepted > 0, `TEXTS has no valid value for ${key}`);
  }
});

Deno.test("a mistake neither widens a target nor prunes a schedule", async () => {
  const web = (keys: string) => `schedules:\n  web:\n    file: a.yaml\n    ${keys}`;
  const cases = {
    "": "ops/fleet.yaml",
    "schedules:": "or {} for none",
    "schedules: {}\nweb: { every: 1m }": ':2: unknown key "web"',
    [`${web("every: 1m")}\n  web: {}`]: ':5: "web" appears twice',
    [web("every: 1m\n    target:")]: ":5: target has no value",
    [web('every: 1m\n    target: ""')]: ":5: target",
    [web("every: 1m\n    nodes: []")]: ":5: nodes",
    [web("every: 1m\n    targets: a=b")]: "did you mean target?",
    [web("every: 1m\n    canary-watch: 9s\n    stage-delay: 9s")]:
      ":2: schedule web: -canary-watch cannot be combined",
    [web("every: 30")]: ":4: every",
    [web("target: a=b")]: ":2: schedule web: expected file, and either every or cron",
    "schedules:\n  web: { file: a.yaml, every: 1m, target: role=web, zone=a }": '"zone=a"',
  };
  for (const [text, message] of Object.entries(cases)) {
    await assertRejects(() => parse(text), UsageError, message);
  }
});
