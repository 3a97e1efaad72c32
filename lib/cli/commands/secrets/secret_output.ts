/**
 * What `gcheck secret` and `apply` print about secrets, and their exit codes.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import { EXIT_CODE } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import {
  type SecretChangeRecord,
  secretMemberRecord,
  secretRecord,
} from "../../../model/views/records/secret_records.ts";
import { describeLongDown } from "../../../model/views/long_down.ts";
import {
  describeLoss,
  describeSecretMembers,
  findUnusedReceiver,
  nameSecret,
  OUTSIDE_MS,
  type SecretInfo,
  type SecretMember,
} from "../../../model/views/secret_model.ts";
import { plural } from "../../../model/views/text/counts.ts";
import { table, type TextOptions } from "../../../model/views/text/table.ts";
import { proseText } from "../../../model/views/text/wrap.ts";
import { describeNotice } from "../../../model/views/view/notices.ts";
import type { SecretKind } from "../../../operations/secrets/entry.ts";
import type { Output } from "../../output.ts";
import type { SecretChange } from "./secret_plan.ts";

/** A change, and whether it was only planned. */
export interface ShownChange extends SecretChange {
  readonly dryRun?: boolean;
  /** Whether a member that is up has the value. Required if `secret` lists only some of its members. */
  readonly hasHolder?: boolean;
}

/** The output of `secret list` and `notify list`. */
export function secretsOutput(
  secrets: readonly SecretInfo[],
  { isReceiver }: SecretKind = {},
): Output {
  const lines = secrets.map(secretRecord);
  const none = isReceiver
    ? 'no receivers were set with "gcheck notify set FILE"\n'
    : 'no secrets: add one with "gcheck secret set NAME -target CONDITIONS"\n';
  const text = (options: TextOptions) => {
    const rows = secrets.map(({ name, version, target, members }) => {
      const holders = members.filter(({ state }) => state === (target ? "held" : "refused"))
        .map(({ node }) => node);
      return [
        name,
        String(version),
        target ? [target.where, target.nodes?.join(",")].filter(Boolean).join("; ") : "(removed)",
        `${holders.length} of ${target ? members.filter(isCounted).length : 0}`,
        formatNames(holders, options),
      ].map((text) => ({ text: printable(text) }));
    });
    const notes = secrets.flatMap((secret) => [
      ...[findUnusedReceiver(secret) ?? []].flat().map(describeNotice),
      ...describeLoss(secret),
      ...secret.stagedVersion
        ? [`${secret.name}: a deploy has staged version ${secret.stagedVersion}`]
        : [],
      ...describeSecretMembers(
        secret,
        (names) => `${secret.name} on ${formatNames(names, options)}`,
        { terminal: options.terminal, isListing: true },
      ),
    ]);
    return table(["NAME", "VERSION", "TARGET", "HELD", "BY"], { ...options, rows }) +
      linesText(notes, options);
  };
  return {
    text: (options) => secrets.length === 0 ? proseText(none, options) : text(options),
    document: isReceiver ? { receivers: lines } : { secrets: lines },
    lines,
  };
}

/** Such as `schedule shop uses it`. */
export function describeUsers(schedules: readonly { readonly name: string }[]): string {
  const names = schedules.map(({ name }) => name).join(", ");
  return schedules.length === 1 ? `schedule ${names} uses it` : `the schedules ${names} use it`;
}

