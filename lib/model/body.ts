/**
 * A batch's body: what the nodes are to do. The client encodes it once; these bytes are signed, sent
 * and journalled, and each node decodes them once to run them.
 * @module
 */
import { WireError } from "../base/errors.ts";
import { keepingLastResult } from "../base/last_result.ts";
import { BATCH_BODY_MAX_BYTES, CHECKS_MAX, NAME_MAX_BYTES } from "../base/limits.ts";
import {
  boolean,
  checked,
  type Codec,
  decodeMessage,
  dictionary,
  encodeMessage,
  list,
  mapped,
  oneOf,
  optional,
  taggedRow,
  text,
  trailing,
} from "../base/msgpack_codec.ts";
import type { Check, LongIntegers, Meta } from "./check.ts";
import { CHECK, META } from "./check_codec.ts";
import { findGroupCycle } from "./change_groups.ts";
import { dependencyOrder, unknownDependencies } from "./dependencies.ts";
import { GUARD, type Guard } from "./guard.ts";
import { KEY_OPERATION, type KeyOperation } from "./key_operation.ts";
import { TAG_CHANGES, type TagChange, tagsLabel } from "./tag_change.ts";

/**
 * What the nodes are to do: run checks with their actions, do a dry run of checks, change their tags, or
 * change or list their encryption keys.
 *
 * A dry run is a separate type and not a flag of `checks`, because earlier versions would ignore a flag and
 * run the actions. A node that does not know the type cannot read the body. For the same reason, checks with
 * a guard are sent as the type `guarded`.
 */
export type BatchBody =
  | {
    readonly type: "checks";
    readonly checks: readonly Check[];
    readonly guard?: Guard;
    /** Set by `run -same`. Only the readers of the results use it, and earlier releases skip it. */
    readonly isCompared?: boolean;
  }
  | {
    readonly type: "dry_run";
    readonly checks: readonly Check[];
    /** Set by `-diff`. */
    readonly showsFiles?: boolean;
    /** Set by `gcheck rollback`. Earlier releases skip it. */
    readonly isRollback?: boolean;
  }
  | {
    /** A dry run with `showsFiles` of the checks that the members have stored for a schedule. */
    readonly type: "stored_dry_run";
    readonly schedule: string;
    /** The SHA-256 of the checks, so that a signature covers them too. */
    readonly digest: string;
  }
  | { readonly type: "tags"; readonly changes: readonly TagChange[] }
  | { readonly type: "keys"; readonly operation: KeyOperation };

const CHECKS = checked(list(CHECK, CHECKS_MAX), withValidNames);

/**
 * The `meta` of the checks is sent in a separate list, and so is the field `enabled_as` of services. Earlier
 * releases skip these lists, whereas they would refuse a check with an unknown setting or field.
 */
interface SentChecks {
  readonly checks: readonly Check[];
  readonly metas?: readonly (Meta | undefined)[];
  readonly furtherFields?: readonly (Meta | undefined)[];
  readonly isCompared?: boolean;
  readonly longIntegers?: readonly (LongIntegers | undefined)[];
}
type SentBody =
  | Extract<BatchBody, { readonly type: "keys" | "tags" | "stored_dry_run" }>
  | { readonly type: "checks" } & SentChecks
  | { readonly type: "guarded"; readonly guard: Guard } & SentChecks
  | Extract<BatchBody, { readonly type: "dry_run" }> & SentChecks;

const BESIDE = optional(list(optional(META), CHECKS_MAX));
const WITH_CHECKS = {
  checks: CHECKS,
  metas: BESIDE,
  furtherFields: BESIDE,
  isCompared: optional(boolean),
};

/** Comes last in each row, except for trailing items. */
const LONG_INTEGERS = {
  longIntegers: optional(
    list(optional(dictionary(oneOf(["number", "string"] as const))), CHECKS_MAX),
  ),
};

const BODY: Codec<BatchBody> = mapped<BatchBody, SentBody>(
  taggedRow<SentBody, "type">("type", {
    checks: { ...WITH_CHECKS, ...LONG_INTEGERS },
    guarded: { guard: GUARD, ...WITH_CHECKS, ...LONG_INTEGERS },
    dry_run: {
      ...WITH_CHECKS,
      showsFiles: optional(boolean),
      ...LONG_INTEGERS,
      isRollback: trailing(boolean),
    },
    keys: { operation: KEY_OPERATION },
    tags: { changes: TAG_CHANGES },
    stored_dry_run: {
      schedule: text({ min: 1, max: NAME_MAX_BYTES }),
      digest: text({ min: 64, max: 64 }),
    },
  }),
  {
    write: (body) => {
      if (!("checks" in body)) return body;
      const guard = body.type === "checks" && body.guard;
      return {
        ...guard ? { type: "guarded", guard } : { type: body.type },
        ...separated(body.checks),
        ...(body.type === "checks" && body.isCompared && { isCompared: true }),
        ...(body.type === "dry_run" && body.showsFiles && { showsFiles: true }),
        ...(body.type === "dry_run" && body.isRollback && { isRollback: true }),
      };
    },
    read: (body) => {
      if (!("checks" in body)) return body;
      const checks = joined(body);
      if (body.type === "dry_run") {
        const { type, showsFiles, isRollback } = body;
        return { type, checks, ...showsFiles && { showsFiles }, ...isRollback && { isRollback } };
      }
      const compared = body.isCompared && { isCompared: true };
      return "guard" in body
        ? { type: "checks", checks, guard: body.guard, ...compared }
        : { type: body.type, checks, ...compared };
    },
  },
);

