/**
 * Defines a check type whose outcome and repair plan both come from one reading of the host's state.
 * @module
 */
import {
  type CheckType,
  defineCheckType,
  type FieldDefinition,
  type ProbeContext,
  type ProbeOutcome,
  type ReadFields,
  readFields,
  type TypeDefinition,
} from "../check_type.ts";
import type { RepairPlan, RepairTraits } from "./repair.ts";

/** A check type with its repair. */
export interface RepairedDefinition<F, Seen> extends Omit<TypeDefinition<F>, "probe" | "repair"> {
  /** Reads the host, and changes nothing. Rejects with `HostError`. */
  probe(fields: ReadFields<F>, context: ProbeContext): Promise<Seen>;
  /** Decides the outcome from that state, without I/O. */
  judge(fields: ReadFields<F>, seen: Seen): ProbeOutcome;
  /** As in `RepairType`. */
  plan(fields: ReadFields<F>, seen: Seen): RepairPlan;
  readonly repair: RepairTraits;
}

/** Defines such a type. */
export function defineRepairedType<F extends Readonly<Record<string, FieldDefinition>>, Seen>(
  { probe, judge, plan, repair, ...definition }: RepairedDefinition<F, Seen>,
): CheckType {
  return defineCheckType<F>({
    ...definition,
    async probe(fields, context) {
      const seen = await probe(fields, context);
      context.keepSeen?.(seen);
      return judge(fields, seen);
    },
    repair: {
      ...repair,
      probe: (_fields, { seen }) => Promise.resolve(seen),
      plan: (fields, seen) => plan(readFields(definition.fields, fields), seen as Seen),
    },
  });
}
