/**
 * Defines check types: their fields, from which parsing, validation, help, the reference in docs/ and
 * the JSON Schema are derived, and their probe.
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { CheckResult, CommandOutput, FieldValue, Outcome } from "../model/check.ts";
import type { ClockOffset } from "../runtime/clock_offset.ts";
import type { Host, OutputStream } from "../runtime/host.ts";
import type { Kind } from "./kinds.ts";
import type { Matcher } from "./matcher.ts";
import { withWarnField, withWarnThresholds } from "./warn.ts";
import type { ContentAccess } from "./content_access.ts";

/** The definition of one field. */
export interface FieldDefinition<T = unknown> {
  readonly kind: Kind<T>;
  readonly required: boolean;
  /** One sentence, for help and the reference. */
  readonly summary: string;
  /** The value of an absent field. */
  readonly default?: FieldValue;
}

/** The values of a check's fields, as in its file. */
export type FieldValues = Readonly<Record<string, FieldValue>>;

/** The node that sent a batch, as the checks of the batch see it. */
export interface OriginView {
  /** Its name. */
  readonly name: string;
  /** Compares this node's clock with its clock. Rejects with `HostError` if it does not answer. */
  clockOffset(): Promise<ClockOffset>;
  /** Fetches an input that it holds, unverified. Rejects with `HostError`. */
  fetchInput?(input: StoredInput, signal: AbortSignal): Promise<Uint8Array>;
  /** Starts to send it the output of a command. */
  follow?(): OutputFollower;
}

/** The input of a command that the origin of its batch holds. */
export interface StoredInput {
  readonly sha256: string;
  /** In bytes. */
  readonly size: number;
}

/** Gets the output of a command as it arrives. */
export interface OutputFollower {
  /** The chunk is valid only during the call. */
  write(chunk: Uint8Array, stream: OutputStream): void;
  /** To be called after the last output. Never rejects. */
  end(): Promise<void>;
}

/** Replaces the secrets in the output of a command. */
export interface OutputRedactor {
  output(text: string): string;
  /** For output as it arrives. `end` passes on what was held back. */
  stream(write: (chunk: Uint8Array) => void): { write(chunk: Uint8Array): void; end(): void };
}

/** A value that outlasts a run of a check, and the daemon. It must survive JSON. */
export interface Remembered<T> {
  /** Raises `StoreError`. */
  read(): T | undefined;
  /** Never rejects: on a full disk the value lasts as long as the daemon. */
  write(value: T): Promise<void>;
}

/** What a check can remember. */
export interface CheckMemory {
  /** A value of this check of this schedule, by a fixed name; `undefined` outside a schedule. */
  own<T>(role: string): Remembered<T> | undefined;
  /** A value about the host, which all checks of the node share. */
  shared<T>(subject: string): Remembered<T>;
}

/** Arguments of a probe beside the fields of the check. */
export interface ProbeContext {
  readonly host: Host;
  /** Aborts if the check has timed out, or its batch was cancelled. */
  readonly signal: AbortSignal;
  /** As in `HostCall`: others may run meanwhile. */
  stalled?(): void;
  /** Says that what the check looks at is starting: no action may interrupt that. */
  isStarting?(): void;
  /** Adds variables to the environment of the action that may follow. */
  passToAction?(variables: Readonly<Record<string, string>>): void;
  /** Says how to read the output so far, for the result of a probe that times out or is stopped. */
  keepOutput?(read: () => CommandOutput): void;
  /** For what a command writes. The prober redacts the reason. */
  readonly redactor?: OutputRedactor | undefined;
  /** The timeout of the check. */
  readonly timeoutMs?: number;
  /** What the commands of the check have in their environment beside what actions have. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Absent without a daemon. */
  readonly origin?: OriginView | undefined;
  /** Absent without a daemon. */
  readonly memory?: CheckMemory | undefined;
  /** Absent on a node without a state directory. */
  readonly contents?: ContentAccess | undefined;
  /** Whether the check is of the role `check`: `host` then refuses some paths. */
  readonly isConfined?: boolean;
  /** The host without that confinement, for the directories above a path that the check may see. */
  readonly wholeHost?: Host;
  /** Whether this is the first look after the check's action. */
  readonly followsAction?: boolean | undefined;
  /** Whether a later check of the run restarts the services with replaced code, and names the rest. */
  readonly precedesRestart?: boolean | undefined;
  /** By field: matchers that take the place of the check's own, to see what is there. */
  readonly observers?: Readonly<Record<string, Matcher>>;
}

/** How `gcheck add` makes a check of a thing as it is now. */
export interface Addition {
  /** What `gcheck add` calls the type, if it is not its name. */
  readonly word?: string;
  /** The fields that name a thing, from how it is typed. Raises `AddressError`. */
  fieldsOf(named: string): FieldValues;
  /** The fields that expect the value of now; each must be read as a `Matcher`. */
  readonly observed: readonly string[];
  /** Further fields if the thing does not exist; without them there is no check of it then. */
  readonly missing?: FieldValues;
}

/** What a probe found, with what its command wrote and measured. */
export type ProbeOutcome =
  & Outcome
  & Pick<CheckResult, "performance" | "compared" | "output" | "validateOutput">;

