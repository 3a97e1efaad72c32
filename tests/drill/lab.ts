/**
 * The hosts of a drill, the network between them, and the evidence. This process is a further host
 * of that network, with the name server and the receivers.
 * @module
 */
import { join } from "@std/path";
import { print } from "../../scripts/print.ts";
import { type LossRule, type NetworkHost, TestNetwork } from "../support/hosts/namespaces.ts";
import { eventually, mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { emptyEvidence, type Evidence, type Span } from "./judge/evidence.ts";
import { Member } from "./member.ts";
import { NameServer } from "./name_server.ts";
import { CpuQuotas } from "./cpu_quota.ts";

/** The size of the cluster. */
export const MEMBERS = 5;
/** So a new member gets a new address at first, and later that of a forgotten one. */
const ADDRESSES = MEMBERS + 1;
/** A third sender waits 40 s, and retries are up to a minute apart. */
const LAG_MS = 180_000;

/** What the features and the faults work on. */
export class Lab {
  readonly #folder: string;
  readonly #drops = new Set<readonly LossRule[]>();
  readonly #crash = Promise.withResolvers<void>();
  #filtering = Promise.resolve();
  readonly #freeHosts: NetworkHost[];
  readonly startMs: number = Date.now();
  readonly evidence: Evidence = emptyEvidence(LAG_MS);
  readonly network: TestNetwork;
  /** The host of this process. */
  readonly outside: NetworkHost;
  readonly names: NameServer;
  /** Only with `--quota`. */
  readonly quota: { readonly percent: number; readonly groups: CpuQuotas } | undefined;
  /** The members that are not forgotten, the oldest first. */
  readonly members: Member[] = [];
  /** Each gives settings for the configuration file of a member. Lists add up. */
  readonly settings: ((member: Member) => Record<string, unknown>)[] = [];
  /** Each is called with a new member, before its first start. */
  readonly provisions: ((member: Member) => void)[] = [];

  /** Takes what `create` has made. */
  constructor(folder: string, network: TestNetwork, quotaPercent?: number) {
    if (quotaPercent) this.quota = { percent: quotaPercent, groups: new CpuQuotas(folder) };
    this.#folder = folder;
    this.network = network;
    this.#freeHosts = network.hosts.slice(0, ADDRESSES);
    this.outside = network.host(ADDRESSES);
    this.names = new NameServer(this.outside.address);
  }

  /** Makes the network, and moves the interface of its last host to this process. */
  static async create(folder: string, quotaPercent?: number): Promise<Lab> {
    const network = await TestNetwork.create(ADDRESSES + 1);
    const { namespace, address } = network.host(ADDRESSES);
    const input = `ip -n ${namespace} link set eth0 netns ${Deno.pid}
      ip address add ${address}/30 dev eth0
      ip link set eth0 up
      ip route add default via ${address.replace(/2$/, "1")}`;
    await mustRun({ program: "sh", args: ["-eu"] }, { input });
    for (const name of ["logs", "host", "state"]) Deno.mkdirSync(join(folder, name));
    return new Lab(folder, network, quotaPercent);
  }

  /** A path in the folder of the drill. Under `host` and `state`, each member sees its own files. */
  path(...parts: readonly string[]): string {
    return join(this.#folder, ...parts);
  }

  /** Writes a file that only its owner can read, and returns its path. */
  write(name: string, content: string | object): string {
    const text = typeof content === "string" ? content : JSON.stringify(content);
    Deno.writeTextFileSync(this.path(name), text, { mode: 0o600 });
    return this.path(name);
  }

  /** Adds a line to the timeline. */
  note(text: string): void {
    print(`${((Date.now() - this.startMs) / 1000).toFixed(0).padStart(4)} s  ${text}`);
    this.log("timeline", `${new Date().toISOString()} ${text}`);
  }

  /** Adds a line to a log, which is kept if the drill fails. */
  log(name: string, line: string): void {
    Deno.writeTextFileSync(this.path("logs", `${name}.log`), `${line}\n`, { append: true });
  }

  /** Resolves when a daemon has ended by itself. */
  get crashed(): Promise<void> {
    return this.#crash.promise;
  }

  /** The members whose daemon has come up and has not been ended. */
  get running(): Member[] {
    return this.members.filter(({ isUp }) => isUp);
  }

  /** What the executable says of itself. */
  async version(): Promise<string> {
    return (await mustRun(commandOf("gcheck", ["version"]))).trim();
  }

  /** Sets up a new host, and starts its daemon. */
  async addMember(): Promise<Member> {
    // Names without digits are never folded to ranges, so the text of a mail has each whole.
    const letters = this.evidence.members.length.toString(26)
      .replace(/./g, (digit) => String.fromCharCode(97 + parseInt(digit, 26)));
    const host = this.#freeHosts.shift()!;
    const member = new Member(this, {
      name: `host-${letters}`,
      host,
      onCrash: this.#crash.resolve,
    });
    this.evidence.members.push({ node: member.name, fromMs: Date.now() });
    this.members.push(member);
    await member.provision();
    member.start();
    return member;
  }

  /** Ends all that is true of a member whose daemon has ended, and frees its address. */
  async removeMember(member: Member): Promise<void> {
    const { members, failures, outages } = this.evidence;
    for (const each of [...members, ...failures, ...outages]) {
      if (each.node === member.name) each.untilMs ??= Date.now();
    }
    this.members.splice(this.members.indexOf(member), 1);
    this.#freeHosts.push(member.host);
    await member.disk[Symbol.asyncDispose]();
  }

  /** Records that the receivers accept nothing from now until the returned function is called. */
  refusal(): () => void {
    const span: Span = { fromMs: Date.now() };
    this.evidence.refusals.push(span);
    return () => {
      span.untilMs = Date.now();
    };
  }

  /** Applies the CPU quota, if the drill has one, to each member until the returned function is called. */
  throttle(members: readonly Member[]): () => void {
    if (this.quota === undefined) return () => {};
    const { percent, groups } = this.quota;
    const names = members.map(({ name }) => name);
    this.note(`limited to ${percent} % of a core: ${names.join(", ")}`);
    const ends = members.map((member) => member.outage("cut", { isStarved: true }));
    for (const name of names) groups.set(name, percent);
    return () => {
      this.note("the CPU quota ends");
      for (const name of names) groups.set(name, undefined);
      for (const end of ends) end();
    };
  }

  /** Waits until each member sees all others. */
  async formed(): Promise<void> {
    for (const member of this.members) {
      await eventually(async () => {
        const list = await member.gcheck(["list-members"]);
        if (!list.includes(`${this.members.length} alive`)) throw new Error(list);
      }, { intervalMs: 1000 });
    }
  }

  /** Drops all packets between two groups of hosts, until the returned function is called. */
  async cut(
    some: readonly NetworkHost[],
    others: readonly NetworkHost[],
    only: Pick<LossRule, "protocol"> = {},
  ): Promise<() => Promise<void>> {
    // Rules of loss, unlike the cuts of the network, may overlap.
    const rules = some.flatMap((a) => others.flatMap((b) => [[a, b], [b, a]]))
      .map(([from, to]) => ({ percent: 100, from: from!, to: to!, ...only }));
    const apply = () => {
      this.#filtering = this.#filtering.then(() => this.network.setLoss([...this.#drops].flat()));
      return this.#filtering;
    };
    this.#drops.add(rules);
    await apply();
    return () => {
      this.#drops.delete(rules);
      return apply();
    };
  }
}
