/**
 * Parses YAML as the parser of Goss does, which accepts more than the standard.
 * @module
 */
import { type Positions, type SourceNode, SourceText } from "../checks/files/source.ts";
import { parseYaml } from "../checks/files/yaml.ts";
import { CheckFileError } from "../errors.ts";
import { CHECK_FILE_MAX_DEPTH } from "../limits.ts";
import { parseEvents, YAMLException } from "../std/yaml.ts";

/** Lines that `withIndentedValues` indents; each takes another pass of the parser. */
const REPAIRS_MAX = 200;

/** A parsed file. */
export interface GossYaml {
  readonly root: SourceNode;
  /** The text that the offsets of the values refer to. */
  readonly source: SourceText;
  /** The offset of a second document with content, which Goss does not read. */
  readonly ignoredAt?: number;
}

/** Parses the first document of a file. Raises `CheckFileError`. */
export function parseGossYaml(written: SourceText): GossYaml {
  const { text } = written;
  const start = text.search(/^(?!---\s*$|%)[ \t]*[^\s#]/m);
  const markers = text.matchAll(/^(?:---|\.\.\.)(?!\S)/gm);
  const end = markers.find(({ index }) => index > start)?.index ?? text.length;
  const hasMore = /^(?!---\s*$|\.\.\.\s*$)[ \t]*[^\s#]/m.test(text.slice(end));
  let source = end === text.length ? written : new SourceText(text.slice(0, end), { written });
  let root: SourceNode;
  try {
    root = parseYaml(source);
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    source = withIndentedValues(source);
    root = parseYaml(source);
  }
  return { root, source, ...(hasMore && { ignoredAt: source.text.length }) };
}

/**
 * Indents the lines of values in quotes or brackets that start left of their key, which templates
 * often cause. White space at the start of such a line is no part of the value.
 */
function withIndentedValues(written: SourceText): SourceText {
  let { text } = written;
  const widest = text.matchAll(/^[ -]*/gm).reduce(
    (most, [{ length }]) => Math.max(most, length),
    0,
  );
  const pad = " ".repeat(Math.min(widest + 1, 256));
  const padded: number[] = [];
  for (let at; padded.length < REPAIRS_MAX && (at = deficientLine(text)) !== undefined;) {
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

/** The start of the first line that is not indented enough, if that is the first error. */
function deficientLine(text: string): number | undefined {
  try {
    parseEvents(text, { maxDepth: CHECK_FILE_MAX_DEPTH + 2 });
    return undefined;
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    if (!error.reason.includes("deficient indentation")) return undefined;
    return text.lastIndexOf("\n", (error.mark?.position ?? 0) - 1) + 1;
  }
}
