/**
 * Parses YAML as the parser of Goss does, which accepts more than the standard.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { type Positions, type SourceNode, SourceText } from "../../../base/data_formats/source.ts";
import { parseYaml, parseYamlData } from "../../../base/data_formats/yaml.ts";
import { CheckFileError } from "../../../base/errors.ts";
import { CHECK_FILE_MAX_DEPTH } from "../../../base/limits.ts";
import { type Event, parseEvents, YAMLException } from "../../../base/npm/yaml.ts";
import type { PlacedProblem } from "./document.ts";

/** Maximum number of lines that `withIndentedValues` indents. Each line costs another pass of the parser. */
const REPAIRS_MAX = 200;
/** Matches a line that is neither a comment nor a document marker. */
const CONTENT = /^(?!---\s*$|\.\.\.\s*$|%)[ \t]*[^\s#]/m;

/** A parsed file. */
export interface GossYaml {
  readonly root: SourceNode;
  /** The text that all offsets refer to. */
  readonly source: SourceText;
  /** Warnings about the parts that Goss drops. */
  readonly warnings: readonly PlacedProblem[];
}

/** Parses the first document of a file. Raises `CheckFileError`. */
export function parseGossYaml(written: SourceText): GossYaml {
  const { text } = written;
  const start = text.search(CONTENT);
  const end = text.matchAll(/^(?:---|\.\.\.)(?!\S)/gm).find(({ index }) => index > start)?.index;
  if (end === undefined) return parseDocument(written);
  const first = parseDocument(new SourceText(text.slice(0, end), { written }));
  if (!CONTENT.test(text.slice(end))) return first;
  const message = "Goss reads only the first YAML document of a file; the others are ignored";
  return { ...first, warnings: [...first.warnings, { offset: first.source.text.length, message }] };
}

function parseDocument(written: SourceText): GossYaml {
  try {
    return { root: parseYaml(written), source: written, warnings: [] };
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
  }
  const source = withIndentedValues(written);
  const warnings = unknownTags(source.text);
  const root = warnings.length > 0 ? parseYamlData(source)[0]! : parseYaml(source);
  return { root, source, warnings };
}

/** A pattern such as `!error` without quotes is a tag to YAML, and Goss drops it. */
function unknownTags(text: string): PlacedProblem[] {
  const events = eventsOf(text);
  return (events instanceof YAMLException ? [] : events).flatMap((event) => {
    if (!("tagStart" in event) || event.tagStart < 0) return [];
    const tag = text.slice(event.tagStart, event.tagEnd);
    const message = `YAML drops ${
      quote(tag)
    } as a tag; if it is part of a string, put the string in quotes`;
    return /^!(!(str|null|bool|int|float|map|seq))?$/.test(tag)
      ? []
      : [{ offset: event.tagStart, message }];
  });
}

/**
 * Indents the continuation lines of quoted or bracketed values that start to the left of their key. Templates
 * often produce such lines. This is safe, since their leading white space is not part of the value.
 */
function withIndentedValues(written: SourceText): SourceText {
  let { text } = written;
  const widest = text.matchAll(/^[ -]*/gm).reduce(
    (most, [{ length }]) => Math.max(most, length),
    0,
  );
  const pad = " ".repeat(Math.min(widest + 1, 256));
  const padded: number[] = [];
  while (padded.length < REPAIRS_MAX) {
    const error = eventsOf(text);
    if (!(error instanceof YAMLException) || error.reason !== "deficient indentation") break;
    const at = text.lastIndexOf("\n", (error.mark?.position ?? 0) - 1) + 1;
    text = text.slice(0, at) + pad + text.slice(at);
    padded.push(at);
  }
  const origin = (offset: number) =>
    padded.reduceRight(
      (moved, at) => moved > at ? Math.max(at, moved - pad.length) : moved,
      offset,
    );
  const positions: Positions = {
    line: (offset) => written.line(origin(offset)),
    position: (offset) => written.position(origin(offset)),
  };
  return new SourceText(text, { written: positions });
}

/** The events of the parser, or its first error. */
function eventsOf(text: string): readonly Event[] | YAMLException {
  try {
    return parseEvents(text, { maxDepth: CHECK_FILE_MAX_DEPTH + 2 });
  } catch (error) {
    if (error instanceof YAMLException) return error;
    throw error;
  }
}
