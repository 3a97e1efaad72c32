/**
 * The error classes of the project, and the exit codes that they lead to.
 *
 * Invariants:
 * - Code decides by the class, the `code` or the `kind` of an error, not by its message. The exceptions are
 *   errors that have no usable code: those of Deno and SQLite.
 * - A message is one line: what failed, the value, what was expected, what to do.
 * - Scripts rely on the exit codes, so their meanings must not change.
 * @module
 */

/** Exit codes of both programs, which scripts rely on. */
export const EXIT_CODE = {
  /** All checks passed or were repaired on all nodes. */
  ok: 0,
  /**
   * A check has neither passed nor been repaired, or a member has refused the batch. With `-strict`, a
   * repaired check counts too. For the daemon: it could not continue.
   */
  failed: 1,
  /** Wrong usage or an invalid file; nothing was done. */
  usage: 2,
  /** At least one member did not report in time. */
  unanswered: 3,
  /** No daemon answered, or the daemon refused. */
  unreachable: 4,
  /** Only the daemon: another machine has this node's name, or wrote the state of this node. */
  identity: 5,
  /** Interrupted by Control-C. */
  interrupted: 130,
  /** Ended by SIGTERM, as a shell reports it. */
  terminated: 143,
} as const;

/** Maps the code of an error to the exit code of a program that ends with this error. */
export const EXIT_CODE_BY_ERROR = {
  usage: EXIT_CODE.usage,
  check_file: EXIT_CODE.usage,
  address: EXIT_CODE.usage,
  stream: EXIT_CODE.failed,
  service: EXIT_CODE.failed,
  host: EXIT_CODE.failed,
  busy: EXIT_CODE.failed,
  refused: EXIT_CODE.unreachable,
  store: EXIT_CODE.failed,
  identity: EXIT_CODE.identity,
  unreachable: EXIT_CODE.unreachable,
  wire: EXIT_CODE.failed,
} as const;

/** Stable code of an error class. */
export type ErrorCode = keyof typeof EXIT_CODE_BY_ERROR;

/** The kinds of errors to which a client adds its own advice. */
export const ERROR_KINDS = ["unsigned", "unknown_member"] as const;

/** One of `ERROR_KINDS`. */
export type ErrorKind = typeof ERROR_KINDS[number];

/** If `kind` is absent, the error inherits the kind of its `cause`. */
export interface KindOptions extends ErrorOptions {
  readonly kind?: ErrorKind | undefined;
}

/** Base class of all errors of this project. */
export abstract class GossipcheckError extends Error {
  /** Stable, for programs. */
  readonly code: ErrorCode;
  readonly kind: ErrorKind | undefined;

  /** Keeps the `cause` of `options`. */
  constructor(message: string, options: KindOptions & { code: ErrorCode }) {
    super(message, "cause" in options ? { cause: options.cause } : {});
    this.code = options.code;
    const { kind, cause } = options;
    this.kind = kind ?? (cause instanceof GossipcheckError ? cause.kind : undefined);
  }

  /** The name of the class. */
  override get name(): string {
    return this.constructor.name;
  }
  /** The exit code of a program that ends with this error. */
  get exitCode(): number {
    return EXIT_CODE_BY_ERROR[this.code];
  }
}

/** A flag, argument, environment variable or a combination of them is invalid. Nothing was done. */
export class UsageError extends GossipcheckError {
  /** `message` names the flag and the value, and what was expected. */
  constructor(message: string, options: KindOptions = {}) {
    super(message, { ...options, code: "usage" });
  }
}

/** A local file cannot be read. */
export class UnreadableError extends UsageError {
  /** The quoted path, or `stdin`, and why: `"a.yaml": no such file`. */
  readonly problem: string;

  /** `what` says what the file is, such as `the check file`. */
  constructor(what: string, problem: string, options: ErrorOptions = {}) {
    super(`cannot read ${what} ${problem}`, options);
    this.problem = problem;
  }
}

/** One error in a check file. */
export interface Problem {
  /** Name of the check; absent if the error is not in one check. */
  readonly check?: string;
  /** Name of the field; absent if the error is not in one field. */
  readonly field?: string;
  /** The file that it is in; absent if there is only one. */
  readonly file?: string;
  /** From 1; absent if unknown. */
  readonly line?: number;
  /** In code points, from 1; absent if unknown. */
  readonly column?: number;
  /** What is wrong and what was expected. */
  readonly message: string;
}

/** A warning about a check file. */
export interface Warning extends Problem {
  /**
   * Set if the result is certainly not what the author wants. Such a _known mistake_ is refused
   * unless `-force` is given. Any other warning is a guess.
   */
  readonly isCertain?: boolean | undefined;
}

/** A check file is invalid. No check of it was sent or run. */
export class CheckFileError extends GossipcheckError {
  /** The errors of the file, at least one. */
  readonly problems: readonly Problem[];

  /** `message` is a summary in one line. */
  constructor(message: string, options: ErrorOptions & { problems: readonly Problem[] }) {
    super(message, { ...("cause" in options && { cause: options.cause }), code: "check_file" });
    this.problems = options.problems;
  }
}

/** An address cannot be parsed, resolved, bound or advertised. */
export class AddressError extends GossipcheckError {
  /** `message` names the address, its flag if known, and what was expected. */
  constructor(message: string, options: ErrorOptions = {}) {
    super(message, { ...options, code: "address" });
  }
}

/**
 * A TCP connection could not be opened, read or written, or timed out. Some bytes may have been
 * sent.
 */
export class StreamError extends GossipcheckError {
  /** `message` names the address and what happened. */
  constructor(message: string, options: ErrorOptions = {}) {
    super(message, { ...options, code: "stream" });
  }
}

