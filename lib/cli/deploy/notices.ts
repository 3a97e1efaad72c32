/**
 * Names what has appeared with a change, and does not roll it back by itself.
 * @module
 */
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import { warn } from "../safety_checks.ts";
import type { CommandContext } from "../commands/context.ts";
import { listNames } from "./member_names.ts";

/** The most new warnings of one schedule that are named at once. */
const WARNINGS_MAX = 5;

type Findings = Readonly<Record<"unconfirmed" | "outside" | "warnings", readonly DeployFailure[]>>;

/** The notices of one deployment. Each check is named once. */
export class DeployNotices {
  readonly #context: CommandContext;
  readonly #named = new Set<string>();

  constructor(context: CommandContext) {
    this.#context = context;
  }

  /** Prints the new findings. Returns those about which an operator should be asked. */
  print(findings: Findings): DeployFailure[] {
    for (const same of this.#takeNew(findings, "unconfirmed")) {
      this.#warn(same, "has begun to fail", "; it may have another cause");
    }
    const outside = this.#takeNew(findings, "outside");
    for (const same of outside) {
      this.#warn(same, "has begun to fail", "; that schedule is not being deployed");
    }
    const warnings = this.#takeNew(findings, "warnings");
    for (const [schedule, all] of Map.groupBy(warnings, ([first]) => first!.schedule)) {
      for (const same of all.slice(0, WARNINGS_MAX)) this.#warn(same, "has a new warning");
      if (all.length <= WARNINGS_MAX) continue;
      warn(this.#context, `schedule ${schedule} has more new warnings: see "gcheck status"`);
    }
    return [...outside, ...warnings].flat();
  }

  /** The findings of one kind, grouped by check, without the checks that were named before. */
  #takeNew(findings: Findings, kind: keyof Findings): DeployFailure[][] {
    const byCheck = Map.groupBy(findings[kind], (it) => `${kind} ${it.schedule}/${it.check}`);
    const news = [...byCheck].filter(([key]) => !this.#named.has(key));
    for (const [key] of news) this.#named.add(key);
    return news.map(([, same]) => same);
  }

  #warn(same: readonly DeployFailure[], what: string, remark = ""): void {
    const { schedule, check, reason } = same[0]!;
    const nodes = listNames(same.map(({ node }) => node), this.#context);
    warn(this.#context, `${schedule}/${check} ${what} on ${nodes}: ${reason}${remark}`);
  }
}
