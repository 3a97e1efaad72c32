/**
 * Runs one session of an operator with a release and with this version, and compares what they state.
 * @module
 */
import { assertGreater } from "@std/assert";
import { runCommand } from "../support/process.ts";
import type { Fleet } from "./fleet.ts";
import { CURRENT, helpOf, type Programs, programsOf, testLastRelease } from "./programs.ts";
import { testOutput } from "./records.ts";
import { RELEASES } from "./releases.ts";
import { anonymous, assertStillStated, parseOutput, statementsOf } from "./statements.ts";

/** What each command of a session stated, by the name of the step. */
export type Transcript = ReadonlyMap<string, readonly string[]>;

/** The versions of a session. It uses only the commands and flags that `release` has. */
export interface Cast {
  readonly release: Programs;
  readonly client: Programs;
  readonly daemon: Programs;
}

/**
 * Registers the tests that a session states with this version what it stated with the last release,
 * also with the client of one and the daemon of the other. `id`
 * names the records.
 */
export function testSessions(
  what: string,
  session: (cast: Cast) => Promise<Transcript>,
  { id, dropped = {} }: {
    id: string;
    /** By step, the statements of the last release that are gone on purpose. */
    dropped?: Readonly<Record<string, RegExp>>;
  },
): void {
  const transcripts = new Map<string, Promise<Transcript>>();
  const runOnce = (cast: Cast) => {
    const key = [cast.release, cast.client, cast.daemon].map(({ version }) => version).join();
    if (!transcripts.has(key)) transcripts.set(key, session(cast));
    return transcripts.get(key)!;
  };
  const produce = async (release: Programs) => {
    const transcript = await runOnce({ release, client: release, daemon: release });
    assertGreater(transcript.size, 20, "the help of the release was not understood");
    return Object.fromEntries(Array.from(transcript, ([step, all]) => [step, [...new Set(all)]]));
  };
  const compare = async (
    original: Record<string, string[]>,
    { version, client = CURRENT, daemon = CURRENT }: { version: string } & Partial<Cast>,
    test: Deno.TestContext,
  ) => {
    const last = await programsOf(RELEASES.at(-1)!.version);
    const transcript = await runOnce({ release: last, client, daemon });
    for (const [subject, stated] of Object.entries(original)) {
      const before = stated.filter((text) => !dropped[subject]?.test(text));
      const after = transcript.get(subject) ?? [];
      await test.step(subject, () => assertStillStated({ version, subject, before, after }));
    }
  };
  testOutput(
    `${what} of %s give the same exit statuses, outcomes and fields`,
    { id, produce, makePortable: withoutHost },
    (original, version, test) => compare(original, { version }, test),
  );
  testLastRelease(
    `${what} work with the client of %s and this daemon`,
    async (client, test) =>
      compare(await produce(client), { version: client.version, client }, test),
  );
  testLastRelease(
    `${what} work with this client and the daemon of %s`,
    async (daemon, test) =>
      compare(await produce(daemon), { version: daemon.version, daemon }, test),
  );
}

/** Leaves out the facts and the user of this host. The comparison with the last release has them. */
function withoutHost(transcript: Record<string, string[]>): Record<string, string[]> {
  const isPortable = (text: string) => !/\.facts\.|_fact_|\.(user|author) = /.test(text);
  const steps = Object.entries(transcript);
  return Object.fromEntries(steps.map(([step, all]) => [step, all.filter(isPortable)]));
}

/** Runs commands as an operator does, and records what they state. */
export class Operator {
  readonly transcript = new Map<string, readonly string[]>();
  readonly #fleet: Fleet;
  readonly #client: Programs;
  readonly #known: ReadonlySet<string>;

  /** An operator of the session's client, who knows the commands and flags of its release. */
  static async of(fleet: Fleet, { release, client }: Cast): Promise<Operator> {
    const { commands, flags } = await helpOf(release, "gcheck");
    return new Operator(fleet, client, new Set([...commands, ...flags.keys()]));
  }

  constructor(fleet: Fleet, client: Programs, known: ReadonlySet<string>) {
    this.#fleet = fleet;
    this.#client = client;
    this.#known = known;
  }

  /** Whether the release has a command, or a flag with its dash. */
  knows(word: string): boolean {
    return this.#known.has(word);
  }

  /**
   * Runs a command, which is the first of `args`, unless the release lacks it or one of the flags.
   * Returns the id of the batch or silence that it names.
   * `random`: which node or key has which part differs from run to run.
   */
  async run(
    subject: string,
    args: readonly string[],
    { node = "a", format = "json", random = false } = {},
  ): Promise<string> {
    const flags = args.filter((word) => word.startsWith("-")).map((word) => word.split("=")[0]!);
    if (![args[0]!, ...flags].every((word) => this.knows(word))) return "";
    const all = [`-output=${format}`, ...args];
    const { code, stdout } = node === "none"
      ? await runCommand(this.#client.command("gcheck", all))
      : await this.#fleet.gcheck(node, all, this.#client);
    const document = parseOutput(this.#fleet.withoutFolder(stdout), format);
    const stated = statementsOf({ exit: code, output: document });
    const varies = (text: string) => /\.(node|check) =/.test(text);
    this.transcript.set(subject, random ? anonymous(stated).filter((it) => !varies(it)) : stated);
    return Object(document).batch ?? Object(document).id ?? "";
  }
}