/**
 * How a network service has failed a check:
 * - `unknown_name`: its name does not exist.
 * - `unreached`: it refused the connection, or did not answer.
 * - `broken`: it was reached, but violated its protocol.
 */
export type ServiceFailure = "unknown_name" | "unreached" | "broken";

/** A network service that a check probes does not work. The outcome of the check is then `fail`. */
export class ServiceError extends GossipcheckError {
  /** What the service did wrong. */
  readonly failure: ServiceFailure;

  /** `message` names the service and what happened. */
  constructor(message: string, options: ErrorOptions & { failure: ServiceFailure }) {
    super(message, { ...options, code: "service" });
    this.failure = options.failure;
  }
}

/**
 * The host failed or refused a read, a write or a command. The outcome of a check is then `error`.
 */
export class HostError extends GossipcheckError {
  /** `message` names the path or command and what happened. */
  constructor(message: string, options: ErrorOptions = {}) {
    super(message, { ...options, code: "host" });
  }
}

/** The host has not answered in time. Another attempt may succeed. */
export class TransientError extends HostError {}

/** A process could not be started, or was killed by another program such as the OOM killer. */
export class ProcessError extends HostError {}

/** The host does not let this process read a file or a folder. */
export class DeniedError extends HostError {
  /** The message names `path`. */
  constructor(path: string, options: ErrorOptions = {}) {
    super(`${path} cannot be read: permission denied`, options);
  }
}

/** The request exceeds a limit on concurrent work. Nothing was done; a retry may succeed. */
export class BusyError extends GossipcheckError {
  /** `message` names the limit. */
  constructor(message: string, options: ErrorOptions = {}) {
    super(message, { ...options, code: "busy" });
  }
}

/** A rule of the node's operator forbids the request. Nothing was done. */
export class RefusedError extends GossipcheckError {
  /** `message` names the rule, and what it allows. */
  constructor(message: string, options: KindOptions = {}) {
    super(message, { ...options, code: "refused" });
  }
}

/** The durable store cannot be opened, read or written. */
export class StoreError extends GossipcheckError {
  /** `message` names the file, what happened and what to do. */
  constructor(message: string, options: ErrorOptions = {}) {
    super(message, { ...options, code: "store" });
  }
}

/** The file of a durable store is corrupt, or is no database. */
export class DamagedStoreError extends StoreError {}

/** A durable store could not be flushed, or its file was removed. It stores nothing until it is opened again. */
export class StoreFlushError extends StoreError {}

/**
 * This node's identity is in conflict: another machine has its name, or its state was written on another
 * machine.
 */
export class IdentityError extends GossipcheckError {
  /** `message` names both machines and says how to resolve it. */
  constructor(message: string, options: ErrorOptions = {}) {
    super(message, { ...options, code: "identity" });
  }
}

/** Why `gcheck` could not use a daemon. */
export type UnreachableReason =
  /** The connection was refused or timed out. */
  | "no_daemon"
  /** The program that listens is not gossipcheckd. */
  | "not_gossipcheck"
  /** The two programs speak different versions of the client protocol. */
  | "version"
  /** The token of `gcheck` or of the daemon is missing or wrong. */
  | "unauthorised"
  /** The daemon closed the connection: it stopped, or it has too many connections. */
  | "lost";

/** `gcheck` could not connect to a daemon, or the daemon did not accept the connection. */
export class UnreachableError extends GossipcheckError {
  /** Default `no_daemon`. */
  readonly reason: UnreachableReason;
  /**
   * The message without its advice. The advice does not apply to a daemon that is listed in a file of
   * clusters.
   */
  readonly problem: string;

  /** `problem` names the address and what happened. `advice` follows it, such as how to start a daemon. */
  constructor(
    problem: string,
    options: KindOptions & { reason?: UnreachableReason; advice?: string } = {},
  ) {
    const message = options.advice === undefined ? problem : `${problem}: ${options.advice}`;
    super(message, { ...options, code: "unreachable" });
    this.problem = problem;
    this.reason = options.reason ?? "no_daemon";
  }
}

/** The message of any thrown value, even if it is not an `Error`. */
export function errorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Reasons for which input from a socket is dropped; drops are counted by reason. */
export const DROP_REASONS = [
  "too_large",
  "too_deep",
  "truncated",
  "malformed",
  "unknown_type",
  "bad_checksum",
  "bad_label",
  "not_decryptable",
  "not_encrypted",
  "bad_compression",
  "bad_version",
  "bad_address",
  "not_for_us",
  "wrong_session",
  "replayed",
  "unexpected",
  "timed_out",
  "too_many",
] as const;

/** One of `DROP_REASONS`. */
export type DropReason = typeof DROP_REASONS[number];

/** Bytes from a socket violate the protocol. No state has changed. */
export class WireError extends GossipcheckError {
  /** The reason under which the drop is counted. */
  readonly reason: DropReason;

  /** `message` names what was found and what the protocol allows. */
  constructor(reason: DropReason, message: string) {
    super(message, { code: "wire" });
    this.reason = reason;
  }
}

/** Calls a decoder. Returns `undefined` if it raises an error of this project. */
export function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof GossipcheckError) return undefined;
    throw error;
  }
}

/** Resolves with `undefined` if `answer` rejects with `HostError`. */
export async function ignoreHostError<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof HostError) return undefined;
    throw error;
  }
}

/** Turns Deno's refusal of an access into an error that names the flag. Returns other errors unchanged. */
export function explainPermission(error: unknown): unknown {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause.name !== "NotCapable") continue;
    const [, access, flag] = /^Requires (.*), [^,]*(--allow-\w+)/.exec(cause.message) ?? [];
    if (flag !== undefined) return new UsageError(`${access} is not permitted: grant ${flag}`);
  }
  return error;
}
