/**
 * A _restoration_ is the part of a rollback that restores the files which only newer versions have managed. It
 * consists of checks that travel beside the old version. A member runs both together until those checks have
 * succeeded once, so that all files of a service change together, also on a member that gets the version late.
 * @module
 */
import { count, encodeMessage, tryDecode } from "../../base/msgpack_codec.ts";
import type { Check } from "../../model/check.ts";
import type { Originals } from "../../checks/runner/originals.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Definition } from "./definition.ts";

/** The checks of a version with those of its restoration, which replace the checks of the same name. */
export function joinRestoration(
  { checks, restoration }: Pick<Definition, "checks" | "restoration">,
): readonly Check[] {
  if (restoration === undefined) return checks;
  const byName = new Map([...checks, ...restoration.checks].map((check) => [check.name, check]));
  return [...byName.values()];
}

/** The restorations that one member has yet to run. */
export class Restorations {
  readonly #records: Records;
  readonly #originals: Pick<Originals, "hasReplacedSince">;
  /** By schedule: the `from` of its last restoration that has ended. */
  readonly #ended: Map<string, number | undefined>;

  /** Raises `StoreError`. */
  constructor(records: Records, originals: Pick<Originals, "hasReplacedSince">) {
    this.#records = records;
    this.#originals = originals;
    this.#ended = new Map(records.list().map(([name, bytes]) => [name, tryDecode(count(), bytes)]));
  }

  /** A definition as this member runs it. Raises `StoreError`. */
  apply(name: string, definition: Definition): Definition {
    const { restoration, checks } = definition;
    const isDue = !!restoration?.checks.length && restoration.from > (this.#ended.get(name) ?? 0) &&
      this.#originals.hasReplacedSince(name, restoration.to);
    if (!isDue) return definition;
    return { ...definition, checks: joinRestoration(definition), ownChecks: checks };
  }

  /** Records the end of the restoration in a result of `apply`. Returns the definition without its checks. */
  end(name: string, { ownChecks, ...definition }: Definition): Definition {
    const { from } = definition.restoration!;
    this.#ended.set(name, from);
    void this.#records.put(name, encodeMessage(count(), from));
    return { ...definition, checks: ownChecks! };
  }
}
