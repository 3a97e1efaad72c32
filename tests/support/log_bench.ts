/**
 * The check type `log` on a disk in memory, for its unit tests.
 * @module
 */
import { Buffer } from "node:buffer";
import { HostError } from "../../lib/base/errors.ts";
import { LOG } from "../../lib/checks/types/log.ts";

/** The log of the check. */
export const PATH = "/log/app.log";

/**
 * A disk in memory that reuses inodes, and a schedule's check of it. A file has a byte for each character
 * of its text. `between` runs at each call.
 */
export function logBench(fields = {}) {
  const files = new Map();
  const disk = { files, wallMs: 1e12, nowMs: 0, callMs: 0, opened: 0, between() {} };
  const call = () => {
    disk.nowMs += disk.callMs;
    return disk.between();
  };
  const create = (path, text = "", more = {}) => {
    const used = new Set([...files.values()].map(({ inode }) => inode));
    let inode = 1;
    while (used.has(inode)) inode++;
    files.set(path, { inode, text, modifiedMs: ++disk.wallMs, ...more });
    return files.get(path);
  };
  const write = (text, file = files.get(PATH)) =>
    Object.assign(file, { text: file.text + text, modifiedMs: ++disk.wallMs });
  const rename = (from, to) => files.has(from) && files.set(to, files.get(from)).delete(from);
  const host = {
    services: { clock: { wallMs: () => disk.wallMs, nowMs: () => disk.nowMs } },
    realPath: (path) => Promise.resolve(files.has(path) ? path : undefined),
    list: () => {
      call();
      return Promise.resolve([...files.keys()].map((path) => path.slice(5)));
    },
    fileStatus(path) {
      call();
      const { inode, text, modifiedMs, isTouched, error } = files.get(path) ?? {};
      if (error) return Promise.reject(error);
      return Promise.resolve(
        inode &&
          { type: "file", identity: `${inode}`, sizeBytes: text.length, modifiedMs, isTouched },
      );
    },
    openFile(path, { fromByte }) {
      call();
      disk.opened++;
      const file = files.get(path);
      const read = (buffer) => {
        call();
        if (file.isDamaged) return Promise.reject(new HostError(`${path} cannot be decompressed`));
        const written = Buffer.from(file.text.slice(fromByte, fromByte + buffer.length), "latin1")
          .copy(buffer);
        fromByte += written;
        return Promise.resolve(written || undefined);
      };
      return Promise.resolve(file && { read, close() {} });
    },
    pace: (work) => Promise.resolve(work()),
    compute: (computation, input) => Promise.resolve(computation.prepare(input)()),
  };
  let stored;
  const run = (more = {}, { isKilled = false, ...context } = {}) => {
    const own = () => ({
      read: () => stored && JSON.parse(stored),
      write: (value) => {
        if (!isKilled) stored = JSON.stringify(value);
      },
    });
    const signal = new AbortController().signal;
    const all = { path: PATH, regex: "ERROR", ...fields, ...more };
    return LOG.probe(all, { host, signal, memory: { own }, ...context });
  };
  create(PATH);
  return Object.assign(disk, { create, write, rename, run });
}
