/**
 * Finds the users and groups of this host as the C library does. If nsswitch.conf(5) lets /etc/passwd
 * or /etc/group decide, they are read directly; otherwise `getent` asks the directory services.
 * @module
 */
import {
  type Group,
  parseGroups,
  parseUsers,
  sourcesOf,
  type User,
} from "../../platform/accounts.ts";
import { errorText, HostError } from "../../errors.ts";
import type { Accounts, HostCall } from "../../platform/host.ts";
import { Batcher } from "./batcher.ts";
import { findUnavailableSource } from "./directory_outage.ts";
import { runHelper } from "./helper.ts";

/** Maximum output of one call of `getent`. */
const OUTPUT_MAX_BYTES = 16 * 1024 * 1024;
/** Names in one call of `getent`. */
const KEYS_MAX = 500;
/** A file is cached only from this age on. Before that, another change could leave its mtime the same. */
const SETTLED_MS = 1_000;
/** Exit code of the shell if a program is missing. */
const NOT_INSTALLED = 127;
/** Sources in nsswitch.conf that can be ignored if they cannot be asked, because the local files suffice. */
const LOCAL_SOURCE = /^(?:files|compat|systemd|\[.*)$/;

/** The name or the id of a user or group. */
export type Key = string | number;
type Account = Pick<User, "name" | "id">;

/** A database of accounts, and how its lines are parsed. */
interface Database<T> {
  readonly name: "passwd" | "group";
  readonly parse: (text: string) => T[];
}

/** The accounts of this host. Needs `--allow-read`, for a directory service `--allow-run=/bin/sh`. */
export class DenoAccounts implements Accounts {
  readonly #users: AccountFinder<User>;
  readonly #groups: AccountFinder<Group>;
  readonly #groupIds = new Batcher({ answer: furtherGroupIds, most: KEYS_MAX });

  /** `mayAsk`: whether there is a shell that may be run. */
  constructor({ mayAsk }: { readonly mayAsk: () => boolean }) {
    this.#users = new AccountFinder({ name: "passwd", parse: parseUsers }, mayAsk);
    this.#groups = new AccountFinder({ name: "group", parse: parseGroups }, mayAsk);
  }

  /** Finds a user by name or id. Rejects with `HostError`. */
  user(key: Key, call?: HostCall): Promise<User | undefined> {
    return this.#users.find(key, call);
  }

  /** Finds a group by name or id. Rejects with `HostError`. */
  group(key: Key, call?: HostCall): Promise<Group | undefined> {
    return this.#groups.find(key, call);
  }

  /** The ids of a user's groups, the primary one first. Rejects with `HostError`. */
  async groupIds({ name, groupId }: User, call?: HostCall): Promise<readonly number[]> {
    return [...new Set([groupId, ...await this.#groupIds.ask(name, call)])];
  }
}

class AccountFinder<T extends Account> {
  readonly #name: string;
  readonly #mayAsk: () => boolean;
  readonly #local: () => Promise<ReadonlyMap<Key, T>>;
  readonly #sources: () => Promise<readonly string[]>;
  readonly #getent: Batcher<Key, Answer<T>>;
  readonly #outage: Batcher<Key, string | undefined>;

  constructor(database: Database<T>, mayAsk: () => boolean) {
    const { name, parse } = database;
    this.#name = name;
    this.#mayAsk = mayAsk;
    this.#local = cachedFile(`/etc/${name}`, (text) => byKey(parse(text)));
    this.#sources = cachedFile("/etc/nsswitch.conf", (text) => sourcesOf(name, text));
    this.#getent = new Batcher({ answer: (keys) => getent(database, keys), most: KEYS_MAX });
    this.#outage = new Batcher({
      answer: async (keys) => {
        const source = await findUnavailableSource(name, await this.#sources());
        return keys.map(() => source);
      },
      most: KEYS_MAX,
    });
  }

  async find(key: Key, call: HostCall | undefined): Promise<T | undefined> {
    const [accounts, sources] = await Promise.all([this.#local(), this.#sources()]);
    const local = accounts.get(key);
    const [first, second = ""] = sources;
    const filesDecide = (first === "files" || first === "compat") && !second.startsWith("[");
    if (local !== undefined && filesDecide) return local;
    // getent would treat such a name as an option or an id.
    if (typeof key === "string" && /^-|^\s*\+?\d+$/.test(key)) return local;
    const answer = this.#mayAsk() ? await this.#getent.ask(key, call) : "no getent";
    const directory = sources.find((source) => !LOCAL_SOURCE.test(source));
    // An id without a name is shown as a number, but a repair would create a missing name.
    if (answer === undefined && directory !== undefined && typeof key === "string") {
      await this.#requireDirectory(key, call);
    }
    if (answer !== "no getent") return answer;
    if (local !== undefined || directory === undefined) return local;
    throw new HostError(
      `${key} is not in /etc/${this.#name}, and ${directory} cannot be asked without the programs ` +
        "getent and /bin/sh",
    );
  }

  /** Rejects with `HostError` if a directory service that may have this account is known to be down. */
  async #requireDirectory(name: string, call: HostCall | undefined): Promise<void> {
    const source = await this.#outage.ask(name, call);
    if (source === undefined) return;
    throw new HostError(
      `${name} is not in /etc/${this.#name}, and the directory service ${source} is unavailable: ` +
        "restore it, or remove it from /etc/nsswitch.conf",
    );
  }
}

/**
 * Returns a function that reads and parses a file, with a cache. A missing file counts as empty. The function
 * rejects with `HostError`. It uses blocking calls, since /etc is on a file system that responds. Concurrent
 * checks share one `stat`.
 */
function cachedFile<T>(path: string, parse: (text: string) => T): () => Promise<T> {
  let cached: { readonly value: T; readonly state: string } | undefined;
  let next: Promise<T> | undefined;
  const read = () => {
    next = undefined;
    try {
      const { ino, size, mtime } = Deno.statSync(path);
      const state = `${ino} ${size} ${mtime?.getTime()}`;
      if (cached?.state === state) return cached.value;
      const isSettled = mtime !== null && Date.now() - mtime.getTime() > SETTLED_MS;
      const value = parse(Deno.readTextFileSync(path));
      cached = isSettled ? { value, state } : undefined;
      return value;
    } catch (cause) {
      if (cause instanceof Deno.errors.NotFound) return parse("");
      const reason = errorText(cause).replace(/ \(os error .*|\n.*/s, "");
      throw new HostError(`${path} cannot be read: ${reason}`, { cause });
    }
  };
  return () => {
    next ??= Promise.resolve().then(read);
    return next;
  };
}

/** The first account with a name or id counts, as for the C library. */
function byKey<T extends Account>(accounts: readonly T[]): ReadonlyMap<Key, T> {
  const found = new Map<Key, T>();
  for (const account of accounts) {
    if (!found.has(account.name)) found.set(account.name, account);
    if (!found.has(account.id)) found.set(account.id, account);
  }
  return found;
}

type Answer<T> = T | undefined | "no getent";

/**
 * Looks up the account of each key. getent prints a line for each key that it finds, but a directory service
 * may spell the name differently (`worker` for `Worker@corp.example`). If the lines cannot be matched to the
 * keys, the keys are split in half and each half is looked up again.
 */
async function getent<T extends Account>(
  database: Database<T>,
  keys: readonly Key[],
): Promise<Answer<T>[]> {
  const options = {
    args: [database.name, ...keys.map(String)],
    outputLimitBytes: OUTPUT_MAX_BYTES,
  };
  const script = `command -v getent >/dev/null || exit ${NOT_INSTALLED}; getent "$@"`;
  const { code, stdout } = await runHelper(script, options);
  if (code === NOT_INSTALLED) return keys.map(() => "no getent");
  // 2: at least one key was not found.
  if (code !== 0 && code !== 2) {
    throw new HostError(`getent ${database.name} failed with exit code ${code}`);
  }
  const accounts = database.parse(new TextDecoder().decode(stdout));
  if (accounts.length === keys.length || keys.length === 1) {
    return keys.map((_, at) => accounts[at]);
  }
  const found = byKey(accounts);
  const answers = keys.map((key) => found.get(key));
  if (answers.filter((each) => each !== undefined).length === accounts.length) return answers;
  const half = keys.length >> 1;
  return [
    ...await getent(database, keys.slice(0, half)),
    ...await getent(database, keys.slice(half)),
  ];
}

/** The ids of the groups of each user; whether the primary one is among them depends on the system. */
async function furtherGroupIds(names: readonly string[]): Promise<readonly number[][]> {
  // The getent of musl does not know initgroups. Each line begins with the name of its user.
  const script = `getent initgroups -- "$@" 2>/dev/null || {
    command -v id >/dev/null || exit ${NOT_INSTALLED}
    for user; do ids=$(id -G -- "$user") && echo "$user $ids" || echo; done
  }`;
  const options = { args: names, outputLimitBytes: OUTPUT_MAX_BYTES };
  const { code, stdout } = await runHelper(script, options);
  if (code === NOT_INSTALLED) {
    throw new HostError("the program id is not installed, or its directory is not in PATH");
  }
  const lines = new TextDecoder().decode(stdout).split("\n");
  return names.map((name, index) => {
    const line = lines[index] ?? "";
    if (line.startsWith(name)) return line.slice(name.length).match(/\d+/g)?.map(Number) ?? [];
    throw new HostError(`the groups of the user ${name} are not known`);
  });
}
