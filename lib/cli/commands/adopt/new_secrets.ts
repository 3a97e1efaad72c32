/**
 * The secrets that `add -repair` makes: their names, their local copies, and the commands that set them.
 * @module
 */
import { basename, dirname, join } from "@std/path";
import { quoteWord } from "../../../base/quote.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import type { WrittenCheck } from "../../../checks/language/files/extend.ts";
import type { Target } from "../../../model/target.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { formatTargetFlags } from "../../../model/views/secret_model.ts";
import { hintedCommand } from "../../hints.ts";
import { apiOf } from "../daemon_replies.ts";
import { askSecrets } from "../secrets/secret_requests.ts";
import type { Adoption, SavedCopy } from "./adoption.ts";
import type { AskedMember } from "./member.ts";

/** Leaves room for a number within the 64 characters of a name. */
const STEM_MAX_LENGTH = 60;

/** Collects the secrets of one command. */
export class NewSecrets {
  readonly #member: AskedMember;
  readonly #present: readonly WrittenCheck[];
  readonly #folder: string;
  readonly #added: { name: string; copy: SavedCopy; isBinary: boolean }[] = [];
  #taken: Set<string> | undefined;

  constructor(member: AskedMember, present: readonly WrittenCheck[]) {
    this.#member = member;
    this.#present = present;
    this.#folder = join(dirname(member.context.settings.files![0]!), "secrets");
  }

  /** Adds a secret for a path, and returns a name that the role, its folder and the cluster do not have. */
  async add(path: string, bytes: Uint8Array, { isBinary = false } = {}): Promise<string> {
    this.#taken ??= await this.#listTaken();
    const stem =
      path.replace(/[^A-Za-z0-9]+/g, "_").slice(-STEM_MAX_LENGTH).replace(/^[^A-Za-z]+/, "") ||
      "file";
    let name = stem;
    for (let number = 2; this.#taken.has(name) || await this.#exists(name); number++) {
      name = `${stem}_${number}`;
    }
    this.#taken.add(name);
    this.#added.push({
      name,
      isBinary,
      copy: { path: join(this.#folder, name), parts: [bytes], mode: 0o600 },
    });
    return name;
  }

  /** The files to save, and the instructions. */
  async finish(): Promise<Omit<Adoption, "checks">> {
    if (this.#added.length === 0) return { copies: [], notes: [] };
    const { info } = this.#member;
    const target = await this.#findRoleTarget();
    const members = formatTargetFlags(target ?? { nodes: [info.name] }) || "-nodes '*'";
    const commands = this.#added.map(({ name, copy, isBinary }) =>
      this.#formatCommand(
        `secret set ${name} ${members} -file ${quoteWord(copy.path)}${isBinary ? " -binary" : ""}`,
      )
    );
    const notes = [
      `keep ${this.#folder}/ out of git, and set the secrets before you deploy:`,
      ...commands,
    ];
    if (target === undefined) {
      notes.push(
        `if the role is for more members, replace ${members} with its target, such as -target role=web`,
      );
    }
    const copies = this.#added.map(({ copy }) => copy);
    // An existing folder may have encrypted files that belong in git.
    if (!await this.#exists(".")) {
      copies.unshift({
        path: join(this.#folder, ".gitignore"),
        parts: [encodeUtf8("*\n")],
        mode: 0o644,
      });
    }
    return { copies, notes };
  }

  /** On a terminal, a command has the flags that reach the daemon. A script adds its own. */
  #formatCommand(words: string): string {
    const { settings, terminal } = this.#member.context;
    if (!terminal) return `  gcheck ${words}`;
    const signing = settings.signKeyFile === undefined
      ? []
      : ["-sign", quoteWord(settings.signKeyFile)];
    return `  ${hintedCommand(settings, [words, ...signing])}`;
  }

  /** The target of `-target`, or else that of the role's schedule if it includes the member. */
  async #findRoleTarget(): Promise<Target | undefined> {
    const { context, info } = this.#member;
    const { target: { where }, files } = context.settings;
    if (where !== undefined) return { where };
    const role = basename(files![0]!).replace(/\.[^.]*$/, "");
    const schedules = await apiOf(context).schedules();
    return schedules.find(({ name, target }) => name === role && isTargeted(info, target))?.target;
  }

  async #listTaken(): Promise<Set<string>> {
    const inCluster = (await askSecrets(this.#member.context)).map(({ name }) => name);
    const inRole = JSON.stringify(this.#present).match(/(?<=secrets\.|secret":")[\w.-]+/g) ?? [];
    return new Set([...inCluster, ...inRole]);
  }

  async #exists(name: string): Promise<boolean> {
    const local = await this.#member.context.sourceFiles();
    return local.describe(join(this.#folder, name)) !== undefined;
  }
}
