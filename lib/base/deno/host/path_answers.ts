/**
 * The blocking calls that the worker of `path_thread.ts` makes. None of them opens a file.
 * @module
 */
import type { FileStatus } from "../../platform/host.ts";
import { fileStatusOf, isMissingFile } from "./file_status.ts";

/** What each system call returns. */
export interface PathValues {
  readonly stat: FileStatus;
  readonly lstat: FileStatus;
  readonly realpath: string;
}

/** A system call and its path. */
export type PathQuestion = readonly [call: keyof PathValues, path: string];

/** The answer to a question. It has no value if the path does not exist. */
export interface PathAnswer<Value = PathValues[keyof PathValues]> {
  readonly value?: Value;
}

/** Answers a question. Returns `undefined` after an error, which the caller meets again in its own call. */
export function answerQuestion([call, path]: PathQuestion): PathAnswer | undefined {
  try {
    if (call === "realpath") return { value: Deno.realPathSync(path) };
    const status = call === "stat" ? Deno.statSync(path) : Deno.lstatSync(path);
    return { value: fileStatusOf(status, status.isSymlink ? Deno.readLinkSync(path) : undefined) };
  } catch (error) {
    return isMissingFile(error) ? {} : undefined;
  }
}
