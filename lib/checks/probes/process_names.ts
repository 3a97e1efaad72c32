/**
 * Compares the names of processes, of which Linux keeps only the first bytes.
 * @module
 */
import { equals } from "@std/bytes";
import type { ProcessEntry } from "../../base/platform/host.ts";
import { encodeUtf8, truncateUtf8 } from "../../base/utf8.ts";

/** Bytes that Linux keeps of the name of a program (`TASK_COMM_LEN` without the NUL byte). */
const NAME_BYTES = 15;

/** Whether a process has this name, as far as Linux keeps it. The name of a kernel thread may be longer. */
export function hasName({ name, nameBytes }: ProcessEntry, wanted: string): boolean {
  if (name === wanted) return true;
  return equals(nameBytes ?? encodeUtf8(name), encodeUtf8(wanted).subarray(0, NAME_BYTES));
}

/** The whole letters that Linux keeps of a name. */
export function cutName(name: string): string {
  return truncateUtf8(name, NAME_BYTES).text;
}
