/**
 * Reads and creates secret files (tokens, keys), and reads files with rules (trusted keys, allowed commands).
 * Like ssh, it refuses a secret file that other users can read or write, and a file with rules that other
 * users can write.
 *
 * On a read-only mount, a secret file may be readable by others. Orchestrators mount secrets with mode 0440
 * or 0444, and rely on the container to protect them.
 * @module
 */
import { errorText, UsageError } from "../../errors.ts";
import { decodeUserFile } from "../../text_encoding.ts";
import { isOnReadOnlyMount } from "../host/mounts.ts";
import { removeIfExists, writeWholeFile } from "./staged_file.ts";
import { readUserId } from "../startup/own_process.ts";

/** Maximum size of a secret file. */
const SECRET_FILE_MAX_BYTES = 64 * 1024;
/** Maximum size of a file with rules: thousands of commands or keys. */
const RULES_FILE_MAX_BYTES = 1024 * 1024;
/** Mode bits that a secret file must not have: any permission of other users. */
const SECRET_FORBIDDEN_BITS = 0o077;
/** Mode bit: the group may read. */
const GROUP_READS_BIT = 0o040;
/** Mode bits that a secret file may have on a read-only mount: others may read it. */
const MOUNTED_SECRET_BITS = 0o044;
/** Mode bits that a file with rules must not have: write permission of other users. */
const RULES_FORBIDDEN_BITS = 0o022;

/** Requirements that a file must meet. */
interface Requirements {
  readonly forbiddenBits: number;
  /** The `forbiddenBits` that a file on a read-only mount may have. */
  readonly bitsOfMounted: number;
  /** Describes a file that has a forbidden mode bit, for the error message. */
  readonly violation: string;
  /** Shell command that removes the forbidden mode bits. */
  readonly remedy: string;
  readonly maxBytes: number;
  /** Whether root may read a file of another user. */
  readonly rootReadsAll: boolean;
  /** Whether any user may read a file that belongs to another user. */
  readonly anyOwner: boolean;
}

/**
 * Reads a secret file; `undefined` if it does not exist. Raises `UsageError` that names the file if
 * other users can read or write it, if another user owns it, or if it cannot be read. With
 * `rootReadsAll`, root may also read a secret file of another user; with `anyOwner`, every user may.
 * With `groupReads`, the file may be readable by its group.
 */
export function readSecretFile(
  path: string,
  options: { rootReadsAll?: boolean; anyOwner?: boolean; groupReads?: boolean } = {},
): string | undefined {
  return readFile(path, {
    forbiddenBits: SECRET_FORBIDDEN_BITS & ~(options.groupReads ? GROUP_READS_BIT : 0),
    bitsOfMounted: MOUNTED_SECRET_BITS,
    violation: "can be read or written by others",
    remedy: "chmod 600",
    maxBytes: SECRET_FILE_MAX_BYTES,
    rootReadsAll: options.rootReadsAll ?? false,
    anyOwner: options.anyOwner ?? false,
  });
}

/**
 * Reads a file with rules: what may run on this node, or whose signatures it trusts. Raises
 * `UsageError` that names the file if it does not exist, if other users can write it, if a user
 * other than this one and root owns it, or if it cannot be read.
 */
export function readRulesFile(path: string): string {
  const text = readFile(path, {
    forbiddenBits: RULES_FORBIDDEN_BITS,
    bitsOfMounted: 0,
    violation: "can be written by others",
    remedy: "chmod go-w",
    maxBytes: RULES_FILE_MAX_BYTES,
    rootReadsAll: false,
    anyOwner: false,
  });
  if (text === undefined) throw new UsageError(`${path} does not exist`);
  return text;
}

/**
 * Creates a secret file with mode 0600, atomically. Raises `UsageError` if it exists already or
 * cannot be created.
 */
export function createSecretFile(path: string, text: string): void {
  try {
    writeWholeFile(path, text, { isNew: true });
  } catch (cause) {
    const text = errorText(cause);
    throw new UsageError(`${path} cannot be created: ${text}`, { cause });
  }
}

/** Removes the temporary file of a `createSecretFile` that a crash interrupted. */
export function removeUnfinishedSecretFile(path: string): void {
  try {
    removeIfExists(`${path}.new`);
  } catch (cause) {
    const text = errorText(cause);
    throw new UsageError(`${path}.new cannot be removed: ${text}`, { cause });
  }
}

function readFile(path: string, requirements: Requirements): string | undefined {
  let file: Deno.FsFile;
  try {
    // Checked before the open, which for a FIFO would wait for a writer.
    checkFile(path, { info: Deno.statSync(path), requirements });
    file = Deno.openSync(path, { read: true });
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error instanceof UsageError ? error : unreadable(path, error);
  }
  try {
    const info = file.statSync();
    checkFile(path, { info, requirements });
    return decodeUserFile(readAll(file, info.size), path);
  } catch (error) {
    throw error instanceof UsageError ? error : unreadable(path, error);
  } finally {
    file.close();
  }
}

function checkFile(
  path: string,
  { info, requirements }: { info: Deno.FileInfo; requirements: Requirements },
): void {
  const { mode, uid, size, isFile } = info;
  if (!isFile) throw new UsageError(`${path} is not a regular file; expected a text file`);
  const forbidden = (mode ?? 0) & requirements.forbiddenBits;
  if (forbidden !== 0 && !isAllowedOnMount(path, { forbidden, requirements })) {
    const { violation, remedy } = requirements;
    throw new UsageError(`${path} ${violation} (mode ${octal(mode)}); run: ${remedy} ${path}`);
  }
  const self = readUserId();
  const isOwn = uid === self || uid === 0 || requirements.anyOwner;
  if (!isOwn && !(requirements.rootReadsAll && self === 0)) {
    throw new UsageError(`${path} belongs to another user (uid ${uid}); expected uid ${self}`);
  }
  if (size > requirements.maxBytes) {
    throw new UsageError(`${path} is ${size} bytes long; maximum ${requirements.maxBytes}`);
  }
}

/** Whether the forbidden bits are allowed, because the file is on a read-only mount. */
function isAllowedOnMount(
  path: string,
  { forbidden, requirements }: { forbidden: number; requirements: Requirements },
): boolean {
  return (forbidden & ~requirements.bitsOfMounted) === 0 && isOnReadOnlyMount(path);
}

function readAll(file: Deno.FsFile, size: number): Uint8Array {
  const bytes = new Uint8Array(size);
  let filled = 0;
  while (filled < size) {
    const count = file.readSync(bytes.subarray(filled));
    if (count === null) break;
    filled += count;
  }
  return bytes.subarray(0, filled);
}

function unreadable(path: string, cause: unknown): UsageError {
  const text = errorText(cause);
  return new UsageError(`${path} cannot be read: ${text}`, { cause });
}

function octal(mode: number | null): string {
  return `0${((mode ?? 0) & 0o777).toString(8)}`;
}
