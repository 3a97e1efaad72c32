/**
 * The programs accept the examples of the manual: its files, the fields and names in its text and
 * tables, and its command lines. tests/e2e/install/documents_full_test.ts runs those that it can.
 */
import { assertEquals, assertGreater, assertRejects } from "@std/assert";
import { fromFileUrl } from "@std/path";
import { CheckFileError, UsageError } from "../../lib/base/errors.ts";
import { encodeUtf8 } from "../../lib/base/utf8.ts";
import { loadChecks } from "../../lib/checks/language/files/load.ts";
import { SourceText, valueOf } from "../../lib/base/data_formats/source.ts";
import { formatProblem } from "../../lib/checks/language/problems.ts";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { withCluster } from "../../lib/cli/access/clusters.ts";
import type { ClientSettings } from "../../lib/cli/client_flags.ts";
import { parseClientArguments } from "../../lib/cli/client_settings.ts";
import { parseFleetFile, parseFleetSecrets } from "../../lib/cli/fleet_file.ts";
import { parseDocument } from "../../lib/daemon/config/config_file.ts";
import { loadConfiguration } from "../../lib/daemon/config/configuration.ts";
import { DAEMON_SETTINGS } from "../../lib/daemon/config/settings_table.ts";
import { filesBelow, pagesIn } from "../../scripts/docs/pages.ts";
import {
  findClientCalls,
  findCommandLines,
  findFiles,
  findSpans,
} from "../support/manual_examples.ts";

const ROOT = fromFileUrl(new URL("../../", import.meta.url));
const read = (path: string) => Deno.readTextFileSync(ROOT + path);
const PAGES = [...pagesIn(ROOT), "SECURITY.md"].filter((path) => !path.startsWith("docs/design/"))
  .concat("docs/design/threat-model.md")
  .map((path) => ({ path, text: read(path) }));

/** Files by their paths. */
type Disk = Readonly<Record<string, string>>;

/** The roles to copy, which any page may include. */
const ROLES: Disk = Object.fromEntries(
  filesBelow(ROOT, "examples/roles").map((path) => [path.replace("examples/", ""), read(path)]),
);

const ANY_ROLE = "any: { type: file_exists, path: / }";

/** Values for the variables that pages leave to the reader. */
const VARIABLES = {
  packages: ["jq"],
  limit: "1M",
  owner: "app",
  user: "app",
  name: "shop",
  version: "1.0.0",
  tag: "1.0",
  url: "https://a",
  sha256: "0",
};

/** Spans that look like a field, and are none that the programs accept. */
const NO_FIELDS = [
  /^(append|state|group_by|exists|pull_policy|rate|restart): /, // of other tools
  /^(refused|unsupported|role): /, // messages and tags
  /^(command: ! |mode: 0644|free: 10%|secrets: \{\})/, // shown as mistakes, or as a whole file
];

function raise(message: string): never {
  throw new UsageError(message);
}

/** Loads a check file. A `source` or a role that the page does not show has a stand-in. */
async function loadCheckFile(name: string, disk: Disk): Promise<void> {
  await loadChecks({
    paths: [name],
    inlineVariables: [JSON.stringify(VARIABLES)],
    isOffline: true,
  }, {
    read: (path) =>
      Promise.resolve(encodeUtf8(disk[path] ?? (path.endsWith(".yaml") ? ANY_ROLE : ""))),
    list: () => Promise.resolve(undefined),
    readArtifact: (_, { isFolder }) =>
      Promise.resolve(isFolder ? { list: "0".repeat(64), size: 1 } : undefined),
  });
}

function machineWith(content: string) {
  return {
    variable: (name: string) => name === "HOME" ? "/root" : undefined,
    kindOf: (path: string) => path.endsWith("/a.yaml") ? "file" as const : undefined,
    list: () => [],
    read: () => content,
    mustBeSecret() {},
  };
}

async function loadSettings(content: string): Promise<void> {
  await loadConfiguration(["-config=/a.yaml"], machineWith(content));
}

async function loadFleet(content: string): Promise<void> {
  await parseFleetFile("fleet.yaml", new SourceText(content), raise);
  await parseFleetSecrets("fleet.yaml", new SourceText(content), raise);
}

/** Validates a file as what its keys show it to be. */
async function validateFile(name: string, disk: Disk): Promise<void> {
  const content = disk[name]!;
  const value = valueOf(await parseDocument(name, new SourceText(content))) as object;
  const keys = Object.keys(value);
  const hasChecks = Object.values(value).some((one) => one?.type) || keys.includes("include");
  if (hasChecks) return await loadCheckFile(name, disk);
  if (keys.includes("schedules")) return await loadFleet(content);
  if (keys.includes("server")) {
    const settings = parseClientArguments(["-cluster=a", "status"]) as ClientSettings;
    return void await withCluster(settings, machineWith(content), raise);
  }
  if (keys.some((key) => key in DAEMON_SETTINGS)) return await loadSettings(content);
  // Files of Prometheus and Compose, a notification, and variables have no fields to validate.
  if (keys.some((key) => /^(scrape_configs$|services$|alerts$|target )/.test(key))) return;
  for (const field of content.trimEnd().split(/\n(?=\S)/)) await validateField(field);
}

