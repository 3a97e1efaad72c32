/**
 * Plants a marker in each kind of file that the product handles, and then runs every command and
 * every route of the product's tables with each role.
 * @module
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { createHash } from "node:crypto";
import { ROLES } from "../../../../../lib/operations/security/tokens/caller.ts";
import { COMMANDS } from "../../../../../lib/cli/definitions/groups.ts";
import { ROUTES } from "../../../../../lib/daemon/http/api/routes.ts";
import type { TestCluster } from "../../../../support/cluster.ts";
import { declaredFields } from "../../../../support/declared_fields.ts";
import { bearer, httpUrlOf } from "../../../../support/http_client.ts";
import { eventually } from "../../../../support/process.ts";
import { isFullRun } from "../../../../support/seeds.ts";
import { newSigner } from "../../../../support/samples/signers.ts";
import { roleFlags } from "../../../../support/role_flags.ts";

/** Where markers stand. The caller has written that of `configuration`. */
export const PLACES = ["managed", "replaced", "copied", "stdin", "script", "configuration"];

/** Each command is a process, so only the full run tries them with the other roles too. */
const COMMAND_ROLES = isFullRun() ? ROLES : ["view", "check", "admin"];

/** A `validate` that refuses a file, and quotes it otherwise than it is written. */
const QUOTING = `sed 's/^/1:/' "$GOSSIPCHECK_FILE"; false`;

/** The commands that ask no daemon, or set up their own host: no role applies to them. */
const WITHOUT_ROLE = [
  ...["add", "validate", "local-check", "convert", "keygen", "completion", "help", "version"],
  ...["init", "join-token", "join", "leave", "connect"],
];

/** The arguments of all other commands and steps. `ID` stands for each batch, `@` for a folder. */
const ARGUMENTS = {
  "check": "-file=@/files.json -dry-run",
  "run": "true",
  "copy": "-dry-run @/copied @/replaced",
  "fetch": "@/copied @/fetched-ROLE",
  "reboot": "-dry-run -nodes=nobody",
  "patch": "-dry-run -nodes=nobody",
  "results": ["", "ID"],
  "cancel": "ID",
  "pause": "ID",
  "resume": "ID",
  "schedule add": "files -file=@/other.json -every=1h -dry-run",
  "schedule list": "",
  "schedule show": "files",
  "render": "-nodes=a files/filled",
  "schedule pause": "files",
  "schedule resume": "files",
  "schedule run": "files",
  "schedule remove": "none",
  "schedule rollback": "files -dry-run",
  "schedule export": "@/export-ROLE",
  "plan": "@/fleet.json",
  // An admin must not replace the schedule that the other roles read meanwhile.
  "deploy": "@/other.json -name=other -nodes=nobody",
  "deployments": "",
  "rollback": "files -dry-run",
  "apply": "@/fleet.json -dry-run",
  "status": ["", "-nodes=a"],
  "history": "",
  "silence add": "-schedule=db -for=1m",
  "silence list": "",
  "silence remove": "none",
  "maintenance start": "-nodes=b -for=1m",
  "maintenance end": "-nodes=b",
  "ack": "files",
  "accept": "files/broken -for=1m -comment=known",
  "notify set": "@/none",
  "notify list": "",
  "notify remove": "none",
  "notify test": "",
  "ui": "",
  "list-members": "",
  "facts": "",
  "tags set": "x=1 -nodes=b",
  "tags unset": "x -nodes=b",
  "forget": "nobody",
  "secret set": "made -file=@/copied -nodes=a -dry-run",
  "secret send": ["@/none", "-dry-run"],
  "secret list": "",
  "secret rollback": "none",
  "secret remove": "none",
  "token create": "made -role=view",
  "token list": "",
  "token revoke": "made",
  "keys install": "-key-file=@/key",
  "keys use": "-key-file=@/key",
  "keys remove": "-key-file=@/key",
  "keys list": "",
  "keys sign": "-sign=@/signer.key",
  "keys trust": "@/signer.key.pub -sign=@/signer.key -dry-run",
};

/** A line for each command and step; a new one fails here until it has its arguments. */
function commandLines(batches: readonly string[]): string[] {
  return Object.entries(COMMANDS).filter(([name]) => !WITHOUT_ROLE.includes(name))
    .flatMap(([name, { steps }]) => steps ? Object.keys(steps).map((s) => `${name} ${s}`) : name)
    .flatMap((name) => {
      assert(
        name in ARGUMENTS,
        `add "${name}" to ARGUMENTS in tests/e2e/operations/security/tokens/file_markers.ts`,
      );
      const ids = name === "results" ? batches : batches.slice(0, 1);
      return [ARGUMENTS[name]].flat().flatMap((rest) =>
        (rest === "ID" ? ids : [rest]).map((each) => `${name} ${each}`.trim())
      );
    });
}

/** The method and the path of each route, once for each thing that it can name. */
function requests(batches: readonly string[]): [string, string][] {
  const keys = {
    members: ["a"],
    schedules: ["files"],
    batches,
    silences: ["none"],
    deployments: ["none"],
  };
  const routes = ROUTES.flatMap(({ method, path }) =>
    (path.includes("{") ? keys[path.split("/")[1]] : [""])
      .map((key) => [method, `api/v1${path.replace(/\{\w+\}/, key)}`])
  );
  const others = [
    "api/v1/status?schedule=files&check=quoted",
    "api/v1/history?timeline=true",
    "api/v1/graphs?schedule=files&check=quoted",
  ];
  return [...routes, ...[...others, "metrics", "sd", "healthz/files"].map((path) => ["GET", path])];
}

