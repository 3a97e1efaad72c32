/**
 * Interfaces to the operating system: clocks, randomness, timers, network, store and log. `host.ts` has the
 * interfaces for checks and actions.
 *
 * Invariants:
 * - Other code receives these interfaces as parameters. `lib/base/deno/` implements them on Deno, and
 *   `tests/support/` in virtual time.
 * - This folder does no I/O of its own.
 * - Timeouts and intervals use `Clock.nowMs`, which is monotonic. `Clock.wallMs` may jump in either
 *   direction. It is used for output, calendar times, and limits that must apply across restarts or nodes.
 * - Each method raises or rejects only with the errors that its comment names.
 * @module
 */
import type { Address } from "../address.ts";
import type { StoreError } from "../errors.ts";

export type { Address };

/** What most modules need of the platform. */
export interface Runtime {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly log: Log;
}

/** Monotonic and wall-clock time. */
export interface Clock {
  /** Monotonic milliseconds since an arbitrary start: for timeouts and intervals. */
  nowMs(): number;
  /**
   * Milliseconds since the Unix epoch: for output, and for expiry on other nodes. May jump either
   * way.
   */
  wallMs(): number;
}

/** A random number generator. With a seeded one a test run can be repeated. */
export interface Random {
  /** Uniform in [0, 1). */
  next(): number;
  /** `length` random bytes; in production from a cryptographically secure generator. */
  bytes(length: number): Uint8Array<ArrayBuffer>;
}

/** One-shot timers. */
export interface Timers {
  /** Calls back once after `delayMs`, unless the returned function is called before. */
  after(delayMs: number, callback: () => void): () => void;
}

/** A received datagram. The receiver may keep and change `bytes`. */
export interface Datagram {
  /** Socket address of the sender. */
  readonly from: Address;
  readonly bytes: Uint8Array;
}

/** A bound UDP socket. */
export interface DatagramSocket {
  /** The address that it is bound to. */
  readonly local: Address;
  /** Sends a datagram. Never throws and never blocks: a datagram that cannot be sent is lost. */
  send(to: Address, bytes: Uint8Array): void;
  /**
   * Receives the next datagram; `undefined` once the socket is closed. Network errors are ignored.
   */
  receive(): Promise<Datagram | undefined>;
  /** Closes the socket and ends a waiting `receive`. */
  close(): void;
}

/** Who is at the other end of a connection. `other` includes other hosts, and what cannot be known. */
export type PeerAccount = "own" | "root" | "other";

/** One TCP connection. */
export interface ByteStream {
  /** Socket address of the other end. */
  readonly remote: Address;
  /**
   * Reads into the start of `buffer` and returns the number of bytes; `undefined` at the end of the
   * stream. Rejects with `StreamError`.
   */
  read(buffer: Uint8Array): Promise<number | undefined>;
  /** Writes all of `bytes`, which the caller may reuse after that. Rejects with `StreamError`. */
  write(bytes: Uint8Array): Promise<void>;
  /** Closes both directions and ends a waiting read or write. Idempotent. */
  close(): void;
  /** Makes `close` discard the written bytes that the other end has not received, if the platform can. */
  discardOnClose?(): void;
  /** The account that has opened an accepted connection, and still has it open. Default: `other`. */
  findPeerAccount?(): Promise<PeerAccount>;
}

/** A listening TCP socket. */
export interface StreamListener {
  /** The address that it is bound to. */
  readonly local: Address;
  /** Accepts the next connection; `undefined` once the listener is closed. */
  accept(): Promise<ByteStream | undefined>;
  /** Stops listening and ends a waiting `accept`. */
  close(): void;
}

/** The network of one host. */
export interface Network {
  /** Binds a UDP socket; port 0 binds a free port. Raises `AddressError`. */
  listenDatagrams(local: Address): DatagramSocket;
  /** Binds a TCP socket; port 0 binds a free port. Raises `AddressError`. */
  listenStreams(local: Address): StreamListener;
  /**
   * Opens a connection. Rejects with `StreamError` if it is refused, unreachable or not open after
   * `timeoutMs`.
   */
  connect(to: Address, options: { timeoutMs: number; signal?: AbortSignal }): Promise<ByteStream>;
  /**
   * Resolves a name to its IPv4 and IPv6 addresses; an IP address is returned as it is. Rejects
   * with `AddressError`.
   */
  resolve(hostname: string): Promise<string[]>;
  /** The addresses of the host's network interfaces, loopback included. */
  interfaceAddresses(): string[];
  /**
   * The addresses of bridges to containers and virtual machines, which other hosts cannot reach
   * unless the default route goes through them. Default: there are none.
   */
  bridgeAddresses?(): string[];
  /**
   * The addresses of the interfaces that have a default route, the preferred one first, those of IPv4
   * before those of IPv6. Default: none is known.
   */
  defaultRouteAddresses?(): string[];
}