/** Validates `KEY: VALUE` as a field of a check, a setting, or a key of a receiver or a schedule. */
async function validateField(field: string): Promise<void> {
  const key = field.split(":")[0]!;
  const asCheck = ({ name: type, example }: typeof CHECK_TYPES[number]) => async () => {
    const others = Object.entries({ type, ...example }).filter(([name]) => name !== key)
      .map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
    const content = ["a:", ...others, field].join("\n  ");
    await loadCheckFile("a.yaml", { "a.yaml": content }).catch((error) => {
      // The example of the type may lack a field that this one needs, or have one that it excludes.
      const isOfValue = ({ field, message }: CheckFileError["problems"][number]) =>
        (field ?? key) === key && !/needs|without|excludes|given with|only with/.test(message);
      if (!(error instanceof CheckFileError) || error.problems.some(isOfValue)) throw error;
    });
  };
  const types = CHECK_TYPES.filter(({ fields }) => key in fields);
  const readings = [
    ...(types.length > 0 ? types : CHECK_TYPES.slice(0, 1)).map(asCheck),
    () => loadSettings(field),
    () => loadSettings(`notify:\n- name: a\n  webhook: http://a/\n  ${field}`),
    () => loadFleet(`schedules:\n  a:\n    file: a.yaml\n    every: 1m\n    ${field}`),
  ];
  const errors: unknown[] = [];
  for (const reading of readings) {
    try {
      return await reading();
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}

/** Asserts that `validate` accepts all examples that `find` finds, and that they are many. */
async function assertAccepted<T>(
  find: (page: string) => readonly T[],
  validate: (example: T, page: string) => unknown,
): Promise<void> {
  const examples = PAGES.flatMap((page) => find(page.text).map((example) => ({ page, example })));
  const seen = new Set<string>();
  const refused: string[] = [];
  for (const { page, example } of examples) {
    const shown = JSON.stringify(example);
    if (seen.has(shown)) continue;
    seen.add(shown);
    try {
      await validate(example, page.text);
    } catch (error) {
      const reasons = error instanceof CheckFileError ? error.problems.map(formatProblem) : error;
      refused.push(`${page.path}: ${shown.slice(0, 100)}: ${reasons}`);
    }
  }
  assertEquals(refused, []);
  assertGreater(seen.size, 5);
}

Deno.test("each file of the manual that no test runs is valid", async () => {
  await assertAccepted((page) => findFiles(page).filter(({ isRun }) => !isRun), (file, page) => {
    const shown = [...findFiles(page), file].map(({ name, content }) => [name, content]);
    return validateFile(file.name, { ...ROLES, ...Object.fromEntries(shown) });
  });
  for (const content of ["a: { type: disk, paht: / }", "notify: [{ nmae: a }]", "repiar: true"]) {
    await assertRejects(() => validateFile("a.yaml", { "a.yaml": content }));
  }
});

Deno.test("each field in the text and the tables of the manual is valid", async () => {
  const isField = (span: string) =>
    /^[a-z][a-z_-]*: [^…]+$/.test(span) && !NO_FIELDS.some((pattern) => pattern.test(span));
  await assertAccepted((page) => findSpans(page).filter(isField), validateField);
  await assertRejects(() => validateField("recursive: 5"));
});

Deno.test("each expression in braces that names a fact or the member is valid", async () => {
  const findExpressions = (page: string) =>
    findSpans(page).filter((span) => /^\{\{[^…]*\b(facts|node)\.[a-z][^…]*\}\}\w*$/.test(span));
  await assertAccepted(findExpressions, (span) =>
    loadCheckFile("a.yaml", {
      "a.yaml": "a: { type: file_equals, path: /a, template: a.conf }",
      "a.conf": span.startsWith("{{if ") ? `${span}{{end}}` : span,
    }));
});

Deno.test("gcheck accepts each command line of the manual", async () => {
  await assertAccepted(
    (page) => findCommandLines(page).flatMap(findClientCalls),
    parseClientArguments,
  );
});

Deno.test("gcheck knows each command and flag that the text of the manual gives it", async () => {
  const findCalls = (page: string) =>
    findSpans(page).filter((span) => /^(sudo )?gcheck [a-z-]/.test(span)).flatMap(findClientCalls);
  await assertAccepted(findCalls, (words) => {
    try {
      parseClientArguments(words);
    } catch (error) {
      // The text leaves out arguments, and has names such as FILE in their place.
      if (/unknown (flag|command|step)|does not apply/.test((error as Error).message)) throw error;
    }
  });
});
