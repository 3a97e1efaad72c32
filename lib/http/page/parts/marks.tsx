/**
 * Marks, badges and bars, which show tones by shape and colour.
 * @module
 */
import { h, type VNode } from "../../../std/preact.ts";
import { countTones, type Tone, TONES } from "../model/tones.ts";
import { numberText } from "../model/words.ts";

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

/** How often each tone occurs.  */
export function Counts(
  { tones, labels }: { tones: readonly Tone[]; labels?: Labels },
): VNode {
  return (
    <span class="counts">
      {countTones(tones).map(([tone, count]) => (
        <span key={tone}>
          <Mark tone={tone} />
          <b>{numberText(count)}</b> {labels?.[tone] ?? TONES[tone]}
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
