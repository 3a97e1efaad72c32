/**
 * The input of the parser: a check file as a syntax tree, and the includes that it came through.
 * @module
 */
import type { Warning } from "../../base/errors.ts";
import type { Check } from "../../model/check.ts";
import type { Positions, SourceNode as Node } from "../../base/data_formats/source.ts";
import type { Scope, ScopeVariables } from "../variables/names.ts";

/** A parsed check file: an object keyed by check name. */
export interface CheckSource {
  readonly root: Node;
  readonly positions: Positions;
  /** Its name in problems, if there are several files. */
  readonly file?: string;
  /** The values for `{{vars.x}}`; absent if double braces have no meaning in the file. */
  readonly variables?: ScopeVariables;
  /** The include that passed parameters to this file, for messages: `web.yaml, line 3`. */
  readonly includedAt?: string | undefined;
  /**
   * Set if the file is included by an empty `for`. It then produces no checks, but patterns may refer to
   * their names.
   */
  readonly isUnused?: boolean | undefined;
  /** The enclosing includes that have a name, conditions or dependencies, the outermost first. */
  readonly within?: readonly IncludeEntry[] | undefined;
  /** Set if this source is not a file, but the last include of `within`, represented as a check. */
  readonly entry?: IncludeEntry;
  /** Called with the fields of each check whose `for` has no item. */
  readonly onEmptyLoop?: (fields: Node) => void;
  /** For a translated file: adds the properties that check files have no field for. */
  readonly amend?: (check: Check) => Check;
  /** Gets each valid check of this file, with the item of its `for`. */
  readonly onCheck?: (check: Check, item: Scope["item"]) => void;
}

/** One use of an include that has a name, conditions or dependencies. */
export interface IncludeEntry {
  /** A named include also becomes a check, which depends on all the included checks. */
  readonly isNamed: boolean;
  /** The item of its `for`. */
  readonly item?: Scope["item"];
}

/** Gets a warning: something in a file that is accepted, but probably not what its author meant. */
export type Warn = (warning: Warning) => void;
