/** Goss files have the verdicts of the real Goss, of which one process looks at all resources. */
import { assertEquals, assertGreater } from "@std/assert";
import { join } from "@std/path";
import { listCheckFiles, readCheckFile } from "../../lib/base/deno/storage/check_file.ts";
import { CheckFileError } from "../../lib/base/errors.ts";
import { GOSS_TYPES } from "../../lib/checks/language/goss/translate.ts";
import type { TemplateData } from "../../lib/base/go_templates/template.ts";
import { missingForGo } from "../support/go_tools.ts";
import {
  type CorpusFile,
  gossCorpus,
  gossFolder,
  resourcesIn,
  yamlValue,
} from "./support/goss_corpus.ts";
import { type GossResource, randomResource, thingsHere } from "./support/goss_resources.ts";
import { judgeByGoss, judgeHere, loadGoss, type Verdict } from "./support/goss_verdicts.ts";
import { askGoss } from "./support/real_goss.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { SeededRandom } from "../sim/simulator/time.ts";

const missing = await missingForGo();
const needs = missing === undefined ? "" : ` (needs ${missing})`;

/** Types that look at other machines. */
const NETWORK = ["addr", "dns", "http"];

/** In a resource of which the real Goss crashes now and then: the JSON in it lacks a colon. */
const CRASHING = JSON.stringify('"moo" {').slice(1, -1);

/** Why a resource that passes in Goss cannot be checked. */
const REASONS = [
  'expected a name of at most 15 bytes such as "eth0"',
];

/** Verdicts of Goss that gossipcheck does not share. */
const OTHERWISE = [
  // The shell calls itself something else in its messages.
  "sh: 1: foobar: not found",
  // A text is compared with a list line by line, as the documents of Goss have it.
  "ContainElements matcher expects an array/slice/map",
];

function isOneOf(text: string, known: readonly string[]): boolean {
  return known.some((each) => text.includes(each));
}

/** Whether both say the same. What Goss could not decide is no success. */
function agree(ours: Verdict, goss: Verdict): boolean {
  if (ours.status === "refused") return goss.status !== "pass" || isOneOf(ours.reason, REASONS);
  return ours.status === goss.status || (goss.status === "error" && ours.status !== "pass");
}

async function assertAgreement(resources: readonly GossResource[]): Promise<void> {
  const [ours, goss] = [await judgeHere(resources), await judgeByGoss(resources)];
  const different = resources.flatMap((resource, index) => {
    const [one, other] = [ours[index]!, goss[index]!];
    const isKnown = isOneOf(JSON.stringify([resource, other]), OTHERWISE);
    return isKnown || agree(one, other) ? [] : [{ resource, ours: one, goss: other }];
  });
  assertEquals(different, []);
  assertGreater(ours.filter(({ status }) => status === "pass").length, resources.length / 5);
}

Deno.test({
  name: `1,000 random resources have the verdicts of the real Goss${needs}`,
  ignore: missing !== undefined,
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const random = new SeededRandom("goss resources");
      const things = await thingsHere(folder);
      const keys = Array.from({ length: 1_000 }, (_, index) => String(index));
      await assertAgreement(keys.map((key) => ({ key, ...randomResource(random, things) })));
    }),
});

/** A file, and what its templates see. */
interface LoadedWith extends CorpusFile {
  readonly data: TemplateData;
}

/** Variables for the templates of Goss's own files. */
async function corpusVariables(root: string): Promise<Readonly<Record<string, unknown>>> {
  const text = await Deno.readTextFile(join(root, "integration-tests/goss/vars.yaml"));
  const documented = {
    instance_count: 14,
    failures: 0,
    status: "SUCCESS",
    Ip: "::1",
    inline: "bar",
  };
  return { ...await yamlValue(text) as object, ...documented };
}

/** Asserts that each file loads that Goss loads. */
async function assertLoads(files: readonly LoadedWith[]): Promise<void> {
  const access = { read: readCheckFile, list: listCheckFiles };
  const requests = files.map(({ path: spec, data: { vars, env } }) => ({
    spec,
    env,
    vars: Object.entries(vars).map((entry) => entry.map((each) => JSON.stringify(each)).join(": "))
      .join("\n"),
  }));
  const answers = await askGoss(requests);
  for (const [index, { name, path, data }] of files.entries()) {
    const loaded = await loadGoss(path, { access, data });
    if (!("problems" in loaded) || answers[index]?.error !== undefined) continue;
    assertEquals(loaded.problems, [], name);
  }
}

Deno.test({
  name: `the files that Goss comes with load, and have the verdicts of the real Goss${needs}`,
  ignore: missing !== undefined,
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const root = await gossFolder();
      const vars = await corpusVariables(root);
      const resources = new Map<string, GossResource>();
      const files: LoadedWith[] = [];
      for (const file of await gossCorpus(root, folder)) {
        const OS = file.name.match(/goss\/(\w+)\/goss/)?.[1] ?? "centos7";
        const data = { vars, env: { OS } };
        const own = await resourcesOf(await Deno.readTextFile(file.path), data);
        const translated = own.filter(({ type }) => GOSS_TYPES.some(({ name }) => name === type));
        if (translated.length > 0 || own.length === 0) files.push({ ...file, data });
        for (const each of translated.filter(({ type }) => !NETWORK.includes(type))) {
          const text = JSON.stringify(each);
          if (!text.includes(CRASHING)) resources.set(text, withLongTimeout(each));
        }
      }
      assertGreater(files.length, 90);
      await assertLoads(files);
      await assertAgreement([...resources.values()]);
    }),
});

/** Some commands of the corpus have a timeout that a busy machine exceeds. */
function withLongTimeout(resource: GossResource): GossResource {
  if (resource.type !== "command") return resource;
  return { ...resource, attributes: { ...resource.attributes, timeout: 120_000 } };
}

/** The resources of a file; none if it has errors, which `assertLoads` looks at. */
async function resourcesOf(text: string, data: TemplateData): Promise<readonly GossResource[]> {
  try {
    return await resourcesIn(text, data);
  } catch (error) {
    if (error instanceof CheckFileError) return [];
    throw error;
  }
}
