/**
 * How the files of another program, such as Goss, become checks.
 * @module
 */
import type { CheckSource, Warn } from "../check_source.ts";
import type { Variables } from "../../variables/names.ts";
import type { FileAccess } from "./paths.ts";
import type { SourceText } from "../../../base/data_formats/source.ts";

/** Reads the files of another program as checks. */
export interface Translator {
  /** Whether a text is in the format of that program. */
  recognizes(text: string): boolean;
  /** The checks of a file, and of those that it includes. Rejects as `loadChecks` does. */
  load(file: ReadFile, context: TranslatorContext): Promise<readonly CheckSource[]>;
}

/** The context in which the file of another program is translated. */
export interface TranslatorContext {
  /** Reads included files. */
  readonly access: FileAccess;
  readonly variables: Variables;
  /** A warning without a `file` is about the file that is translated. */
  readonly warn: Warn;
}

/** A file whose text was read. */
export interface ReadFile {
  /** `-` is stdin. */
  readonly path: string;
  readonly source: SourceText;
}
