/**
 * The secrets of a node, which checks use as `{{secrets.NAME}}`.
 *
 * Invariants:
 * - A check contains only placeholders on its way through the pipeline, so the policy, the audit log and the
 *   journal never see a value.
 * - Only the validation, the probe, the repair and the action get the values (`Revealed.real`), and
 *   everything that they return is redacted. Very short values are not redacted: see `NAMED_LEAST_LENGTH` and
 *   `OTHER_LEAST_LENGTH`.
 * - A secret whose file has become unreadable is still redacted. So are the latest earlier values of a secret
 *   that has changed (`keepLatestValues`).
 * - A confined check cannot use secrets. The results of every check are searched for all secrets.
 * - With secrets, `fingerprint` is a keyed hash or has only placeholders, so it can be stored.
 * @module
 */
import { Buffer } from "node:buffer";
import { HostError } from "../../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES, REASON_MAX_BYTES } from "../../base/limits.ts";
import { trimDirectorySuffix } from "../../base/paths.ts";
import { isBinarySecret, keepLatestValues, secretAsText } from "../../base/secret_text.ts";
import { truncateUtf8, utf8Length } from "../../base/utf8.ts";
import {
  type ActionResult,
  type Check,
  type FieldValue,
  isSuccess,
  listReferencedNames,
  type Outcome,
  type Probed,
} from "../../model/check.ts";
import { HIDDEN, listUrlPasswords } from "../../model/passwords.ts";
import type { NamedVersion } from "../../model/secret_versions.ts";
import { INPUT } from "../probes/command_input.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import { checkForViewers, privateValues } from "../fields/private_fields.ts";
import { checkType } from "../registry.ts";
import type { NamedValue, ReadSecrets, SecretFiles } from "../../base/platform/host.ts";
import { expressionIn } from "../probes/text/line_patterns.ts";
import { fillChecks } from "../variables/node.ts";
import { grouped } from "../variables/secret_text.ts";
import { findSettingValues, listFragments, listPrintableParts } from "./parts.ts";
import { type KnownValues, redactText, selectValues } from "./redact_text.ts";
import { Redacted, type RedactedOptions, RedactedStream } from "./redactor.ts";
import { withoutStaleCodes } from "../../model/outcome_code.ts";
import { editReason } from "../../model/private_span.ts";

/** The minimum length for redacting a password, or a part of a secret that the check uses. */
const NAMED_LEAST_LENGTH = 4;
/** Other values are redacted from this length: a short one may equal an ordinary word. */
const OTHER_LEAST_LENGTH = 8;
/** A longer private value of a check is assumed to be the content of a file, and is not redacted. */
const PRIVATE_MAX_LENGTH = 4_096;

/** The maximum size of a file with `secret: true` whose lines are redacted. */
const CONFIDENTIAL_MAX_LENGTH = 64 * 1024;

const NO_FILES: SecretFiles = { directories: [], files: new Map() };

/** An earlier value of a secret. */
interface EarlierValue {
  readonly name: string;
  readonly redacted: Redacted;
  /** The forms to redact for a check that uses this secret. Computed on first use. */
  named?: readonly Redacted[];
}

/** Reads the secrets again for each run, so that a changed file takes effect immediately. */
export class Secrets {
  readonly #read: ReadSecrets | undefined;
  #last = new SecretValues(NO_FILES);
  /** The reads in progress, by the names that they wait for: the checks of a run share them. */
  readonly #reading = new Map<string, Promise<SecretValues>>();

  /** Without `read` there are no secrets. */
  constructor(read: ReadSecrets | undefined) {
    this.#read = read;
  }

