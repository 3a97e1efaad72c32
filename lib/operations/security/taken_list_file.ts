/**
 * The file `trusted-keys.taken`, beside the trusted keys: it names the last lists of `gcheck keys trust` that the
 * member has taken. Without it, a member that has lost its state would take that list again, and undo root's edit.
 * @module
 */
import { errorText, GossipcheckError } from "../../base/errors.ts";
import type { TakenLists } from "./key_list_rules.ts";
import type { Log } from "../../base/platform/runtime.ts";

type TakenList = TakenLists & { readonly cluster: string };

/** As in `TrustRuntime`. */
interface TakenListRuntime {
  readonly readSecretFile: (path: string) => string | undefined;
  readonly createSecretFile: (path: string, text: string) => void;
  readonly removeUnfinishedSecretFile: (path: string) => void;
  readonly replaceRulesFile: (path: string, text: string) => Promise<void>;
  readonly log: Log;
}

/** The path of the file for a file of trusted keys. */
export function findTakenListPath(keysFile: string): string {
  return `${keysFile}.taken`;
}

/** Reads the file once, and writes it. A failure is only logged, because the state has the same record. */
export class TakenListFile {
  readonly #keysFile: () => string | undefined;
  readonly #runtime: TakenListRuntime;
  #atStart: TakenList | undefined;

  constructor(keysFile: () => string | undefined, runtime: TakenListRuntime) {
    this.#keysFile = keysFile;
    this.#runtime = runtime;
    const file = keysFile();
    try {
      const text = file && runtime.readSecretFile(findTakenListPath(file));
      const [, cluster, atMs, id] = /^(\S+) (\d{1,16}) ([0-9a-f]{64})$/m.exec(text ?? "") ?? [];
      const heads = /^heads (.*)$/m.exec(text ?? "")?.[1]?.split(" ");
      if (id === undefined) return;
      this.#atStart = { cluster: cluster!, atMs: Number(atMs), id, ...heads && { heads } };
    } catch (error) {
      this.#report(error);
    }
  }

  /** The list that the file named at the daemon's start, if that is a list of this cluster. */
  find(cluster: string): TakenList | undefined {
    return this.#atStart?.cluster === cluster ? this.#atStart : undefined;
  }

  /** Records a list. */
  async write({ cluster, atMs, id, heads }: TakenList): Promise<void> {
    const { readSecretFile, createSecretFile, replaceRulesFile } = this.#runtime;
    const file = this.#keysFile();
    if (file === undefined) return;
    const path = findTakenListPath(file);
    const text = `${cluster} ${atMs} ${id}\n${heads ? `heads ${heads.join(" ")}\n` : ""}`;
    try {
      this.#runtime.removeUnfinishedSecretFile(path);
      if (readSecretFile(path) === undefined) createSecretFile(path, text);
      else await replaceRulesFile(path, text);
    } catch (error) {
      this.#report(error);
    }
  }

  #report(error: unknown): void {
    if (!(error instanceof GossipcheckError)) throw error;
    this.#runtime.log.write("warn", "key_list_failed", errorText(error));
  }
}
