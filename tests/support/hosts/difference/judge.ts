/**
 * The judge of differences: what a role changes on a host must be in its dry run and in its report, and
 * must break no "never" of the manual. It knows the host by pictures, and gossipcheck by its JSON.
 * @module
 */
import { assertEquals, assertGreater } from "@std/assert";
import { commandOf } from "../../programs.ts";
import type { Container, ContainerOptions } from "../container.ts";
import { HARDEN_LOGIN_DEFS } from "../login_defs.ts";
import { containerTest } from "../container_checks.ts";
import { type Role, startDaemon } from "../roles.ts";
import { comparePictures, type Difference, takePicture } from "./picture.ts";
import { makeStory } from "./story.ts";
import { replaceCode, SET_UP_SERVICES, setUpPackages, SPARED, type Tool } from "./world.ts";

/** What a run says of one check. */
interface Statement {
  readonly check: string;
  /** Whether it would be repaired, or was. */
  readonly works: boolean;
  /** Of its refusal, or else of its outcome. It only explains a finding. */
  readonly reason: string | undefined;
  /** What it would do, or has done. */
  readonly text: string;
}

async function runRole(host: Container, role: Role, flags: string[]): Promise<Statement[]> {
  const checks = Object.entries(role)
    .map(([name, fields]) => [name, { repair: true, timeout: "2m", ...fields }]);
  const args = ["-file", "-", "-format", "json", "-output", "jsonl", ...flags, "check"];
  const { stdout, stderr } = await host.run(
    commandOf("gcheck", args),
    JSON.stringify(Object.fromEntries(checks)),
  );
  const results = stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line))
    .filter(({ check }) => check);
  assertEquals(results.length, checks.length, stderr + stdout);
  return results.map(({ check, status, reason, action }) => ({
    check,
    reason: action?.reason ?? reason,
    // After a restart, a warning names the services that need a reboot.
    works: action?.end === "would_run" || ["pass", "repaired", "warning"].includes(status),
    text: action?.end === "refused" ? "" : `${action?.words ?? ""}\n${action?.output ?? ""}`,
  }));
}

/** A package that is removed may leave its configuration. */
const findVersion = (state: string | undefined) => state?.includes(" ") ? undefined : state;

/** Whether some statements name a difference, or the one that brings it with it. */
function isTold(difference: Difference, statements: Statement[], all: Difference[]): boolean {
  const { kind, name, after } = difference;
  const text = statements.map(({ text }) => text).join("\n");
  const has = (words: string) => new RegExp(`(?<![\\w-])${words}(?![\\w-])`).test(text);
  const hasChanged = (kinds: string[], name?: string) =>
    all.some((each) => kinds.includes(each.kind) && (name === undefined || each.name === name));
  if (kind === "package") {
    const version = findVersion(after);
    return has(version ? `${name} (?:from )?(?:\\S+ (?:->|to) )?${version}` : name);
  }
  if (kind !== "file") return has(name);
  if (/^\/etc\/(?:passwd|group|g?shadow|sub[ug]id|\.pwd\.lock)-?$/.test(name)) {
    return hasChanged(["user", "group"]);
  }
  const [, unit] = /\.wants\/(.*)\.service$/.exec(name) ?? [];
  if (unit !== undefined) return has(`(?:en|dis)abled? ${unit}`);
  return has(name) || hasChanged(["package"], /^\/etc\/(.*)\.conf$/.exec(name)?.[1] ?? "");
}

/** The "never" of the manual that a difference breaks. */
function findBrokenPromise({ kind, name, before, after }: Difference, role: Role): string | false {
  const checks = Object.values(role);
  const isNamed = (type: string, more: (check) => boolean) =>
    checks.some((check) =>
      check.type === type && [check.name].flat().includes(name) && more(check)
    );
  if (kind === "package" && findVersion(before) !== undefined) {
    if (findVersion(after) !== undefined) return after! < before! && "it was downgraded";
    return !isNamed("package", ({ absent }) => absent) && "no check wants it absent";
  }
  if (kind === "package" && before !== undefined && after === undefined) {
    return !isNamed("package", ({ purge }) => purge) && "no check wants it purged";
  }
  if (kind === "unit" && before !== undefined && after !== undefined) {
    const isSpared = name === SPARED || checks.some(({ except }) => except === name);
    return isSpared && "it is spared, and was restarted";
  }
  return kind === "user" && after === undefined && !isNamed("user", ({ absent }) => absent) &&
    "no check wants it absent";
}

/** Runs a role, first as a dry run. Resolves with the findings, and the number of differences. */
async function judgeRole(host: Container, role: Role): Promise<[string[], number]> {
  const first = await takePicture(host);
  const planned = await runRole(host, role, ["-dry-run"]);
  const second = await takePicture(host);
  const reported = await runRole(host, role, []);
  const all = comparePictures(second, await takePicture(host));
  const show = ({ kind, name, before, after }: Difference) =>
    `${kind} ${name} (${before ?? "none"} -> ${after ?? "none"})`;
  const promised = planned.flatMap(({ text }) => [...text.matchAll(/^(\S+) \S+ (?:->|\(new\))/gm)]);
  const findings = [
    ...comparePictures(first, second).map((each) => `the dry run has changed ${show(each)}`),
    ...all.flatMap((each) =>
      [
        !isTold(each, planned, all) && "it is not in the dry run",
        !isTold(each, reported, all) && "it is not in the report",
        findBrokenPromise(each, role),
      ].filter(Boolean).map((why) => `${show(each)}: ${why}`)
    ),
    ...promised.filter(([, name]) => !all.some((each) => each.name === name))
      .map(([, name]) => `the dry run changes the package ${name}, and the real run does not`),
    ...planned.filter(({ check, works }) =>
      works !== reported.find((each) => each.check === check)!.works
    )
      .map(({ check, works }) => `${check} ${works ? "works only" : "fails only"} in the dry run`),
  ];
  if (findings.length > 0) findings.push(JSON.stringify({ role, planned, reported }));
  return [findings, all.length];
}

/** Options of `testDifferences`. Without `boot`, the roles have only packages. */
export interface DifferenceOptions extends ContainerOptions {
  /** `GOSSIPCHECK_DIFFERENCE_SEEDS=3,4` takes their place. */
  readonly seeds: readonly number[];
  /** The number of roles of a seed. */
  readonly length: number;
}

/** Defines a test for each seed. An odd one has a hardened login.defs. */
export function testDifferences(
  tool: Tool,
  name: string,
  { seeds, length, ...options }: DifferenceOptions,
): void {
  const hasServices = options.boot === true;
  for (
    const seed of Deno.env.get("GOSSIPCHECK_DIFFERENCE_SEEDS")?.split(",").map(Number) ?? seeds
  ) {
    containerTest(`roles change only what they tell: ${name}, seed ${seed}`, async (host) => {
      await Promise.all([startDaemon(host), host.sh(setUpPackages(tool))]);
      if (hasServices) await host.sh(SET_UP_SERVICES);
      if (seed % 2 === 1) await host.sh(HARDEN_LOGIN_DEFS);
      const findings: string[] = [];
      let count = 0;
      for (const { replaced, role } of makeStory(seed, { length, hasServices })) {
        await host.sh(replaceCode(replaced));
        const [found, differences] = await judgeRole(host, role);
        findings.push(...found);
        count += differences;
      }
      assertEquals(findings, []);
      assertGreater(count, length, "the roles have hardly changed the host");
    }, options);
  }
}
