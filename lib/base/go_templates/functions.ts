/**
 * The functions of templates: those of Go, of Goss, and of Sprig.
 * @module
 */
import { UsageError } from "../errors.ts";
import { ANY, define, type FunctionTable } from "./define.ts";
import { BUILTINS, TYPES } from "./functions/builtins.ts";
import { DATES } from "./functions/dates.ts";
import { ENCODINGS } from "./functions/encodings.ts";
import { LISTS } from "./functions/lists.ts";
import { MAPS } from "./functions/maps.ts";
import { NUMBERS, RANDOM } from "./functions/numbers.ts";
import { PATHS } from "./functions/paths.ts";
import { REGULAR_EXPRESSIONS } from "./functions/regular_expressions.ts";
import { TEXTS, WORDS } from "./functions/texts.ts";
import { SEMVER_FUNCTIONS } from "./functions/versions.ts";
import { checkTextLength } from "./limits.ts";
import type { Value } from "./values.ts";

/** What template functions may read on the machine that runs `gcheck`. */
export interface TemplateHost {
  /** `.Env`, the environment variables. */
  readonly env: Readonly<Record<string, string>>;
  /** Reads a file. Raises `UsageError`. Absent if the checks run on other machines. */
  readonly readFile?: ((path: string) => string) | undefined;
}

/** Unsupported Sprig functions. They parse, and raise an error only when they are called. */
const UNSUPPORTED = [
  "bcrypt",
  "buildCustomCert",
  "decryptAES",
  "derivePassword",
  "encryptAES",
  "genCA",
  "genCAWithKey",
  "genPrivateKey",
  "genSelfSignedCert",
  "genSelfSignedCertWithKey",
  "genSignedCert",
  "genSignedCertWithKey",
  "getHostByName",
  "htpasswd",
];

/** The functions whose result depends only on their arguments. */
export const PURE_FUNCTIONS: FunctionTable = {
  ...BUILTINS,
  ...ENCODINGS,
  ...LISTS,
  ...MAPS,
  ...NUMBERS,
  ...PATHS,
  ...REGULAR_EXPRESSIONS,
  ...TEXTS,
  ...TYPES,
  ...SEMVER_FUNCTIONS,
  ...WORDS,
};

const FUNCTIONS: FunctionTable = {
  ...PURE_FUNCTIONS,
  ...DATES,
  ...RANDOM,
  ...Object.fromEntries(UNSUPPORTED.map((name) => [
    name,
    define(ANY, () => {
      throw new UsageError(`${name} is not supported; pass its result as a variable`);
    }),
  ])),
};

/** The functions of one template. */
export class TemplateFunctions {
  readonly #ofHost: FunctionTable;

  constructor({ env, readFile = refuseFile }: TemplateHost) {
    const variable = (name: string) => (Object.hasOwn(env, name) ? env[name]! : "");
    this.#ofHost = {
      env: define(["text"], variable),
      getEnv: define(
        { fixed: ["text"], rest: "text" },
        (name, other) => variable(name) || (other ?? ""),
      ),
      expandenv: define(["text"], (text) => expand(text, variable)),
      readFile: define(["text"], (path) => readFile(path).trim()),
    };
  }

  /** Whether there is a function of this name. */
  has(name: string): boolean {
    return Object.hasOwn(this.#ofHost, name) || Object.hasOwn(FUNCTIONS, name);
  }

  /** Calls a function. Raises `UsageError` if an argument is not valid. */
  call(name: string, values: readonly Value[]): Value {
    const table = Object.hasOwn(this.#ofHost, name) ? this.#ofHost : FUNCTIONS;
    return table[name]!(name, values);
  }
}

function refuseFile(): never {
  throw new UsageError(
    "readFile works only with local-check: templates are rendered before the checks reach the " +
      "nodes; check the file's contents, or pass the value as a variable",
  );
}

/** Replaces `$NAME` and `${NAME}`. */
function expand(text: string, variable: (name: string) => string): string {
  let length = 0;
  return text.replaceAll(/\$(?:\{([^}]*)\}|([*#$@!?\d-]|\w+)|\{)/g, (_all, braced, bare) => {
    const value = variable(braced ?? bare ?? "");
    length += value.length;
    checkTextLength(length);
    return value;
  });
}