/** Omits absent flags at the end, so that the same checks have the same bytes in all releases. */
const SHORTEST_BODY: Codec<BatchBody> = {
  ...BODY,
  encode(body) {
    const items = BODY.encode(body);
    if (!("checks" in body) || !Array.isArray(items) || items.at(-1)) return items;
    if (items.at(-2)) return items.slice(0, -1);
    return items.slice(0, body.type === "dry_run" ? -3 : -2);
  },
};

function separated(checks: readonly Check[]): SentChecks {
  const parts = checks.map((check) => {
    if (check.type !== "service" || !("enabled_as" in check.fields)) return { check };
    const { enabled_as = null, ...fields } = check.fields;
    return { check: { ...check, fields }, further: { enabled_as } };
  });
  const metas = checks.map(({ meta }) => meta);
  const furtherFields = parts.map(({ further }) => further);
  const longIntegers = checks.map((check) => check.longIntegers);
  return {
    checks: parts.map(({ check }) => check),
    ...(metas.some(Boolean) && { metas }),
    ...(furtherFields.some(Boolean) && { furtherFields }),
    ...(longIntegers.some(Boolean) && { longIntegers }),
  };
}

function joined({ checks, metas = [], furtherFields = [], ...sent }: SentChecks): readonly Check[] {
  return checks.map((check, index) => {
    const meta = metas[index];
    const further = furtherFields[index];
    const longIntegers = sent.longIntegers?.[index];
    if ((meta ?? further ?? longIntegers) === undefined) return check;
    return {
      ...check,
      fields: { ...check.fields, ...further },
      ...(meta && { meta }),
      ...(longIntegers && { longIntegers }),
    };
  });
}

/** A body's bytes. */
export function encodeBody(body: BatchBody): Uint8Array<ArrayBuffer> {
  return encodeMessage(SHORTEST_BODY, body);
}

/**
 * Reads a body. Check types and fields that this version does not know are kept: running them yields
 * `error`. Raises `WireError`.
 */
export const decodeBody: (bytes: Uint8Array) => BatchBody = keepingLastResult((bytes) =>
  decodeMessage(bytes, { codec: BODY, what: "a batch's body", maxBytes: BATCH_BODY_MAX_BYTES })
);

/** A summary of a body: the names of its checks, or the step of a key change. */
export type BodySummary =
  | {
    readonly type: "checks";
    readonly names: readonly string[];
    readonly dryRun?: boolean;
    /** Set if a check has an action or a repair. */
    readonly hasActions?: boolean;
  }
  | { readonly type: "keys"; readonly step?: KeyOperation["type"] }
  | { readonly type: "unreadable" };

/** Summarizes a body. */
export function summaryOf(body: ReadBody): BodySummary {
  switch (body.type) {
    case "unreadable":
      return { type: "unreadable" };
    case "checks":
      return {
        type: "checks",
        names: body.checks.map(({ name }) => name),
        ...body.checks.some(({ action }) => action !== undefined) && { hasActions: true },
      };
    case "dry_run":
      return { type: "checks", names: body.checks.map(({ name }) => name), dryRun: true };
    case "stored_dry_run":
      return { type: "checks", names: [`schedule ${body.schedule}`], dryRun: true };
    case "tags":
      return { type: "checks", names: [tagsLabel(body.changes)] };
    case "keys":
      return { type: "keys", step: body.operation.type };
    default:
      return body satisfies never;
  }
}

/** The guard of a body, if it has one. */
export function guardOf(body: ReadBody): Guard | undefined {
  return body.type === "checks" ? body.guard : undefined;
}

/** A body as it was read, or why this version cannot read it. */
export type ReadBody = BatchBody | { readonly type: "unreadable"; readonly reason: string };

/** Reads a body that came from another node, which may be of another version. */
export function readBody(bytes: Uint8Array): ReadBody {
  try {
    return decodeBody(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { type: "unreadable", reason: error.message };
  }
}

/** Results are told apart by their check's name, and checks depend on others by name. */
function withValidNames(checks: readonly Check[], at: string): readonly Check[] {
  if (checks.length === 0) {
    throw new WireError("malformed", `${at} must contain at least one check`);
  }
  const names = new Set<string>();
  for (const { name } of checks) {
    if (names.has(name)) {
      throw new WireError("malformed", `${at} contains two checks named ${JSON.stringify(name)}`);
    }
    names.add(name);
  }
  const [unknown] = checks.flatMap((check) => unknownDependencies(check, names));
  const { cycle = findGroupCycle(checks) } = dependencyOrder(checks);
  if (unknown === undefined && cycle === undefined) return checks;
  const problem = unknown === undefined
    ? "form a dependency cycle"
    : `depend on ${JSON.stringify(unknown)}, which is not one of them`;
  throw new WireError("malformed", `${at} contains checks that ${problem}`);
}
