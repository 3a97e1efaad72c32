/**
 * Marks, badges and bars, which show tones by shape and colour.
 * @module
 */
import { h, type VNode } from "../../../../base/npm/preact.ts";
import { countTones, type Tone, TONES } from "../model/tones.ts";
import { counted, numberText } from "../model/words.ts";

/** The shape of a tone. It needs a label unless a text beside it says the same. */
export function Mark({ tone, label }: { tone: Tone; label?: string }): VNode {
  if (label === undefined) return <span class={`mark ${tone}`} />;
  return <span class={`mark ${tone}`} role="img" aria-label={label} title={label} />;
}

/** A mark with its label. */
export function Badge({ tone, label = TONES[tone] }: { tone: Tone; label?: string }): VNode {
  return (
    <span class={`badge ${tone}`}>
      <Mark tone={tone} />
      {label}
    </span>
  );
}

/** Labels in place of those of `TONES`. */
type Labels = Partial<Record<Tone, string>>;

/** How often each tone occurs. The first count has the `unit`. */
export function Counts(
  { tones, labels, unit }: { tones: readonly Tone[]; labels?: Labels; unit?: string },
): VNode {
  return (
    <span class="counts">
      {countTones(tones).map(([tone, count], index) => (
        <span key={tone}>
          <Mark tone={tone} />
          <b>{unit && index === 0 ? counted(count, unit) : numberText(count)}</b>{" "}
          {labels?.[tone] ?? (unit && tone === "warning" ? "with a warning" : TONES[tone])}
        </span>
      ))}
    </span>
  );
}

/** The shares of the tones. It repeats what `Counts` says. */
export function Shares({ tones }: { tones: readonly Tone[] }): VNode {
  return (
    <span class="shares">
      {countTones(tones).map(([tone, count]) => (
        <span key={tone} class={tone} style={{ flexGrow: count }} />
      ))}
    </span>
  );
}