/** The names of the fields of a document that have a text somewhere in their value. */
function fieldsWith(text: string, value: unknown, path: string[] = []): string[][] {
  if (typeof value === "string") return value.includes(text) ? [path] : [];
  return Object.entries(value ?? {}).flatMap(([key, each]) =>
    fieldsWith(text, each, [...path, key])
  );
}

/** Asserts that only `admin` gets a marker, and only in the fields that are declared as its own. */
export async function assertFilesHidden(
  { cluster, markers, config, notifications }: {
    readonly cluster: TestCluster;
    readonly markers: Readonly<Record<string, string>>;
    readonly config: string;
    readonly notifications: () => string[];
  },
): Promise<void> {
  const { origin, directory } = cluster;
  const gcheck = (line: string, input?: string) =>
    origin.gcheck(line.replaceAll("@/", `${directory}/`).split(" "), { input });
  const contents = {
    managed: markers.managed,
    replaced: markers.replaced,
    edited: markers.replaced,
    copied: markers.copied,
    script: `: ${markers.script}\nexit 1\n`,
    config: `${Deno.readTextFileSync(config)}\n`,
    key: `${"A".repeat(43)}=\n`,
  };
  for (const [name, text] of Object.entries(contents)) {
    Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
  }
  const job = { type: "command", command: "job", script: contents.script, stdin: markers.stdin };
  const written = { type: "file_equals", path: cluster.path("live"), mode: "0600", repair: true };
  const files = {
    job,
    written: { ...written, source: "managed", action: "false", recheck: "0s" },
    refused: { ...written, path: cluster.path("new"), source: "managed", validate: QUOTING },
    edited: {
      type: "file_lines",
      path: cluster.path("edited"),
      lines: { absent: "." },
      repair: true,
      validate: QUOTING,
    },
    quoted: { type: "file_exists", path: config, content: "other" },
    unread: { type: "file_exists", path: cluster.path("replaced"), content: { gjson: { a: 1 } } },
    broken: { type: "toml", path: config, values: { a: 1 }, secret: true },
  };
  newSigner("signer", { folder: cluster.directory });
  cluster.writeChecks("files.json", files);
  cluster.writeChecks("other.json", { ...files, job: { ...job, script: ":", stdin: "" } });
  const schedule = { file: "other.json", every: "1h" };
  cluster.writeChecks("fleet.json", { schedules: { files: schedule } });

  await gcheck("schedule add files -file=@/files.json -every=1h -alert-after=1 -nodes=a");
  await gcheck("schedule run files");
  const batches = await Promise.all([
    "copy -dry-run @/copied @/replaced",
    `copy -dry-run @/config ${config}`,
    "copy @/copied @/target",
    `copy -validate=${QUOTING.replaceAll(" ", "\t")} @/copied @/refused`,
    "run -script=@/script",
    "run -stdin wc",
    "check -file=@/files.json -dry-run",
  ].map(async (line) => {
    const { stdout } = await gcheck(`-output=json -nodes=a ${line}`, markers.stdin);
    return JSON.parse(stdout).batch;
  }));
  await eventually(() => {
    for (const check of Object.keys(files)) assertStringIncludes(notifications().join(), check);
  });

  const answersTo = async (role: string) => {
    await gcheck(`token create ${role} ${roleFlags(role)} -out=@/${role}.token`);
    const headers = bearer(Deno.readTextFileSync(cluster.path(`${role}.token`)).trim());
    const answers = new Map<string, string>();
    for (const [method, path] of requests(batches)) {
      const answer = await fetch(httpUrlOf(origin) + path, {
        method,
        headers: { ...headers, "content-type": "application/json" },
        body: method === "POST" ? "{}" : undefined,
      });
      answers.set(`${role}: ${method} ${path}`, await answer.text());
    }
    if (!COMMAND_ROLES.includes(role)) return [...answers];
    for (const line of commandLines(batches)) {
      const flags = `-token-file=@/${role}.token -output=json`;
      const { stdout, stderr } = await gcheck(`${flags} ${line.replace("ROLE", role)}`);
      answers.set(`${role}: gcheck ${line}`, stdout).set(`${role}: errors of ${line}`, stderr);
    }
    return [...answers];
  };
  const byRole = await Promise.all(ROLES.map(answersTo));
  const [ofAdmin] = byRole.splice(ROLES.indexOf("admin"), 1);

  const digests = [...Object.values(contents), markers.stdin]
    .map((text) => createHash("sha256").update(text).digest("hex").slice(0, 16));
  const inBase64 = (text: string) => btoa(text).slice(0, 16);
  const sought = [...Object.values(markers).flatMap((each) => [each, inBase64(each)]), ...digests];
  const open = [...byRole.flat(), ...notifications().map((text) => ["a notification", text])];
  assertEquals(open.filter(([, text]) => sought.some((each) => text.includes(each))), []);
  const [, preview] = open.find(([place]) => place === `view: gcheck results ${batches[0]}`);
  assertStringIncludes(preview, "would change: content\\ndifference: (hidden)");

  const adminOnly = [...declaredFields()].filter(([title]) => title !== "AuditLog")
    .flatMap(([, fields]) =>
      [...fields].filter(([, who]) => who === "admin").map(([name]) => name)
    );
  const documents = ofAdmin.filter(([, text]) => text.startsWith("{"))
    .map(([, text]) => JSON.parse(text));
  for (const [place, marker] of Object.entries(markers)) {
    const paths = [marker, inBase64(marker)].flatMap((each) => fieldsWith(each, documents));
    assert(paths.length > 0, `an admin does not get the marker of ${place} either`);
    assertEquals(paths.filter((path) => !path.some((name) => adminOnly.includes(name))), []);
  }
}
