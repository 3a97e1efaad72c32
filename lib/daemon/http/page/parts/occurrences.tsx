/**
 * The times of several failures or changes that share a row.
 * @module
 */
import { type ComponentChildren, h, type VNode } from "../../../../base/npm/preact.ts";
import { useShell } from "../data/shell.ts";
import { describeOccurrences, isSpread, type MemberOccurrence } from "../model/occurrences.ts";
import { Some } from "./layout.tsx";
import { Clock } from "./time.tsx";

/** Their number and their span, which opens to the time of each. Nothing if they have the same time. */
export function Occurrences(
  { of, noun, detail, children }: {
    of: readonly MemberOccurrence[];
    noun: string;
    detail?: string;
    /** What follows the time of one. */
    children?: (each: MemberOccurrence) => ComponentChildren;
  },
): VNode | null {
  const nowMs = useShell().connection.now();
  if (!isSpread(of)) return null;
  return (
    <details>
      <summary>{describeOccurrences(of, { noun, detail, nowMs })}</summary>
      <div class="lines">
        <Some of={of.toSorted((a, b) => a.fromMs - b.fromMs)} first={10}>
          {(each) => (
            <p key={`${each.node} ${each.fromMs}`}>
              {each.node} at <Clock at={each.fromMs} /> {children?.(each)}
            </p>
          )}
        </Some>
      </div>
    </details>
  );
}
