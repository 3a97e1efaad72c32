/**
 * The model of `same`, from "How members are compared" in docs/reference/schedules.md: who differs
 * from the majority, and whether that may begin an alert.
 * @module
 */

/** The content that one member has found in its runs. */
export class Content {
  value: string | undefined;
  /** The last value that it has found outside a maintenance. */
  vote: string | undefined;
  /** The runs in a row that have found it. */
  #runs = 0;
  /** The further runs for which it is new. */
  #newFor = 0;

  get isNew(): boolean {
    return this.#newFor > 0;
  }

  /** Takes a run. A content that follows a new one is new only for the rest of that one's time. */
  add(value: string, alertAfter: number, isInMaintenance: boolean): void {
    const lasting = Math.max(2, alertAfter);
    if (this.value === undefined) this.#newFor = alertAfter;
    else if (value !== this.value && this.#runs >= lasting) this.#newFor = lasting;
    this.#runs = value === this.value ? this.#runs + 1 : 1;
    this.#newFor = Math.max(0, this.#newFor - 1);
    this.value = value;
    if (!isInMaintenance || this.vote === undefined) this.vote = value;
  }
}

/** One member in a comparison. */
export interface Voter {
  readonly content: Content;
  /** The members that it stands for. */
  readonly votes: number;
  /** False if it is down or in maintenance. */
  readonly isPresent: boolean;
}

/** What the comparison says of one of the members. */
export function compare(
  own: Voter,
  all: readonly Voter[],
): "agrees" | "differs" | "differs and has lasted" {
  const sum = (some: readonly Voter[]) => some.reduce((total, { votes }) => total + votes, 0);
  const groups = [...Map.groupBy(all, ({ content }) => content.vote).values()];
  const majority = groups.find((group) => sum(group) > sum(all) / 2);
  if (majority?.[0]?.content.vote === own.content.value) return "agrees";
  const present = all.filter((it) => it.isPresent && it.content.vote === it.content.value);
  const isSpreading = groups.some((group) =>
    (!majority || sum(group) > 1) && group.some((it) => present.includes(it) && it.content.isNew)
  );
  const isDisputed = present.some(({ content }) => content.value !== own.content.value);
  const hasLasted = present.includes(own) && isDisputed && !own.content.isNew && !isSpreading;
  return hasLasted ? "differs and has lasted" : "differs";
}
