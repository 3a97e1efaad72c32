/**
 * Who has changed a schedule or a silence: the event, and the author in text and in JSON.
 * @module
 */
import type { Author } from "../model/sender.ts";
import type { SenderRecord, Time } from "./records/json_types.ts";
import { isoTime } from "./text/times.ts";
import type { Target } from "../model/target.ts";

/** By the first word of an edit's detail: what it means that such a silence is added, and removed. */
const SILENCE_LABELS: Readonly<Record<string, readonly [string, string]>> = {
  keeps: ["maintenance started", "maintenance ended"],
  ends: ["drain ended", "drain ended"],
  holds: ["silence started", "silence ended"],
  acknowledges: ["acknowledged", "acknowledgement ended"],
  accepts: ["accepted", "acceptance withdrawn"],
};

/** A change of a schedule or a silence. Each node that accepts the change records this. */
export interface Edited {
  readonly type: "edited";
  readonly kind: "schedule" | "silence";
  /** The name of the schedule, or the id of the silence. */
  readonly name: string;
  /** Such as `added` or `removed`. */
  readonly change: string;
  /** Of a schedule. */
  readonly version?: number;
  /** The schedule that has changed, or that a silence names. */
  readonly schedule?: string;
  /** The check that a silence names. */
  readonly check?: string;
  /** The names and patterns of the members that it concerned, unless they are many. */
  readonly nodes?: readonly string[] | undefined;
  /** One line that says what has changed. */
  readonly detail?: string;
  /** The hash of the entry, which is the same on all nodes. */
  readonly id: string;
  /** The node through which the change was made. */
  readonly origin: string;
  /** The name of the trusted key that signed it. */
  readonly signer?: string;
  /** Absent if a client without `entry_authors` made the change. */
  readonly author?: Author;
}

/** A change as a node publishes it. */
export interface PublishedEdit extends Omit<Edited, "nodes"> {
  /** The members that it concerns: of a schedule, those before and after it. */
  readonly targets: readonly Target[];
}

/** Who made a change, when by their own clock, and why. */
export interface AuthorRecord extends SenderRecord {
  readonly at: Time;
  /** The text of `-comment`. */
  readonly comment?: string;
}

/** The record of an author. */
export function authorRecord({ atMs, user, token, comment }: Author): AuthorRecord {
  return { user, token, at: isoTime(atMs), comment };
}

/**
 * What a change of a schedule or a silence is called: `schedule paused`, `maintenance started`. In the
 * table that scripts read, a plain silence is `silence added`. `isPlanned`: the silence had not begun.
 */
export function editLabel(
  subject: string,
  change: string,
  detail = "",
  { isPiped = false, isPlanned = false } = {},
): string {
  const verb = detail.split(" ", 1)[0]!;
  const isSpecial = subject === "silence" && Object.hasOwn(SILENCE_LABELS, verb) &&
    !(isPiped && verb === "holds");
  if (!isSpecial) return `${subject} ${change.replaceAll("_", " ")}`;
  const label = SILENCE_LABELS[verb]![change === "removed" ? 1 : 0];
  return isPlanned ? label.replace(/started$/, "planned").replace(/ended$/, "cancelled") : label;
}

/** For example `alice with token ci, signed by ops`; empty if nothing is known. */
export function authorText({ author, signer }: Pick<Edited, "author" | "signer">): string {
  const { user, token } = author ?? {};
  const who = [user, token && `token ${token}`].filter(Boolean).join(" with ");
  return [who, signer && `signed by ${signer}`].filter(Boolean).join(", ");
}
