/**
 * The output of a template, with a mapping from positions in the output back to positions in the template.
 * @module
 */
import { type Position, type Positions, SourceText } from "../data_formats/source.ts";
import type { Value } from "./values.ts";

/** A part of the output. */
export interface OutputPart {
  readonly text: string;
  /** The offset in the template that it comes from. */
  readonly at: number;
  /** Whether the text was copied literally from the template. */
  readonly isCopy: boolean;
  /** The value of the action that has written it. */
  readonly value?: Value;
}

/**
 * Joins the parts of the output. An error in the result is reported at the corresponding position in the
 * template.
 */
export function joinOutput(template: SourceText, written: readonly OutputPart[]): SourceText {
  const text = written.map((part) => part.text).join("");
  return new SourceText(text, { written: new TemplatePositions(template, written) });
}

class TemplatePositions implements Positions {
  readonly #template: SourceText;
  readonly #parts: readonly OutputPart[];
  /** Where each part begins in the output. */
  readonly #starts: readonly number[];

  constructor(template: SourceText, parts: readonly OutputPart[]) {
    this.#template = template;
    this.#parts = parts;
    let length = 0;
    this.#starts = parts.map(({ text }) => {
      const start = length;
      length += text.length;
      return start;
    });
  }

  line(offset: number): number {
    return this.#template.line(this.#origin(offset));
  }

  position(offset: number): Position {
    return this.#template.position(this.#origin(offset));
  }

  #origin(offset: number): number {
    let low = 0;
    let high = this.#starts.length;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (this.#starts[middle]! <= offset) low = middle;
      else high = middle;
    }
    const part = this.#parts[low];
    if (part === undefined) return 0;
    return part.at + (part.isCopy ? offset - this.#starts[low]! : 0);
  }
}