  /** As `SecretValues.reveal`, with the values as they are now. Never rejects. */
  async reveal(
    check: Check,
    versions?: readonly NamedVersion[],
  ): Promise<Revealed> {
    return (await this.#current(secretNames(check), versions)).reveal(check);
  }

  #current(
    names: readonly string[],
    versions?: readonly NamedVersion[],
  ): SecretValues | Promise<SecretValues> {
    if (this.#read === undefined) return this.#last;
    const key = JSON.stringify([names, versions]);
    const reading = this.#reading.get(key) ?? this.#read(names, versions).then((files) => {
      this.#reading.delete(key);
      this.#last = this.#last.after(files);
      return this.#last;
    });
    this.#reading.set(key, reading);
    return reading;
  }
}

/** The secrets at one time. */
export class SecretValues {
  readonly #files: SecretFiles;
  /** The current values, which are redacted even for checks that do not use them. */
  readonly #redacted = new Map<string, { value: string } & Omit<EarlierValue, "name">>();
  /** The previous values of each secret, which a file, a service or a log may still contain. */
  readonly #former = new Map<string, readonly string[]>();
  /** The previous values and `SecretFiles.others`, keyed by value. Current values are left out. */
  readonly #earlier = new Map<string, EarlierValue>();

  constructor(files: SecretFiles) {
    this.#files = files;
  }