/** A change for people. */
export function secretChangeText(shown: ShownChange, options: TextOptions): string {
  const { secret, change, dryRun, losing = [] } = shown;
  const isShown = ({ node, state }: SecretMember) =>
    !losing.includes(node) && !(change === "skipped" && state === "unreached");
  const members = dryRun && change !== "skipped" && change !== "resent" ? [] : secret.members;
  const details = describeSecretMembers(
    { ...secret, members },
    (names) => formatNames(names, options),
    { terminal: options.terminal, isShown, hasHolder: shown.hasHolder },
  );
  details.push(...describeLongDown(members.flatMap((it) => it.isLongDown ? it.node : [])));
  if (losing.length > 0) {
    details.push(
      `${formatNames(losing, options)}: no longer in the target; ${dryRun ? "would" : "will"} ` +
        (secret.isReceiver
          ? "stop using it"
          : `lose the secret after ${formatDuration(OUTSIDE_MS)}`),
    );
  }
  const head = `${nameSecret(secret)} ${summarize(shown, options)}`;
  return linesText([head, ...details.map((line) => `  ${line}`)], options);
}

/** One line for secrets that are unchanged, and on all their members. */
export function unchangedSecretsText(all: readonly ShownChange[], options: TextOptions): string {
  if (all.length === 1) return secretChangeText(all[0]!, options);
  const names = all.map(({ secret }) => secret.name).join(", ");
  return linesText([`secrets ${names} unchanged`], options);
}

/** The record of a change. */
export function secretChangeRecord(shown: ShownChange): SecretChangeRecord {
  const { secret: { name, members }, version, change, dryRun, uncompared, targeted, losing } =
    shown;
  return {
    secret: name,
    receiver: shown.secret.isReceiver || undefined,
    version,
    change,
    dry_run: dryRun || undefined,
    uncompared,
    targeted,
    losing,
    members: dryRun ? undefined : members.map(secretMemberRecord),
  };
}

/**
 * The exit code: 1 if a member refuses the change or cannot store it, else 3 if a member has not received
 * it.
 */
export function secretChangeStatus({ secret: { members }, change, dryRun }: ShownChange): number {
  if (change === "skipped") return EXIT_CODE.unanswered;
  const has = (...states: SecretMember["state"][]) =>
    !dryRun && members.some(({ state, isLongDown }) => states.includes(state) && !isLongDown);
  if (has("refused", "replaced", "lacking")) return EXIT_CODE.failed;
  return has("unreached", "too_old") ? EXIT_CODE.unanswered : EXIT_CODE.ok;
}

/** The exit code of several changes. */
export function combineStatuses(statuses: readonly number[]): number {
  return [EXIT_CODE.failed, EXIT_CODE.unanswered].find((it) => statuses.includes(it)) ??
    EXIT_CODE.ok;
}

function summarize(shown: ShownChange, options: TextOptions): string {
  const { secret: { members }, version, change, dryRun, uncompared, targeted = [] } = shown;
  if (change === "skipped") {
    return "was not sent: no member of its target is up and able to receive it";
  }
  if (change === "dropped") return `stays at version ${version}: its new value was dropped`;
  const done = change === "resent" ? "sent again" : change;
  if (dryRun) {
    const to = targeted.length > 0 ? `, for ${formatNames(targeted, options)}` : "";
    const same = uncompared ? "has the same target" : "is unchanged";
    const effect = change === "unchanged" ? same : `would be ${done}${to}`;
    return `${effect}${uncompared ? "; its value was not compared" : ""}; nothing was sent`;
  }
  const reached = members.filter(({ state }) => ["held", "own_file", "removed"].includes(state));
  if (change === "resent" && reached.length === 0) return "has reached no member that lacks it";
  const what = change === "removed" ? done : `${done}, version ${version}`;
  return `${what}: on ${reached.length} of ${plural(members.filter(isCounted).length, "member")}`;
}

/** Whether a member should have the secret, or its removal, now. */
function isCounted({ state }: SecretMember): boolean {
  return state !== "outside" && state !== "left";
}

function formatNames(names: readonly string[], options: TextOptions): string {
  const { columns, terminal, verbose } = options;
  const isCut = !verbose && columns !== undefined;
  return describeNames(names, { terminal, ...(isCut && { maxColumns: columns / 2 }) });
}

function linesText(lines: readonly string[], options: TextOptions): string {
  return proseText(lines.map((line) => `${printable(line)}\n`).join(""), options);
}
