/**
 * Redacts every result and audit entry of a run before it is stored or leaves the member. The redactor knows
 * the secrets, passwords and confidential files of all checks in the run. A probe that quotes a log or a program
 * also gets these, because it must redact what it reads before it truncates or stores it.
 * @module
 */
import {
  ACTION_OUTPUT_MAX_BYTES,
  PERFORMANCE_MAX_BYTES,
  REASON_MAX_BYTES,
  VALIDATE_OUTPUT_MAX_BYTES,
} from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { checkType } from "../registry.ts";
import { findManagedPath, findRepair, followingAction } from "../repairs/traits.ts";
import { type KnownValues, redactText, type TextKind } from "../secrets/redact_text.ts";
import type { Redacted } from "../secrets/redactor.ts";
import { listConfidentialLines, listSharedPasswords, type Revealed } from "../secrets/secrets.ts";
import {
  type ActionEnd,
  type ActionResult,
  type Check,
  type CheckResult,
  resultOf,
} from "../../model/check.ts";
import { listAwaited } from "../../model/dependencies.ts";
import { SERVICE_LOG_HEAD, splitOutput, wholeOutput } from "../../model/excerpts.ts";
import { withoutStaleCodes } from "../../model/outcome_code.ts";
import { truncatePerformance } from "../../model/performance.ts";
import { withoutQuotedContent } from "../../model/reason_patterns.ts";
import { WITHHELD_WORDS } from "../../model/replaced_file.ts";
import { editReason, hidePrivateSpan } from "../../model/private_span.ts";
import {
  type Audience,
  findAudience,
  hasContainedSecret,
  isConfidential,
  isWhollySecret,
  type JudgedTask,
} from "./confidential.ts";
import { hasSucceeded } from "./actions/ended_action.ts";
import { type PrivateLog, UNKEPT_OUTPUT } from "./private_log.ts";
import { ServiceOutput, type SortedOutput } from "./service_output.ts";
import type { RedactedResult, RunAudit, RunAuditEntry, RunContext } from "./types.ts";

/** The part of a `Task` that the redaction needs. */
interface RedactedTask extends JudgedTask {
  readonly pipeline: JudgedTask["pipeline"] & { readonly privateLog?: PrivateLog | undefined };
  readonly run: Pick<RunContext, "id" | "schedule">;
}

/** Redacts a string, and truncates it to `maxBytes`. */
type Redact = (text: string, kind: TextKind, maxBytes?: number) => string;

/** Whether the reason of a check may quote what other programs have written. */
export function quotesPrograms({ type, fields }: Check): boolean {
  const { runs, readsFiles } = checkType(type) ?? {};
  return runs?.program === "user" || readsFiles?.(fields) === true;
}

/** The result of a check that has passed without any text, so that there is nothing to redact. */
export function makePlainPass(check: Check, durationMs: number): RedactedResult {
  return resultOf(check, { outcome: { status: "pass" }, durationMs }) as RedactedResult;
}

/** Redacts the strings of one run. */
export class RunRedactor {
  readonly #checks: Revealed[] = [];
  readonly #secrets = new Set<Redacted>();
  readonly #listChecks: () => readonly Check[];
  /** The checks with `secret: true`, including those that have not started or are not in this run. */
  #confidential: readonly Check[] | undefined;
  readonly #startedConfidential: Check[] = [];
  readonly #lines = new Map<Check, readonly Redacted[]>();
  /** By check: the last output of its action in the private log, and the line that replaces it. */
  readonly #keptOutputs = new Map<string, { readonly output: string; readonly notice: string }>();
  #passwords: readonly Redacted[] | undefined;
  readonly #known: KnownValues = {
    secrets: () => [...this.#secrets],
    lines: () => this.#listLines(),
    passwords: () => {
      this.#passwords ??= this.#listChecks().flatMap(listSharedPasswords);
      return this.#passwords;
    },
  };

  /** `listChecks` gives all checks of the schedule or the batch. */
  constructor(listChecks: () => readonly Check[]) {
    this.#listChecks = listChecks;
  }

