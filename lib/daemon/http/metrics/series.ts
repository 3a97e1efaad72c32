/**
 * The series of one metric family, and their text in the format of Prometheus.
 * @module
 */
import type { Family } from "./families.ts";

type Labels = Readonly<Record<string, string>>;

/** The series of a counter, a gauge or a histogram. A family without labels begins at zero. */
export class FamilySeries {
  readonly #name: string;
  readonly #family: Family;
  /** The value of each series, by the text that follows the family's name. */
  readonly #values = new Map<string, number>();

  constructor(name: string, family: Family) {
    this.#name = name;
    this.#family = family;
    this.reset();
  }

  /** Forgets all values. */
  reset(): void {
    this.#values.clear();
    if (this.#family.type === "histogram") this.#observe(0, { times: 0 });
    else if (this.#family.labels.length === 0) this.#values.set("", 0);
  }

  /** Sets a gauge, increases a counter, or lets a histogram observe the value. */
  add(labels: Labels, value: number): void {
    const { type } = this.#family;
    if (type === "gauge") this.#values.set(formatLabels(labels), value);
    else if (type === "counter") this.#increase(formatLabels(labels), value);
    else this.#observe(value, { times: 1 });
  }

  /** The lines of the family. */
  text(): string {
    const name = this.#name;
    const { help, type } = this.#family;
    const samples = Array.from(
      this.#values,
      ([key, value]) => `${name}${key} ${formatNumber(value)}\n`,
    );
    return `# HELP ${name} ${escapeText(help)}\n# TYPE ${name} ${type}\n${samples.join("")}`;
  }

  #observe(value: number, { times }: { readonly times: number }): void {
    for (const bound of [...this.#family.buckets ?? [], Infinity]) {
      this.#increase(`_bucket{le="${formatNumber(bound)}"}`, value <= bound ? times : 0);
    }
    this.#increase("_sum", value * times);
    this.#increase("_count", times);
  }

  #increase(key: string, amount: number): void {
    this.#values.set(key, (this.#values.get(key) ?? 0) + amount);
  }
}

function formatLabels(labels: Labels): string {
  const pairs = Object.entries(labels)
    .map(([name, value]) => `${name}="${escapeText(value).replaceAll('"', '\\"')}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escapeText(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}

function formatNumber(value: number): string {
  return Math.abs(value) === Infinity ? `${value < 0 ? "-" : "+"}Inf` : String(value);
}
