/**
 * Runs the commands of the user documents on hosts of their own, and compares the output with the
 * one that the document shows: that of a terminal in the guide and on a page with the comment
 * `output of a terminal`, and that of a pipe elsewhere. A page whose setup has `connect-laptop` is typed on a
 * laptop, against a cluster that is set up as in the README's quick start.
 * `deno test -A tests/e2e/install/documents_full_test.ts -- --update`
 * writes the real output into the documents: read the difference. Paths after `--`, such as
 * `docs/guide/schedules.md`, select pages.
 */
import { assertEquals, assertGreater } from "@std/assert";
import { fromFileUrl } from "@std/path";
import { pagesIn } from "../../../scripts/docs/pages.ts";
import {
  type DocumentCommand,
  type DocumentStep,
  isOutput,
  ShownIds,
  stepsOf,
  withOutput,
  withoutWaits,
} from "../../support/hosts/document.ts";
import { DocumentHosts, writeTools } from "../../support/hosts/document_hosts.ts";
import { missingForNetwork, TestNetwork } from "../../support/hosts/namespaces.ts";
import { eventually } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const ROOT = fromFileUrl(new URL("../../../", import.meta.url));
const UPDATE = Deno.args.includes("--update");
const SELECTED = Deno.args.filter((arg) => arg.endsWith(".md"));
const MAX_HOSTS = 6;
/** Begins a part of a page that does not depend on the commands before it. */
const NEW_HOSTS = "<!-- new hosts -->";
/** Marks a page whose commands `tests/repairs/compose/` runs. */
const NEEDS_DOCKER = "<!-- on a host with Docker -->";

const PAGES = pagesIn(ROOT)
  .flatMap((path) => {
    const page = Deno.readTextFileSync(ROOT + path);
    const parts = page.includes(NEEDS_DOCKER) ? [] : page.split(NEW_HOSTS);
    // The last part runs first, so that `--update` does not move the lines of the others.
    return parts.map((part, index) => {
      const linesBefore = parts.slice(0, index).join("").replace(/.+/g, "");
      return { path, steps: stepsOf(linesBefore + part) };
    }).reverse();
  })
  .filter(({ steps }) => steps.some(({ type }) => type === "command"));

const missing = await missingForNetwork();
const because = missing === undefined ? "" : ` (skipped, this test needs ${missing})`;

Deno.test({
  name: `the commands of the documents do what the documents show${because}`,
  ignore: missing !== undefined,
  fn: async (test) => {
    assertGreater(PAGES.length, 1);
    await using network = await TestNetwork.create(MAX_HOSTS);
    await inTemporaryFolder(async (tools) => {
      await writeTools(tools);
      for (const { path, steps } of PAGES) {
        if (SELECTED.length > 0 && !SELECTED.includes(path)) continue;
        await test.step(path, () => runPage(path, { steps, network, tools }));
      }
    });
  },
});

async function runPage(path: string, { steps, network, tools }: {
  readonly steps: readonly DocumentStep[];
  readonly network: TestNetwork;
  readonly tools: string;
}): Promise<void> {
  const isQuickStart = steps.some(({ command }) => command?.startsWith("connect-laptop "));
  /** The host of a prompt without a name. */
  const ownHost = isQuickStart ? "laptop" : "web-1";
  const named = steps.flatMap((step) => step.type === "command" ? [step.host ?? ownHost] : []);
  const names = [...new Set([ownHost, ...named])].sort();
  await using hosts = await DocumentHosts.start(names, { network, tools });
  if (isQuickStart) await hosts.prepareQuickStart();
  const showsTerminal = path.startsWith("docs/guide/") ||
    Deno.readTextFileSync(ROOT + path).includes("<!-- output of a terminal -->");
  const wrong: string[] = [];
  const ids = new ShownIds();
  const changes: { step: DocumentCommand; actual: readonly string[] }[] = [];
  for (const step of steps) {
    if (step.type === "file") await hosts.write(step.name, step.content);
    if (step.type !== "command") continue;
    const command = ids.toReal(step.command);
    const isTyped = showsTerminal && step.output !== undefined &&
      /\bgcheck /.test(command);
    const actual = isTyped
      ? withoutWaits(await hosts.type(command, { host: step.host ?? ownHost }))
      : await outputOf({ ...step, command, host: step.host ?? ownHost }, hosts);
    ids.learn(actual, step.output ?? []);
    if (isOutput(actual, step.output ?? [])) continue;
    changes.push({ step, actual: actual.map((line) => ids.toShown(line)) });
    const shown = step.output ?? ["(nothing)"];
    wrong.push(
      [`${path}:${step.line}: $ ${step.command}`, ...actual, "--- shown:", ...shown].join("\n"),
    );
  }
  if (!UPDATE) return assertEquals(wrong, []);
  const page = Deno.readTextFileSync(ROOT + path);
  Deno.writeTextFileSync(ROOT + path, changes.reduceRight(withOutput, page));
}

/** The output of a command; of a daemon those lines of its log that the page shows, once they are there. */
async function outputOf(step: DocumentCommand, hosts: DocumentHosts): Promise<readonly string[]> {
  const host = step.host!;
  const isDaemon = /^gossipcheckd(?!.*-check-config)/.test(step.command);
  if (!isDaemon) return await hosts.run(step.command, { host });
  const { stderr } = await hosts.startDaemon(step.command, { host });
  const shown = step.output ?? [];
  const log = () => stderr.all.filter((line) => shown.some((one) => isOutput([line], [one])));
  await eventually(() => assertEquals(log().length >= shown.length, true), {
    timeoutMs: 10_000,
    intervalMs: 50,
  })
    .catch(() => {});
  return log().length === shown.length ? log() : stderr.all;
}