  /** The values to redact for every check. */
  get all(): Redacted[] {
    return [...this.#redacted.values(), ...this.#earlier.values()].map((each) => each.redacted);
  }

  /** The secrets after a new read of their files. A secret that could not be read is still redacted. */
  after(files: SecretFiles): SecretValues {
    const next = new SecretValues(files);
    for (const [name, known] of this.#redacted) {
      if (files.problem !== undefined || files.files.has(name)) next.#redacted.set(name, known);
    }
    for (const [name, values] of files.former ?? []) next.#former.set(name, values);
    for (const [name, values] of files.problem === undefined ? [] : this.#former) {
      if (!next.#former.has(name)) next.#former.set(name, values);
    }
    for (const [name, value] of files.files) {
      const last = this.#redacted.get(name)?.value;
      const changed = typeof value === "string" && last !== undefined && value !== last
        ? [last]
        : [];
      const known = [...this.#former.get(name) ?? [], ...changed, ...files.former?.get(name) ?? []];
      if (known.length > 0) next.#former.set(name, keepLatestValues(known));
      if (typeof value !== "string" || next.#redacted.get(name)?.value === value) continue;
      next.#redacted.set(name, { value, redacted: unnamedValue(value, placeholderOf(name)) });
    }
    const former = [...next.#former].flatMap(([name, all]) =>
      all.map((value) => ({ name, value }))
    );
    for (const { name, value } of [...former, ...files.others ?? []]) {
      if (next.#redacted.get(name)?.value === value) continue;
      const known = next.#earlier.get(value) ?? this.#earlier.get(value);
      next.#earlier.set(
        value,
        known?.name === name ? known : { name, redacted: unnamedValue(value, formerOf(name)) },
      );
    }
    return next;
  }

  /** Fills in the secrets of a check from `fillChecks`. A missing secret becomes the check's `problem`. */
  reveal(check: Check): Revealed {
    const { files, problem, directories } = this.#files;
    const redacted = [...this.#listWritten(check), ...this.all];
    const names = secretNames(check);
    if (check.source === undefined || names.length === 0) {
      return new Revealed({ check, real: check, redacted });
    }
    const padded = names.find((name) => isPadded(files.get(name)));
    const note = padded &&
      `the file of ${placeholderOf(padded)} ends with a blank or an empty line, ` +
        "which is a part of the secret";
    const failed = (problem: string) =>
      new Revealed({ check: { ...check, problem }, real: check, redacted, note });
    const secrets = new Map<string, string>();
    const binary: string[] = [];
    for (const name of names) {
      const value = files.get(name) ?? (problem && new HostError(problem));
      if (value instanceof HostError) {
        return failed(`${placeholderOf(name)} is not known: ${value.message}`);
      }
      if (value === undefined) continue;
      secrets.set(name, secretAsText(value));
      if (isBinarySecret(value)) binary.push(name);
    }
    const { check: sent, values } = check.source;
    // Fill in random words that need no quoting, and then replace them with placeholders. A command thus
    // keeps the form in which it was written.
    const word = `x${crypto.randomUUID().replaceAll("-", "")}`;
    const words = new Map(secrets.keys().map((name) => [name, `${word}${names.indexOf(name)}x`]));
    const options = { validates: false, secretsDirectory: directories[0] };
    const [worded = sent] = fillChecks([sent], { ...values, secrets: words }, options);
    if (worded.problem !== undefined) return failed(worded.problem);
    const unquoted = `is not valid with ${names.map(placeholderOf).join(", ")}`;
    const [real = sent] = fillChecks([sent], { ...values, secrets }, { unquoted });
    if (real.problem !== undefined) return failed(real.problem);
    const { fields, action, onlyIf } = worded;
    const written = JSON.stringify({ fields, action, onlyIf }).replace(
      new RegExp(`${word}(\\d+)x`, "g"),
      (_, index) => JSON.stringify(placeholderOf(names[index]!)).slice(1, -1),
    );
    const shown = { ...worded, ...JSON.parse(written) };
    const inputs = findBinaryInputs(shown, binary);
    if (typeof inputs === "string") return failed(inputs);
    const bytes = Object.fromEntries(
      inputs.map((field) => [field, { base64: real.fields[field]! }]),
    );
    const hasGroups = written.includes(grouped("").slice(0, -1));
    const named = [...secrets].flatMap(([name, text]) => [
      ...this.#listNamedForms(name),
      ...hasGroups ? [new Redacted(grouped(text), placeholderOf(name), NAMED_LEAST_LENGTH)] : [],
    ]);
    const former = [...this.#earlier].flatMap(([value, earlier]) => {
      if (!names.includes(earlier.name) || value.length < NAMED_LEAST_LENGTH) return [];
      earlier.named ??= listNamedForms(value, formerOf(earlier.name));
      return earlier.named;
    });
    const patterns = rewrittenPatterns(probedValues(real), probedValues(shown));
    return new Revealed({
      check: shown,
      real: { ...real, fields: { ...real.fields, ...bytes } },
      redacted: [...patterns, ...named, ...former, ...redacted],
      note,
      digest: this.#files.digest,
      values: Array.from(secrets, ([name, value]) => ({ name, value })),
    });
  }

  /** The secrets in the file that a check reads. They are redacted as if it used them, even short ones. */
  #listWritten({ fields }: Check): Redacted[] {
    const { files, others = [] } = this.#files;
    return others.filter((each) => "path" in each && each.path === fields.path)
      .flatMap(({ name, value }) =>
        files.get(name) === value
          ? this.#listNamedForms(name)
          : listNamedForms(value, formerOf(name))
      );
  }

  /** The forms last as long as the value, since each compiles a large regular expression. */
  #listNamedForms(name: string): readonly Redacted[] {
    const list = () => listNamedForms(this.#files.files.get(name) as string, placeholderOf(name));
    const known = this.#redacted.get(name);
    if (known === undefined) return list();
    known.named ??= list();
    return known.named;
  }
}

/** A check with its secrets, and the means to keep them and its passwords out of its results. */
export class Revealed {
  /** With placeholders. */
  readonly check: Check;
  /** With the values. */
  readonly real: Check;
  /** The secrets that it names. */
  readonly values: readonly NamedValue[];
  /** The values to redact in everything that the check reports. */
  readonly secrets: readonly Redacted[];
  readonly #note: string | undefined;
  readonly #digest: SecretFiles["digest"];
  #passwords: readonly Redacted[] | undefined;
  #run: KnownValues | undefined;
  #openText: string | undefined;

  /** `note` is a likely cause of a failure, and follows its reason. */
  constructor(
    parts: {
      check: Check;
      real: Check;
      redacted: readonly Redacted[];
      note?: string | undefined;
      digest?: SecretFiles["digest"];
      values?: readonly NamedValue[];
    },
  ) {
    this.#digest = parts.digest;
    this.#note = parts.note;
    this.check = parts.check;
    this.real = parts.real;
    this.secrets = parts.redacted;
    this.values = parts.values ?? [];
  }

  /** The fields that every token may read, as JSON. */
  get openText(): string {
    this.#openText ??= JSON.stringify(probedValues(checkForViewers(this.check)));
    return this.#openText;
  }

  /** Registers the values of its run, which are then redacted before the probe truncates or stores a text. */
  alsoRedact(run: KnownValues): void {
    this.#run = run;
  }

  /** A value that can be stored to detect a change of the fields. With secrets, it is a keyed hash. */
  get fingerprint(): FieldValue {
    return this.#digest?.(JSON.stringify(this.real.fields)) ?? this.check.fields;
  }

  /** The fields with the values, of the check or of its `only_if`. */
  fieldsOf({ fields }: Probed): Probed["fields"] {
    const { onlyIf } = this.real;
    const isCondition = fields !== this.check.fields && onlyIf?.type === "check";
    return isCondition ? onlyIf.check.fields : this.real.fields;
  }

  /** Whether a field of the check or of its `only_if` has a secret; with `key`, that entry of a map. */
  hasSecret({ fields }: Probed, field: string, key?: string): boolean {
    if (this.real === this.check) return false;
    const whole = fields[field] ?? null;
    const value = key !== undefined && isObject(whole) ? whole[key] ?? whole : whole;
    return JSON.stringify(value).includes("{{secrets.");
  }

  /** Redacts a reason, and limits it to `REASON_MAX_BYTES`. */
  reason(reason: string): string {
    const short = truncateUtf8(reason, REASON_MAX_BYTES).text;
    const isCut = utf8Length(short) > REASON_MAX_BYTES - 4;
    const openText = () => this.openText;
    const redacted = redactText(short, "message", this.#known(), { isCut, openText });
    return truncateUtf8(redacted, REASON_MAX_BYTES).text;
  }

  /** Redacts the reason of an outcome, and appends the note to a failure. */
  outcome(outcome: Outcome): Outcome {
    if (outcome.reason === undefined) return outcome;
    const redacted = editReason(outcome, (text) => this.reason(text));
    const { reason = "" } = redacted;
    const noted = this.#note === undefined || isSuccess(outcome)
      ? reason
      : truncateUtf8(`${reason}; ${this.#note}`, REASON_MAX_BYTES).text;
    return withoutStaleCodes({ ...redacted, reason: noted });
  }

  /** The result of the action, redacted. */
  action(action: ActionResult): ActionResult {
    const { end } = action;
    const redacted = redactText(action.output, "message", this.#known(), { isCut: true });
    const { text, droppedBytes } = truncateUtf8(redacted, ACTION_OUTPUT_MAX_BYTES);
    return {
      ...action,
      // `survivors` lists the command lines of processes, which may contain secrets.
      ...("survivors" in end && end.survivors !== undefined &&
        { end: { ...end, survivors: this.reason(end.survivors) } }),
      output: text,
      droppedBytes: action.droppedBytes + droppedBytes,
    };
  }

  /** The output of a command or a line of a log, without secrets. */
  output(text: string): string {
    return redactText(text, "content", this.#known(), { isCut: true });
  }

  /**
   * Redacts output as it arrives. If the user did not ask for the output, the check's passwords are hidden
   * too.
   */
  stream(write: (chunk: Uint8Array) => void): RedactedStream {
    const kind = this.check.isOutputUnasked ? "message" : "requested";
    // Most commands pass, so the values of the run are applied only to the output that a result keeps.
    return new RedactedStream(selectValues(kind, this.#knownWith(undefined)), write);
  }

  #known(): KnownValues {
    return this.#knownWith(this.#run);
  }

  #knownWith(run: KnownValues | undefined): KnownValues {
    return {
      secrets: () => [...this.secrets, ...run?.secrets() ?? []],
      lines: () => run?.lines() ?? [],
      passwords: () => {
        this.#passwords ??= listOwnValues(this.check);
        return [...this.#passwords, ...run?.passwords() ?? []];
      },
    };
  }
}

/** The `{{env.NAME}}` values and the passwords of a check, as the other checks of its run hide them. */
export function listSharedPasswords(check: Check): Redacted[] {
  const passwords = privateValues(check).filter(({ isPassword }) => isPassword)
    .flatMap(({ text }) => listPrintedForms(text)).map((text) => ({ text, placeholder: HIDDEN }));
  return [...listVariables(check), ...passwords]
    .filter(({ text }) => text.length >= OTHER_LEAST_LENGTH)
    .map(({ text, placeholder }) =>
      new Redacted(text, placeholder, OTHER_LEAST_LENGTH, {
        isUnrelated: true,
        parts: listPasswordParts(text),
      })
    );
}

/** The lines of the file of a check with `secret: true`, which a service or another check may quote. */
export function listConfidentialLines(check: Check): Redacted[] {
  if (check.fields.secret !== true) return [];
  const written = [check.fields.lines ?? []].flat()
    .flatMap((item) => isObject(item) ? [item.line, item.block] : [item])
    .filter((text) => typeof text === "string");
  // With one setting on each line, its value is also found alone.
  const values = JSON.stringify(check.fields.values ?? {}, undefined, 1);
  return [...privateValues(check).map(({ text }) => text), written.join("\n"), values]
    .filter(({ length }) => length >= OTHER_LEAST_LENGTH && length <= CONFIDENTIAL_MAX_LENGTH)
    .map((text) => new Redacted(text, HIDDEN, OTHER_LEAST_LENGTH, findParts(text)));
}

function secretNames({ source }: Check): string[] {
  return source === undefined ? [] : listReferencedNames(source.check, "secrets");
}

/**
 * Finds the input fields that consist of exactly one binary secret. Returns an error message if a binary
 * secret is used anywhere else.
 */
function findBinaryInputs(shown: Check, binary: readonly string[]): string[] | string {
  if (binary.length === 0) return [];
  const kinds = checkType(shown.type)?.fields ?? {};
  const inputs = Object.keys(shown.fields).filter((field) =>
    kinds[field]?.kind === INPUT &&
    binary.some((name) => shown.fields[field] === placeholderOf(name))
  );
  const others = Object.entries(shown.fields).filter(([field]) => !inputs.includes(field));
  const rest = JSON.stringify([others, shown.action, shown.onlyIf]);
  const misplaced = binary.find((name) => rest.includes(placeholderOf(name)));
  return misplaced === undefined
    ? inputs
    : `${placeholderOf(misplaced)} is binary, so it must be ` +
      "the whole content of file_equals, or the whole stdin of a command";
}

/** Whether a secret is one line with white space after it, which is seldom meant. */
function isPadded(value: string | HostError | undefined): boolean {
  return typeof value === "string" && /\s/.test(value.at(-1) ?? "") && !value.trim().includes("\n");
}

function placeholderOf(name: string): string {
  return `{{secrets.${name}}}`;
}

function formerOf(name: string): string {
  return `(former ${placeholderOf(name)})`;
}

/** The form of a secret to redact for a check that does not use it. */
function unnamedValue(value: string, placeholder: string): Redacted {
  const searched = value.length < OTHER_LEAST_LENGTH ? "" : value;
  const options = { ...findParts(searched), isUnrelated: true };
  return new Redacted(secretAsText(searched), placeholder, OTHER_LEAST_LENGTH, options);
}

/** The forms of a secret to redact for a check that uses it. */
function listNamedForms(value: string, placeholder: string): Redacted[] {
  // A reason names a file without the slash at its end.
  const paths = value.startsWith("/") && value.endsWith("/") ? [trimDirectorySuffix(value)] : [];
  return [
    new Redacted(secretAsText(value), placeholder, NAMED_LEAST_LENGTH, findParts(value)),
    ...[...urlForms(value), ...paths].map((text) =>
      new Redacted(text, placeholder, NAMED_LEAST_LENGTH)
    ),
  ];
}

/** What a program may print in place of the whole text of a secret. */
function findParts(value: string): RedactedOptions {
  if (!isBinarySecret(value)) return findSettingValues(value);
  const bytes = Buffer.from(secretAsText(value), "base64");
  return { bytes, parts: [new TextDecoder().decode(bytes).trim(), ...listPrintableParts(bytes)] };
}

/** The fields of a check and of its `only_if`. */
function probedValues({ fields, onlyIf }: Check): FieldValue {
  return [fields, onlyIf?.type === "check" ? onlyIf.check.fields : null];
}

/**
 * Finds line patterns that were rewritten as regular expressions because a secret begins with a special
 * character. They are redacted whole, since the rewritten form would reveal something about the secret.
 */
function rewrittenPatterns(real: FieldValue, shown: FieldValue | undefined): Redacted[] {
  if (!real || !shown || typeof real !== "object" || typeof shown !== "object") return [];
  const others = new Map<string, FieldValue>(Object.entries(shown));
  return Object.entries(real).flatMap(([key, each]) => {
    const other = others.get(key);
    if (typeof each !== "string" || typeof other !== "string") {
      return rewrittenPatterns(each, other);
    }
    const isRewritten = Array.isArray(real) && expressionIn(each) !== undefined &&
      expressionIn(other) === undefined;
    return isRewritten ? [new Redacted(each, other, NAMED_LEAST_LENGTH)] : [];
  });
}

/** What a reason shows of a secret that is a URL. */
function urlForms(value: string): string[] {
  const url = value.includes("://") ? URL.parse(value) : null;
  if (url === null) return [];
  const { href } = Object.assign(new URL(url), { username: "", password: "" });
  return [href, url.password, url.pathname + url.search]
    .filter(({ length }) => length >= NAMED_LEAST_LENGTH);
}

/** The `{{env.NAME}}` values and all private values of a check, as it hides them itself. */
function listOwnValues(check: Check): Redacted[] {
  const variables = listVariables(check).map((each) => ({ ...each, least: NAMED_LEAST_LENGTH }));
  const written = privateValues(check).flatMap(({ text: value, isPassword }) => {
    const least = isPassword ? NAMED_LEAST_LENGTH : OTHER_LEAST_LENGTH;
    return listPrintedForms(value).map((text) => ({ text, placeholder: HIDDEN, least }));
  });
  return [...variables, ...written].filter(({ text, least }) => text.length >= least)
    .map(({ text, placeholder, least }) => {
      const parts = least === NAMED_LEAST_LENGTH ? listPasswordParts(text) : [];
      return new Redacted(text, placeholder, least, { parts });
    });
}

/** What a program may print of a password, or of a URL that has one. */
function listPasswordParts(text: string): string[] {
  return [text, ...listUrlPasswords(text)].flatMap((each) => [each, ...listFragments(each)]);
}

function listVariables({ source }: Check): { text: string; placeholder: string }[] {
  if (source === undefined) return [];
  return listReferencedNames(source.check, "env")
    .map((name) => ({ text: source.values.env?.get(name) ?? "", placeholder: `{{env.${name}}}` }));
}

/** A value that is only a placeholder need not be redacted. */
const ONLY_PLACEHOLDER = /^\s*\{\{(?:secrets|env)\.[^\s}]+\}\}\s*$/;

/** A server or a program repeats a password without its quotes, scheme or encoding. */
function listPrintedForms(text: string): string[] {
  if (ONLY_PLACEHOLDER.test(text)) return [];
  const bare = text.replace(/^(?:Bearer|Basic) +|^(['"])([^]*)\1$/i, "$2");
  const decoded = new URLSearchParams(`a=${text}`).get("a")!;
  return [...new Set([text, bare, decoded])].filter(({ length }) => length <= PRIVATE_MAX_LENGTH);
}
