/**
 * Connects the translator of Goss files to the settings and the machine of `gcheck`.
 * @module
 */
import type {
  ReadFile,
  Translator,
  TranslatorContext,
} from "../checks/language/files/translator.ts";
import type { CheckSource } from "../checks/language/check_source.ts";
import { readTemplateFile } from "../base/deno/storage/check_file.ts";
import { isGossFile } from "../checks/language/goss/recognize.ts";
import type { SettingsWith } from "./client_flags.ts";

/**
 * Values of `-var` that the user probably means as false. They are strings, so a template treats them as
 * true.
 */
const LOOKS_FALSE = /^(false|no|off|0)$/i;

/** Translates Goss files; the translator is loaded on first use. */
export class GossFiles implements Translator {
  readonly #settings: SettingsWith<"variables">;
  readonly #environment: Readonly<Record<string, string>>;
  #isUsed = false;

  /** `environment` has the environment variables that Goss templates can read. */
  constructor(settings: SettingsWith<"variables">, environment: Readonly<Record<string, string>>) {
    this.#settings = settings;
    this.#environment = environment;
  }

  /** Whether one of the files that were loaded is a Goss file. */
  get isUsed(): boolean {
    return this.#isUsed;
  }

  /** Whether a text is a Goss file. */
  recognizes(text: string): boolean {
    return isGossFile(text);
  }

  /** The checks of a Goss file. Rejects with `CheckFileError`. */
  async load(file: ReadFile, context: TranslatorContext): Promise<readonly CheckSource[]> {
    const { access, variables: vars, warn } = context;
    const { command, variables: texts = {} } = this.#settings;
    for (const [name, text] of this.#isUsed ? [] : Object.entries(texts)) {
      if (!LOOKS_FALSE.test(String(text))) continue;
      const typed = `{"${name}": ${text === "0" ? 0 : false}}`;
      const message = `-var ${name}=${text} is a string, which counts as true in a template; ` +
        `for a boolean or a number, give -vars-inline '${typed}'`;
      warn({ message });
    }
    this.#isUsed = true;
    const { loadGossFile } = await import("../checks/language/goss/load.ts");
    const local = command === "local-check" && {
      directory: (await import("../base/deno/host/helper.ts")).workingDirectory(),
      readFile: readTemplateFile,
    };
    const env = this.#environment;
    const isStrict = command === "validate";
    return await loadGossFile(file, { access, vars, warn, env, isStrict, ...local });
  }
}