  /** To be called for each check of the run, before it starts. */
  add(revealed: Revealed): void {
    this.#checks.push(revealed);
    if (isWhollySecret(revealed)) this.#startedConfidential.push(revealed.check);
    for (const each of revealed.secrets) this.#secrets.add(each);
    if (quotesPrograms(revealed.check)) revealed.alsoRedact(this.#known);
  }

  /** Redacts a message, or the output of a tool. */
  text(text: string): string {
    return redactText(text, "message", this.#known);
  }

  /** Wraps an audit log so that its entries are redacted. */
  audit(audit: RunAudit): RunAudit {
    const redacted = (entry: RunAuditEntry): RunAuditEntry => ({
      ...entry,
      command: redactText(entry.command, "requested", this.#known),
      ..."outcome" in entry && { outcome: this.text(entry.outcome) },
    });
    return {
      before: (entry) => audit.before(redacted(entry)),
      after: (entry) => audit.after(redacted(entry)),
    };
  }

  /** Returns who may read output that could quote the files of these tasks, or of their dependencies. */
  audience(tasks: readonly JudgedTask[]): Audience {
    const awaited = new Set(tasks.flatMap(({ check }) => listAwaited(check)));
    const isFile = (check: Check) => awaited.has(check.name) && findManagedPath(check);
    // The file of a check is on the host even if the check is not in this run.
    if (this.#listConfidential().some(isFile)) return "member";
    const files = this.#checks.filter(({ real }) => isFile(real))
      .map((revealed) => ({ ...tasks[0]!, check: revealed.check, revealed }));
    return findAudience([...tasks, ...files]);
  }

  /** Returns the parts of a service's output that a result may contain. */
  serviceOutput(
    { pipeline: { privateLog }, run: { schedule, id }, check }: RedactedTask,
    audience: Audience,
    output: ServiceOutput,
  ): SortedOutput {
    const heading = `${schedule ?? id}/${check.name}, ${output.source}`;
    return output.sort({
      // A batch raises no alert.
      audience: audience === "alerts" && schedule === undefined ? "admin" : audience,
      redact: (text) => this.text(text),
      keep: (text) => privateLog?.keep(heading, text) ?? UNKEPT_OUTPUT,
    });
  }

  /** Redacts the result of a check, so that it may be stored and sent. */
  result(task: RedactedTask, whole: CheckResult): RedactedResult {
    const sorted = this.#withoutSecretOutput(task, this.#withServiceLog(task, whole));
    const result = withoutConfidentialText(task, sorted);
    const { outcome, action, output, performance, validateOutput } = result;
    const openText = () => task.revealed.openText;
    const clean: Redact = (text, kind, maxBytes = Infinity) =>
      truncateUtf8(redactText(text, kind, this.#known, { openText }), maxBytes).text;
    const keepsUnasked = task.check.isOutputUnasked && outcome.status !== "pass";
    const dataKind = action || keepsUnasked ? "content" : "requested";
    const outputKind = keepsUnasked ? "message" : dataKind;
    const redacted: CheckResult = {
      ...result,
      outcome: withoutStaleCodes(
        editReason(outcome, (text) => clean(text, "message", REASON_MAX_BYTES)),
      ),
      ...action && { action: redactAction(action, clean) },
      ...output && {
        output: {
          ...output,
          text: clean(output.text, outputKind),
          ...output.end && { end: clean(output.end, outputKind) },
        },
      },
      ...performance &&
        { performance: truncatePerformance(clean(performance, dataKind), PERFORMANCE_MAX_BYTES) },
      ...validateOutput &&
        { validateOutput: clean(validateOutput, "message", VALIDATE_OUTPUT_MAX_BYTES) },
    };
    return redacted as RedactedResult;
  }

  /**
   * If the start of a service fails, its output ends with the service's log, which only `admin` sees. If the
   * service depends on a confidential file, that applies to the whole output of its repair.
   */
  #withServiceLog(task: RedactedTask, result: CheckResult): CheckResult {
    const { action } = result;
    // A change has sorted its output already.
    const isRaw = action && action.output !== "" && !action.excerpts && !result.isUndone;
    const hasFailed = isRaw && !hasSucceeded(action) && action.end.type !== "would_run";
    if (!hasFailed || !findRepair(task.check)?.service) return result;
    const audience = this.audience([task]);
    const logAt = audience === "alerts" ? action.output.indexOf(SERVICE_LOG_HEAD) : 0;
    if (logAt === -1) return result;
    const log = new ServiceOutput("its repair", action.output.slice(logAt));
    const { text, errorLine } = this.serviceOutput(task, audience, log);
    return {
      ...result,
      ...errorLine && { errorLine },
      action: {
        ...action,
        output: action.output.slice(0, logAt),
        ...text && { excerpts: [{ kind: "service_log", text }] },
        droppedBytes: audience === "member" ? 0 : action.droppedBytes,
      },
    };
  }

  /** Moves the output of an action to the private log if its check has `secret: true`. */
  #withoutSecretOutput(task: RedactedTask, result: CheckResult): CheckResult {
    const { check } = task;
    const { action } = result;
    if (!action || !isWhollySecret(task) || followingAction(check) === undefined) return result;
    const { output, end } = action;
    if (output === "" || end.type === "would_run" || end.type === "refused") return result;
    let kept = this.#keptOutputs.get(check.name);
    // A result is redacted for the journal, and again after its recheck.
    if (kept?.output !== output) {
      const written = new ServiceOutput("its action", output);
      kept = { output, notice: this.serviceOutput(task, "member", written).text };
      this.#keptOutputs.set(check.name, kept);
    }
    return { ...result, action: { ...action, output: kept.notice, droppedBytes: 0 } };
  }

  #listConfidential(): readonly Check[] {
    this.#confidential ??= this.#listChecks().filter((check) => isWhollySecret({ check }));
    return this.#confidential;
  }

  #listLines(): Redacted[] {
    // Prefer a check that has started, because its template is rendered.
    const checks = new Map(
      [...this.#listConfidential(), ...this.#startedConfidential].map((each) => [each.name, each]),
    );
    return [...checks.values()].flatMap((check) => {
      if (!this.#lines.has(check)) this.#lines.set(check, listConfidentialLines(check));
      return this.#lines.get(check)!;
    });
  }
}

/** Removes the diffs and quotations of a confidential file from a result. */
function withoutConfidentialText(task: JudgedTask, whole: CheckResult): CheckResult {
  const { outcome, output } = whole;
  // A tool may print a diff too. Treat it as an excerpt here, as the decoder of a result does.
  const action = whole.action && { ...whole.action, ...splitOutput(wholeOutput(whole.action)) };
  const result = { ...whole, ...action && { action } };
  const hasText = action?.excerpts ?? output ?? outcome.reason;
  if (!hasText || !isConfidential(task)) return result;
  const notice = `no lines are shown: ${WITHHELD_WORDS.secret}\n`;
  if (action?.end.type === "would_run" && action.excerpts) {
    const { excerpts: _, ...open } = action;
    result.action = { ...open, output: open.output + notice };
  }
  // For a `copy`, the diff is in the output of the command.
  const copied = output && findRepair(task.check)?.endCommand
    ? splitOutput(output.text)
    : undefined;
  if (copied?.excerpts && hasContainedSecret(task)) {
    result.output = {
      text: copied.output + notice.trim(),
      droppedBytes: 0,
      status: output!.status,
    };
  }
  if (outcome.reason !== undefined && hasContainedSecret(task)) {
    // The error of a template does not quote the file, so `admin` may read it.
    const hidden = task.check.problem === undefined ? hidePrivateSpan(outcome) : outcome;
    result.outcome = withoutStaleCodes(editReason(hidden, withoutQuotedContent));
  }
  return result;
}

function redactAction(action: ActionResult, clean: Redact): ActionResult {
  const { end, output, excerpts } = action;
  return {
    ...action,
    end: redactEnd(end, (text) => clean(text, "message", REASON_MAX_BYTES)),
    output: clean(output, "message", ACTION_OUTPUT_MAX_BYTES),
    ...excerpts && {
      excerpts: excerpts.map(({ kind, text }) => ({
        kind,
        text: clean(text, kind === "difference" ? "content" : "message", ACTION_OUTPUT_MAX_BYTES),
      })),
    },
  };
}

function redactEnd(end: ActionEnd, clean: (text: string) => string): ActionEnd {
  if (end.type === "refused") return { ...end, reason: clean(end.reason) };
  if (end.type === "would_run") {
    return { ...end, command: clean(end.command), ...end.words && { words: clean(end.words) } };
  }
  return "survivors" in end && end.survivors ? { ...end, survivors: clean(end.survivors) } : end;
}