/** The value of one column. */
export type StoreValue = string | number | Uint8Array | null;

/** A durable SQL store. Methods that are not asynchronous raise `StoreError`. */
export interface Store {
  /** Runs one statement with its parameters, inside of `transaction` or `commit`. */
  run(sql: string, ...parameters: readonly StoreValue[]): void;
  /** Runs one query and returns its rows. */
  query(sql: string, ...parameters: readonly StoreValue[]): Record<string, StoreValue>[];
  /**
   * Runs `body` in a transaction, which is rolled back if `body` throws, and is durable when this
   * call returns. For the start: only before the first `commit`.
   */
  transaction<T>(body: () => T): T;
  /**
   * Runs writes in one transaction or, if that fails, each in its own. Resolves with the error of each write,
   * once all successful writes are durable. It never blocks on the disk.
   * - Commits are applied and resolved in the order of the calls. Commits that arrive during a flush become
   *   durable together.
   * - A `lazy` commit does not wait for the disk. It survives a crash of the process, and becomes durable
   *   with the next commit that is not lazy.
   * - The `essential` writes may use the space that the store reserves for a full disk.
   */
  commit(
    writes: readonly (() => void)[],
    options?: CommitOptions,
  ): Promise<readonly (StoreError | undefined)[]>;
  /** Waits until all commits are durable, closes the store and releases its lock. */
  close(): Promise<void>;
}

/**
 * Opens and locks the database of a node's measured values. With `isReplaced`,
 * an empty one replaces the present one. It never uses the space that the journal has reserved.
 * Raises `StoreError`.
 */
export type OpenGraphStore = (
  options: { schema: readonly string[]; maxLayout: number; isReplaced: boolean },
) => Store;

export interface CommitOptions {
  readonly lazy?: boolean;
  /** Default: none. */
  readonly essential?: ReadonlySet<() => void>;
  /** The essential writes that must leave half of the reserved space to the others. Default: none. */
  readonly sparing?: ReadonlySet<() => void>;
}

/**
 * What identifies a machine and its present boot. A field is absent if it cannot be read, as in some
 * containers.
 */
export interface Machine {
  /** The id of the installed system (`/etc/machine-id`). */
  readonly machineId?: string;
  /** The UUID of the hardware or the virtual machine, by DMI; only root can read it. */
  readonly hardwareId?: string;
  /** Drawn by the kernel at each boot. */
  readonly bootId?: string;
}

/** The directory of one node's state. */
export interface NodeDirectory {
  readonly path: string;
  /** Its inode number: a copy of the directory has another one. Absent if it is not known. */
  readonly inode?: number;
  /** The text of its identity file; absent if it has none. */
  readonly identity?: string;
}

/** The directories of the nodes below one state directory. All methods raise `StoreError`. */
export interface NodeDirectories {
  /** The directory of the node `name`; `undefined` if it does not exist. */
  find(name: string): NodeDirectory | undefined;
  /** The directories of all nodes that have an identity file. */
  list(): readonly NodeDirectory[];
  /** Renames a directory to that of the node `name`, which must not exist. */
  rename(directory: NodeDirectory, name: string): void;
  /** Moves the files that one node has saved for rollbacks to another node. */
  moveKeptFiles(names: { readonly from: string; readonly to: string }): void;
  /** Replaces the identity file of the node `name`, whole or not at all. */
  writeIdentity(name: string, text: string): void;
}

/** The file in a node's directory that describes its cluster, for readers that cannot lock the database. */
export interface ClusterFile {
  /** The text; `undefined` if the file is missing or cannot be read. */
  read(): string | undefined;
  /** Replaces the file, whole or not at all. Raises `StoreError`. */
  write(text: string): void;
}

/** An append-only file with rotation. All methods raise `HostError`. */
export interface AppendFile {
  /**
   * Appends a line; the operating system has it when this call returns. Returns the size of the file
   * in bytes.
   */
  append(line: string): number;
  /**
   * Calls `write`, which appends to this file, and frees reserved disk space until it succeeds. Absent if no
   * space is reserved.
   */
  useReserve?(write: () => void): void;
  /** Renames the file and the older ones, deletes the oldest, and starts a new file. */
  rotate(): void;
  /** Closes the file and opens the one that is at its path now. */
  reopen(): void;
  /** Closes the file. */
  close(): void;
}

/** Severity of a log event. */
export type LogLevel = "debug" | "info" | "warn" | "error";

/** Fields of a log event; undefined ones are not written. */
export type LogFields = Readonly<Record<string, string | number | boolean | undefined>>;

/** Receives log events. `event` is a stable snake_case name, `message` a short text for people. */
export interface Log {
  /** Writes one event. Never throws. */
  write(level: LogLevel, event: string, message: string, fields?: LogFields): void;
}
