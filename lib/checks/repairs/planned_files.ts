/**
 * Reads the files of a host as they will be after the operations of a plan.
 * @module
 */
import { basename, dirname, join, resolve } from "@std/path";
import { joinEntryPath } from "../../model/artifact.ts";
import { requireArtifacts } from "../artifact_access.ts";
import type { ProbeContext } from "../check_type.ts";
import { smallFile } from "../probes/small_file.ts";
import type { FolderOperation, WriteOperation } from "../writer/operations.ts";
import type { Operation } from "./repair.ts";

/** The most links in one path, as in Linux. */
const LINKS_MAX = 40;
/** A larger file of a folder counts as empty. */
const FILE_MAX_BYTES = 1024 * 1024;

type Entry =
  | { readonly type: "file"; read(): Promise<Uint8Array | undefined> }
  | { readonly type: "link"; readonly target: string }
  | { readonly type: "other" | "absent" };

/** The files of a host, with the changes of the operations that were added. The methods reject with `HostError`. */
export class PlannedFiles {
  readonly #context: ProbeContext;
  /** By path without links. */
  readonly #planned = new Map<string, Entry>();
  readonly #named: string[] = [];

  constructor(context: ProbeContext) {
    this.#context = context;
  }

  /** The paths that the operations write or remove, as the operations name them. */
  get paths(): readonly string[] {
    return this.#named;
  }

  /** Adds the changes of an operation. Those of programs and of attributes are ignored. */
  async add(operation: Operation): Promise<void> {
    switch (operation.kind) {
      case "write": {
        const { path, replacesLink } = operation;
        const real = replacesLink ? undefined : await this.#resolve(path);
        const read = () => this.#readContent(operation);
        return await this.#set(path, { type: "file", read }, real);
      }
      case "link":
        return await this.#set(operation.path, { type: "link", target: operation.target });
      case "remove":
        return await this.#set(operation.path, { type: "absent" });
      case "directory":
        return await this.#set(operation.path, { type: "other" });
      case "folder":
        return await this.#addFolder(operation);
    }
  }

  /** The text of a file; undefined if nothing is there. It is empty for a device, such as /dev/null. */
  async read(path: string): Promise<string | undefined> {
    const entry = await this.#find(await this.#resolve(path));
    if (entry.type === "absent") return undefined;
    return entry.type === "file" ? new TextDecoder().decode(await entry.read()) : "";
  }

  /** The names that may be in a directory. `read` says whether they are. */
  async list(path: string): Promise<string[]> {
    const real = await this.#resolve(path);
    const present = await this.#context.host.list(real, this.#context) ?? [];
    const planned = this.#planned.keys().filter((each) => dirname(each) === real);
    return [...new Set([...present, ...planned.map((each) => basename(each))])];
  }

  async #addFolder(operation: Operation & FolderOperation): Promise<void> {
    const { realPath, positions, inTheWay, extra, pulls } = operation;
    const { signal } = this.#context;
    const artifacts = requireArtifacts(this.#context);
    const set = (inside: string, entry: Entry) => {
      this.#named.push(joinEntryPath(operation.path, inside));
      this.#planned.set(joinEntryPath(realPath, inside), entry);
    };
    for (const { path } of [...inTheWay, ...extra]) set(path, { type: "absent" });
    const entries = await artifacts.listEntries(pulls!.content, signal);
    for (const entry of positions.map((position) => entries[position]!)) {
      const { path } = entry;
      const wanted = { paths: [path], maxBytes: FILE_MAX_BYTES };
      const read = async () =>
        (await artifacts.readSmallFiles(pulls!.content, wanted, signal)).get(path);
      if (entry.type === "symlink") set(path, { type: "link", target: entry.target });
      else set(path, entry.type === "file" ? { type: "file", read } : { type: "other" });
    }
  }

  async #set(path: string, entry: Entry, real?: string): Promise<void> {
    this.#named.push(path);
    this.#planned.set(real ?? join(await this.#resolve(dirname(path)), basename(path)), entry);
  }

  #readContent({ content, pulls }: Operation & WriteOperation): Promise<Uint8Array | undefined> {
    if ("base64" in content) return Promise.resolve(Uint8Array.fromBase64(content.base64));
    if ("copy" in content) return smallFile(content.copy, this.#context);
    return pulls
      ? requireArtifacts(this.#context).readFile(pulls.content, this.#context.signal)
      : Promise.resolve(undefined);
  }

  /** Follows the links in a path, which need not exist. */
  async #resolve(path: string, links = 0): Promise<string> {
    if (path === "/" || links > LINKS_MAX) return path;
    const parent = await this.#resolve(dirname(path), links);
    const inside = join(parent, basename(path));
    const entry = await this.#find(inside);
    if (entry.type !== "link") return inside;
    return await this.#resolve(resolve(parent, entry.target), links + 1);
  }

  /** What is at a path whose directory has no links. */
  async #find(path: string): Promise<Entry> {
    const planned = this.#planned.get(path);
    if (planned !== undefined) return planned;
    if (this.#planned.get(dirname(path))?.type === "absent") return { type: "absent" };
    const status = await this.#context.host.fileStatus(path, { ...this.#context, follow: false });
    if (status === undefined) return { type: "absent" };
    if (status.linkTarget !== undefined) return { type: "link", target: status.linkTarget };
    if (status.type !== "file") return { type: "other" };
    return { type: "file", read: () => smallFile(path, this.#context) };
  }
}
