/**
 * Records the inputs of one probe, as the probe receives them.
 * @module
 */
import { concat } from "@std/bytes";
import type { Group, User } from "../../base/platform/accounts.ts";
import {
  DIGESTED_MAX_BYTES,
  digestFileContent,
  findDevice,
} from "../../base/platform/file_survey.ts";
import type {
  FileStatus,
  FileStatusCall,
  Host,
  OpenCall,
  OpenFile,
} from "../../base/platform/host.ts";
import type { InputKind } from "../check_type.ts";
import { encodeAccount, encodeStatus, type ProbeInput } from "./inputs.ts";

/** The recording of one probe. */
export class InputRecording {
  /** The host that the probe must use. */
  readonly host: Host;
  readonly #real: Host;
  readonly #declared: readonly InputKind[];
  readonly #inputs: ProbeInput[] = [];
  /** Counts all uses of the host. One that fails, or that cannot be verified, adds no input. */
  #uses = 0;

  /** Only inputs of the `declared` kinds can be verified. */
  constructor(host: Host, declared: readonly InputKind[]) {
    this.#real = host;
    this.#declared = declared;
    const use = () => this.#use();
    this.host = {
      fileStatus: (path, call) => this.#status(path, call),
      openFile: (path, call) => this.#open(path, call),
      accounts: {
        user: (key, call) => this.#account("user", key, use().accounts.user(key, call)),
        group: (key, call) => this.#account("group", key, use().accounts.group(key, call)),
        groupIds: (...all) => use().accounts.groupIds(...all),
      },
      get services() {
        return use().services;
      },
      get survey() {
        return use().survey;
      },
      fileSystem: (...all) => use().fileSystem(...all),
      list: (...all) => use().list(...all),
      realPath: (...all) => use().realPath(...all),
      processes: (...all) => use().processes(...all),
      kernelText: (...all) => use().kernelText(...all),
      inspect: (...all) => use().inspect(...all),
      runShell: (...all) => use().runShell(...all),
      runWriter: (...all) => use().runWriter(...all),
      // These two read nothing.
      compute: (...all) => host.compute(...all),
      pace: (work) => host.pace(work),
    };
  }

  /** Returns all inputs of the probe; `undefined` if one of them cannot be verified. */
  finish(): readonly ProbeInput[] | undefined {
    return this.#inputs.length === this.#uses ? this.#inputs.slice() : undefined;
  }

  #use(): Host {
    this.#uses++;
    return this.#real;
  }

  #add(kind: InputKind, input: ProbeInput): void {
    if (this.#declared.includes(kind)) this.#inputs.push(input);
  }

  async #account<T extends User | Group>(
    of: "user" | "group",
    key: string | number,
    finding: Promise<T | undefined>,
  ): Promise<T | undefined> {
    const account = await finding;
    this.#add("accounts", { of, key, answer: encodeAccount(account) });
    return account;
  }

  async #status(path: string, call: FileStatusCall = {}): Promise<FileStatus | undefined> {
    const status = await this.#use().fileStatus(path, call);
    const { follow = true } = call;
    const device = findDevice(status);
    this.#add("files", { of: "status", path, follow, device, answer: encodeStatus(status) });
    return status;
  }

  async #open(path: string, call: OpenCall = {}): Promise<OpenFile | undefined> {
    const file = await this.#use().openFile(path, call);
    if (file === undefined || call.isReal || call.fromByte || call.decompressor) return file;
    const add = (content: Uint8Array) => {
      const answer = digestFileContent(content);
      this.#add("files", { of: "content", path, follow: true, device: file.device, answer });
    };
    if (file.content === undefined) return watchReads(file, add);
    add(file.content);
    return file;
  }
}

/** Wraps a file, and calls back once if it is small and was read to its end. */
function watchReads(file: OpenFile, onWhole: (content: Uint8Array) => void): OpenFile {
  let chunks: Uint8Array[] | undefined = [];
  let sizeBytes = 0;
  return {
    close: () => file.close(),
    async read(buffer) {
      const count = await file.read(buffer);
      sizeBytes += count ?? 0;
      if (count === undefined && chunks !== undefined) onWhole(concat(chunks));
      if (count === undefined || sizeBytes > DIGESTED_MAX_BYTES) chunks = undefined;
      chunks?.push(new Uint8Array(buffer.subarray(0, count)));
      return count;
    },
  };
}