/** What the differential tests in tests/oracles/ cover of a check type, for the reference. */
export interface Comparison {
  /** The real tools with their versions, such as `findmnt 2.38`. */
  readonly tools: readonly string[];
  /** Systems or cases that the type is meant for, but that no test runs. */
  readonly notTried?: readonly string[];
}

/** One check type. */
export interface CheckType {
  /** Value of `type` in a check file. */
  readonly name: string;
  /** When the check passes, one sentence, for help and the reference. */
  readonly summary: string;
  /** Fields beside the `COMMON_FIELDS`, by name, in the order of the reference. */
  readonly fields: Readonly<Record<string, FieldDefinition>>;
  /** Names of fields of which at least one is required. */
  readonly atLeastOneOf?: readonly string[];
  /** A field that the others exclude or need, with a message that follows its name. */
  conflictIn?(
    fields: FieldValues,
  ): { readonly field: string; readonly message: string } | undefined;
  /**
   * Why a field has no effect beside the others, such as `with "open: false"`; `undefined` if it has
   * one. Default: no attribute has an effect with `absent`.
   */
  whyIgnored?(field: string, fields: FieldValues): string | undefined;
  /** Set if the probe may start processes: its node then needs `--allow-run`. */
  readonly needsProcesses?: true;
  /** The command that a check with these fields runs: it needs the same rights as an action. */
  commandOf?(fields: FieldValues): string;
  /** A digest of the environment, directory and user that the check sets for it; undefined if none. */
  setupOf?(fields: FieldValues): string | undefined;
  /** The script of such a command, which the audit log records after it. */
  scriptOf?(fields: FieldValues): string | undefined;
  /** Present if `gcheck add` makes checks of this type. */
  readonly addition?: Addition;
  /** Present if its outcomes are compared with those of real tools. */
  readonly comparedWith?: Comparison;
  /** Fields of an example, for help and the reference. */
  readonly example: FieldValues;
  /**
   * Decides the outcome of a check whose `fields` are valid. If it rejects, the outcome is `error`:
   * with the message of a `HostError`, or as an internal error.
   */
  probe(fields: FieldValues, context: ProbeContext): Promise<ProbeOutcome>;
}

/** A field without which a check is not valid. */
export function required<T>(
  kind: Kind<T>,
  summary: string,
): FieldDefinition<T> & { required: true } {
  return { kind, summary, required: true };
}

/** A field that a check may leave out. */
export function optional<T>(
  kind: Kind<T>,
  summary: string,
): FieldDefinition<T> & { required: false } {
  return { kind, summary, required: false };
}

/** A field with a value of its own if a check leaves it out. */
export function withDefault<T>(
  kind: Kind<T>,
  options: { readonly default: FieldValue; readonly summary: string },
): FieldDefinition<T> & { default: FieldValue } {
  return { kind, required: false, ...options };
}

/** What the probe of a type with these fields gets. */
export type ReadFields<F> = {
  readonly [N in keyof F]: F[N] extends FieldDefinition<infer T>
    ? F[N] extends { required: true } | { default: FieldValue } ? T : T | undefined
    : never;
};

/** A check type whose probe gets the values of its fields as their kinds read them. */
export interface TypeDefinition<F> extends Omit<CheckType, "fields" | "probe"> {
  readonly fields: F;
  /** Looks at the node. Raises `HostError` if the state cannot be read, which is no failed check. */
  probe(fields: ReadFields<F>, context: ProbeContext): Promise<ProbeOutcome>;
}

const RUNNING = new AsyncLocalStorage<ProbeContext>();

/** The context of the probe that the caller is a part of; `undefined` outside a probe. */
export function currentProbe(): ProbeContext | undefined {
  return RUNNING.getStore();
}

/** Defines a check type. */
export function defineCheckType<F extends Readonly<Record<string, FieldDefinition>>>(
  definition: TypeDefinition<F>,
): CheckType {
  const all = withWarnField(definition.fields) as F;
  return {
    ...definition,
    fields: all,
    probe: async (fields, context) =>
      await RUNNING.run(
        context,
        definition.probe,
        { ...withWarnThresholds(readFields(all, fields)), ...context.observers },
        context,
      ),
  };
}

/** What absent fields are read as: the same for all checks. */
const ABSENT = new WeakMap<object, Readonly<Record<string, unknown>>>();

/** Reads the values of fields, which must be valid; an absent one has its default. */
export function readFields<F extends Readonly<Record<string, FieldDefinition>>>(
  definitions: F,
  fields: FieldValues,
): ReadFields<F> {
  const given = Object.entries(fields).filter(([name]) => Object.hasOwn(definitions, name));
  const absent = absentFields(definitions);
  if (given.length === 0) return absent as ReadFields<F>;
  const read = given.map(([name, value]) => [name, definitions[name]?.kind.read(value)]);
  return { ...absent, ...Object.fromEntries(read) };
}

function absentFields(definitions: CheckType["fields"]): Readonly<Record<string, unknown>> {
  const known = ABSENT.get(definitions);
  if (known !== undefined) return known;
  const read = Object.entries(definitions).map(([name, { kind, default: value }]) => [
    name,
    value === undefined ? undefined : kind.read(value),
  ]);
  const absent = Object.fromEntries(read);
  ABSENT.set(definitions, absent);
  return absent;
}
