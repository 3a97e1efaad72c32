/**
 * Parses files in TOML 1.0.
 * @module
 */
import { CHECK_FILE_MAX_DEPTH } from "../limits.ts";
import { type AST, ParseError, parseTOML } from "../npm/toml.ts";
import { numberNode, type SourceNode, type SourceText } from "./source.ts";

/** Matches a string or a comment, also an unfinished one, or a character that affects the depth. */
const TOKEN =
  /"""[^"\\]*(?:(?:\\[^]|"(?!""))[^"\\]*)*"{0,5}|'{3}[^]*?(?:'{3,5}|$)|"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|'[^'\n]*'?|#[^\n]*|[[\]{}.,=\n]/g;

/** Parses a file. Raises `CheckFileError` with the position of the first error. */
export function parseToml(source: SourceText): SourceNode {
  refuseDeepNesting(source);
  try {
    return rootOf(parseTOML(source.text), source);
  } catch (error) {
    if (error instanceof ParseError) {
      const what = error.message.charAt(0).toLowerCase() + error.message.slice(1);
      throw source.syntaxError(`is not TOML: ${what}`, error.index);
    }
    // The parser is recursive, and may overflow the stack.
    if (error instanceof RangeError) throw source.tooDeep(0);
    throw error;
  }
}

/**
 * Refuses brackets or dotted keys far beyond the maximum depth, for which the parser would take a kilobyte
 * per character. `rootOf` enforces the exact limit.
 */
function refuseDeepNesting(source: SourceText): void {
  let brackets = 0;
  let dots = 0;
  for (const { 0: token, index } of source.text.matchAll(TOKEN)) {
    if ("[{".includes(token)) brackets++;
    else if ("]}".includes(token)) brackets--;
    else if (token === ".") dots++;
    else if (",=\n".includes(token)) dots = 0;
    if (brackets + dots > 2 * CHECK_FILE_MAX_DEPTH) throw source.tooDeep(index);
  }
}

function rootOf({ body: [top] }: AST.TOMLProgram, source: SourceText): SourceNode {
  const root = new Container("object", 0);
  for (const statement of top.body) {
    if (statement.type === "TOMLKeyValue") {
      root.add(statement, source);
      continue;
    }
    const [offset] = statement.key.range;
    const path = statement.resolvedKey;
    if (path.length > CHECK_FILE_MAX_DEPTH) throw source.tooDeep(offset);
    const table = path.reduce<Container>((within, name, index) => {
      const type = typeof path[index + 1] === "number" ? "array" : "object";
      return within.at(name, { type, offset });
    }, root);
    statement.body.forEach((each) => table.add(each, source));
  }
  const deep = firstTooDeep(root, 0);
  if (deep !== undefined) throw source.tooDeep(deep.offset);
  return root;
}

/** Finds the first node beyond the maximum depth. Tables, dotted keys and brackets each add levels. */
function firstTooDeep(node: SourceNode, depth: number): SourceNode | undefined {
  if (depth > CHECK_FILE_MAX_DEPTH) return node;
  for (const child of node.children ?? []) {
    const found = firstTooDeep(child, node.type === "property" ? depth : depth + 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** A table, or an array of tables, to which later parts of the file may add. */
class Container implements SourceNode {
  readonly type: "object" | "array";
  readonly offset: number;
  readonly children: SourceNode[] = [];
  readonly #inner = new Map<string | number, Container>();

  constructor(type: "object" | "array", offset: number) {
    this.type = type;
    this.offset = offset;
  }

  /** Returns the container with this name or index, and creates it if necessary. */
  at(name: string | number, { type, offset }: Pick<Container, "type" | "offset">): Container {
    const known = this.#inner.get(name);
    if (known !== undefined) return known;
    const made = new Container(type, offset);
    this.#inner.set(name, made);
    this.children.push(typeof name === "number" ? made : property(name, { offset, value: made }));
    return made;
  }

  /** Adds `a.b = VALUE`. */
  add({ key, value }: AST.TOMLKeyValue, source: SourceText): void {
    const path = key.keys.map((part) => ({
      name: part.type === "TOMLBare" ? part.name : part.value,
      offset: part.range[0],
    }));
    const last = path.pop();
    if (path.length > CHECK_FILE_MAX_DEPTH) throw source.tooDeep(key.range[0]);
    if (last === undefined) return;
    const table = path.reduce<Container>(
      (within, { name, offset }) => within.at(name, { type: "object", offset }),
      this,
    );
    table.children.push(
      property(last.name, { offset: last.offset, value: valueOf(value, source) }),
    );
  }
}

function property(
  name: string,
  { offset, value }: { readonly offset: number; readonly value: SourceNode },
): SourceNode {
  return { type: "property", offset, children: [{ type: "string", value: name, offset }, value] };
}

function valueOf(node: AST.TOMLContentNode, source: SourceText): SourceNode {
  const [offset] = node.range;
  if (node.type === "TOMLArray") {
    return { type: "array", offset, children: node.elements.map((each) => valueOf(each, source)) };
  }
  if (node.type === "TOMLInlineTable") {
    const table = new Container("object", offset);
    node.body.forEach((each) => table.add(each, source));
    return table;
  }
  const { kind, value } = node;
  if (kind === "boolean") return { type: "boolean", value, offset };
  if (kind === "string") return { type: "string", value, offset };
  const text = source.text.slice(...node.range);
  if (kind === "integer" || kind === "float") {
    // Underscores only group the digits.
    return { ...numberNode(value, text.replaceAll("_", "")), offset };
  }
  // JSON has no dates.
  return { type: "string", value: text, offset };
}
