/**
 * Remembers which paths on this member have contained a secret.
 *
 * A path is marked before a check writes a secret to it, and when such a check passes. The mark is deleted
 * when a check has removed the file, or has replaced all of it with content that has no secret.
 *
 * A mark does not store the value of a secret, only its position in the file and a keyed hash. With these,
 * the member can find an earlier value in the file again, even after a restart. It redacts that value until a
 * check passes without it.
 * @module
 */
import { join } from "@std/path";
import { HostError } from "../../base/errors.ts";
import {
  count,
  type Decoded,
  encodeMessage,
  list,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { smallFile } from "../probes/small_file.ts";
import { findType } from "../registry.ts";
import type { Revealed } from "../secrets/secrets.ts";
import type { CheckResult } from "../../model/check.ts";
import type { Host, NamedValue } from "../../base/platform/host.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { declaresSecret, type JudgedTask, listPaths } from "./confidential.ts";

/** How long checks wait for the marked files to be read. */
const LOAD_WAIT_MS = 3_000;
/** Only this many lines of a file are searched for a value. */
const LINES_MAX = 5_000;
/** Maximum number of values that a mark remembers although they are no longer in the file. */
const ABSENT_MAX = 32;

/** The position of a secret in a file. Lines may move, so the line number is not recorded. */
type Position = Decoded<typeof POSITION>;
const POSITION = row({
  name: text({ max: 255 }),
  column: count(),
  length: count(),
  digest: text({ max: 64 }),
});

const POSITIONS = list(POSITION);

/** A marked path. Only `positions` is stored. */
interface Mark {
  positions: readonly Position[];
  values: readonly NamedValue[];
  /** The fingerprint of the check for which the file was last searched. */
  searchedFor?: unknown;
}

export interface PathMarksOptions {
  readonly records: Records;
  readonly host: Host;
  readonly timers: Timers;
  /** A keyed hash that is the same after a restart. */
  readonly digest: (text: string) => string;
}

/** The marks of one node. */
export class PathMarks {
  readonly #options: PathMarksOptions;
  readonly #marks = new Map<string, Mark>();
  /** The paths that each check has begun to write or remove. */
  readonly #changed = new WeakMap<Revealed, readonly string[]>();
  /** Set while the marked files are being read. It resolves within `LOAD_WAIT_MS` even if a read hangs. */
  #loading: Promise<unknown> | undefined;

  /** Raises `StoreError`. */
  constructor(options: PathMarksOptions) {
    this.#options = options;
    for (const [path, bytes] of options.records.list()) {
      this.#marks.set(path, { positions: tryDecode(POSITIONS, bytes) ?? [], values: [] });
    }
  }

  /** Whether a path has contained a secret. */
  has(path: string): boolean {
    return this.#marks.size > 0 && this.#marks.has(join(path, "."));
  }

  /** Resolves with the values of the secrets in the marked files, each with its file. Never rejects. */
  async listValues(): Promise<(NamedValue & { readonly path: string })[]> {
    if (this.#marks.size === 0) return [];
    await (this.#loading ?? this.#load());
    return [...this.#marks].flatMap(([path, { values }]) =>
      values.map((each) => ({ ...each, path }))
    );
  }

  /** Call this before a check writes or removes files. Resolves when their marks are durable. */
  async noteChange(task: JudgedTask, paths: readonly string[]): Promise<void> {
    const own = paths.filter((path) => listPaths(task).includes(path));
    this.#changed.set(task.revealed, own);
    if (declaresSecret(task)) await Promise.all(own.map((path) => this.#mark(task, path)));
  }

  /** Updates the marks. Call this with the final result of each check. Never rejects. */
  async settle(task: JudgedTask, { outcome: { status } }: CheckResult): Promise<void> {
    const { revealed } = task;
    const changed = this.#changed.get(revealed);
    const passes = status === "pass" || status === "repaired";
    const isSecret = declaresSecret(task);
    if (changed === undefined && !(passes && isSecret)) return;
    const { extent, path: managed } =
      findType(revealed.real)?.repair?.manages?.(revealed.real.fields) ??
        {};
    const hasText = extent === "file" || extent === "lines";
    for (const given of changed ?? (hasText ? [managed!] : [])) {
      const path = join(given, ".");
      if (passes && (extent === "absence" || (extent === "file" && !isSecret))) {
        if (this.#marks.delete(path)) await this.#options.records.put(path, undefined);
        continue;
      }
      if (isSecret) await this.#mark(task, path);
      const mark = this.#marks.get(path);
      const fingerprint = JSON.stringify(revealed.fingerprint);
      if (mark === undefined || (changed === undefined && mark.searchedFor === fingerprint)) {
        continue;
      }
      mark.searchedFor = passes ? fingerprint : undefined;
      await this.#search(path, mark, { wanted: revealed.values, isFinal: passes });
    }
  }

  /**
   * Searches the marked files for the values not found yet. A late mount or a rollback may bring them back.
   */
  #load(): Promise<unknown> | undefined {
    const open = [...this.#marks].filter(([, mark]) => mark.values.length < mark.positions.length);
    if (open.length === 0) return undefined;
    const searches = Promise.all(open.map(([path, mark]) => this.#search(path, mark)))
      .finally(() => {
        this.#loading = undefined;
      });
    this.#loading = within(searches, LOAD_WAIT_MS, this.#options.timers);
    return this.#loading;
  }

  /** Marks a path. A path whose name contains a secret is not stored. */
  async #mark({ revealed }: JudgedTask, given: string): Promise<void> {
    const path = join(given, ".");
    if (this.#marks.has(path) || revealed.output(path) !== path) return;
    this.#marks.set(path, { positions: [], values: [] });
    await this.#options.records.put(path, encodeMessage(POSITIONS, []));
  }

  /**
   * Finds out which of the recorded and `wanted` values the file contains now. The other values are forgotten
   * only with `isFinal`, because until then a rollback may restore them.
   */
  async #search(
    path: string,
    mark: Mark,
    { wanted = [], isFinal = false }: { wanted?: readonly NamedValue[]; isFinal?: boolean } = {},
  ): Promise<void> {
    if (mark.positions.length + wanted.length === 0) return;
    const { digest, records } = this.#options;
    const content = await this.#read(path);
    if (content === undefined || this.#marks.get(path) !== mark) return;
    const known = new Set(mark.values.map(({ value }) => digest(value)));
    const recorded = mark.positions.filter((position) => !known.has(position.digest))
      .flatMap((position) => this.#find(content, position) ?? []).concat(mark.values);
    const distinct = new Map([...recorded, ...wanted].map((each) => [each.value, each]));
    const present = [...distinct.values()].filter(({ value }) => value && content.includes(value));
    const found = present.map(({ name, value }) => {
      const before = content.slice(0, content.indexOf(value));
      const column = before.length - before.lastIndexOf("\n") - 1;
      return { name, column, length: value.length, digest: digest(value) };
    });
    const absent = mark.positions.filter((old) => !found.some((it) => it.digest === old.digest));
    const positions = [...found, ...isFinal ? [] : absent.slice(0, ABSENT_MAX)];
    mark.values = [...distinct.values()]
      .filter(({ value }) => positions.some((it) => it.digest === digest(value)));
    if (JSON.stringify(positions) === JSON.stringify(mark.positions)) return;
    mark.positions = positions;
    await records.put(path, encodeMessage(POSITIONS, positions));
  }

  #find(content: string, { name, column, length, digest }: Position): NamedValue | undefined {
    let start = column;
    for (const line of content.split("\n", LINES_MAX)) {
      const value = line.length > column ? content.slice(start, start + length) : "";
      if (value.length === length && this.#options.digest(value) === digest) return { name, value };
      start += line.length + 1;
    }
    return undefined;
  }

  /** Resolves with undefined if the file is missing or unreadable, as before its file system is mounted. */
  async #read(path: string): Promise<string | undefined> {
    const context = { host: this.#options.host, signal: new AbortController().signal };
    try {
      return new TextDecoder().decode(await smallFile(path, context)) || undefined;
    } catch (error) {
      if (error instanceof HostError) return undefined;
      throw error;
    }
  }
}
