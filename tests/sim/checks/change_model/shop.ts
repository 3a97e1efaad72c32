/**
 * The service `shop` on a simulated host, and its check file. The service is careless: whenever it
 * fails, it prints its password and the lines of its confidential file.
 * @module
 */
import { HostError } from "../../../../lib/base/errors.ts";
import type { MemoryEntry } from "../../../support/fakes/memory_folders.ts";
import { check, type DaemonWorld, type WorldDaemon } from "../../simulator/daemons.ts";
import { SimulatedLinux } from "../../simulator/linux/linux.ts";
import type { ProgramCall } from "../../simulator/linux/shell.ts";
import { UNIT_FOLDER } from "../../simulator/linux/systemd.ts";
import { type Moment, type Part, PARTS, type Story } from "./story.ts";
import { hasEffect, type HostState, type Versions } from "./trace.ts";

/** The files of a host before its first change. A leak is found by the word `marked`. */
export const FIRST_VERSIONS: Versions = {
  conf: "conf-0-fine",
  key: "marked-password-0-fine",
  private: "marked-line-0-fine",
  unit: "unit-0-fine",
};

/** The checks that say whether a member passes. */
export const SHOP_CHECKS: readonly string[] = [...PARTS, "runs", "answers"];

/** A line of the confidential file that no check file has. */
const OWN_LINE = "marked-own-line\n";
const TIMER = `${UNIT_FOLDER}/backup.timer`;
const MOUNT = "/srv";
/** How long `validate`, a start and a reload take. */
const STEP_MS = 300;
const CRASH_AFTER_MS = { crashes: 2_000, late: 20_000 };

type Layout = Omit<Story, "seed" | "size" | "rounds">;

/** The check file for these versions. */
export function makeRole(layout: Layout, versions: Versions): Record<string, object> {
  const file = (part: Part, content = renderFile(layout, part, versions[part])) => (
    { type: "file_equals", path: findPath(layout, part), content, mode: "0644", repair: true }
  );
  const { content: _, ...lines } = file("private");
  const rule = { line: `setting ${versions.private}`, replaces: "^setting " };
  const role = {
    conf: file("conf"),
    key: file("key", "{{secrets.db}}\n"),
    private: {
      ...layout.editsLines ? { ...lines, type: "file_lines", lines: [rule] } : file("private"),
      secret: true,
    },
    unit: file("unit"),
    runs: {
      type: "service",
      name: "shop",
      repair: true,
      validate: "shop-validate",
      recheck: "3s",
      ...layout.reloads
        ? { reload_after: ["conf", "key", "private"], restart_after: "unit" }
        : { restart_after: PARTS },
    },
    ...layout.hasTimer && {
      timer: { ...file("unit", renderTimer(versions.unit)), path: TIMER },
      ticks: {
        type: "service",
        name: "backup.timer",
        repair: true,
        restart_after: ["timer", "unit"],
      },
    },
  };
  const environment = layout.logsIn ? { PASSWORD: "{{secrets.db}}" } : undefined;
  return {
    ...Object.fromEntries(
      Object.entries(role).map(([name, each]) => [name, { ...each, action_timeout: "15s" }]),
    ),
    answers: { type: "command", command: "shop-ask", environment, depends_on: "runs" },
    ...layout.hasAcceptedFinding && check("release"),
  };
}

/** The host of one member, with the units `shop` and `worker`. Its files are on a disk of their own. */
export class ShopHost {
  readonly member: WorldDaemon;
  readonly linux: SimulatedLinux;
  /** Is called when a change reaches a step. */
  onMoment: (moment: Moment) => void = () => {};
  /** Is called when the service has ended by itself. */
  onCrash: () => void = () => {};
  /** Is called when the service has printed its password and its confidential lines. */
  onPrinted: () => void = () => {};
  /** Is called when a reload times out that a missing disk has made hang, and that disk is already back. */
  onHiddenFault: () => void = () => {};
  /** Is called when `state` may have changed. */
  onChange: (isByHand: boolean) => void = () => {};
  readonly #layout: Layout;
  #loaded: Versions | undefined;
  #isStuck = false;
  /** Makes the running service read other files. */
  #load: (files: Versions) => void = () => {};
  /** While the disk is not mounted: its entries by path. */
  #unmounted: Map<string, MemoryEntry> | undefined;

  /** Boots it with `FIRST_VERSIONS`. */
  constructor(member: WorldDaemon, world: DaemonWorld, layout: Layout = {}) {
    this.member = member;
    this.#layout = layout;
    const linux = SimulatedLinux.under(member, world);
    this.linux = linux;
    linux.folders.put(MOUNT, { type: "directory", mode: 0o755, device: 1 });
    for (const part of PARTS) this.edit(part, FIRST_VERSIONS[part]);
    if (layout.isLinked) {
      const link = { type: "symlink", mode: 0o777, linkTarget: findPath(layout, "unit") } as const;
      linux.folders.put(`${UNIT_FOLDER}/shop.service`, link);
    }
    const relation = layout.isPartOf ? "PartOf" : "Requires";
    const worker = `[Unit]\n${relation}=shop.service\n[Service]\nExecStart=sleep Infinity\n`;
    if (!layout.isNew) linux.write(`${UNIT_FOLDER}/worker.service`, worker);
    if (layout.hasSocket) linux.write(`${UNIT_FOLDER}/shop.socket`, "[Socket]\nListenStream=80\n");
    if (layout.hasTimer) {
      linux.write(TIMER, renderTimer(FIRST_VERSIONS.unit));
      linux.write(
        `${UNIT_FOLDER}/backup.service`,
        "[Service]\nType=oneshot\nExecStart=/bin/true\n",
      );
    }
    linux.programs["shop-validate"] = (call) => this.#tryFiles("validate", "refused", call);
    linux.programs["shop-prepare"] = (call) => this.#tryFiles("restart", "dies", call);
    linux.programs["shop-reload"] = (call) => this.#reload(call);
    linux.programs["shop-serve"] = (call) => this.#serve(call);
    linux.programs["shop-apply"] = (call) => this.#apply(call);
    linux.programs["shop-ask"] = (call) => this.#answer(call);
    linux.onChange = () => this.onChange(false);
    linux.onOrder = (kinds) => {
      const savesOriginal = kinds.join() === "directory,write";
      if (kinds.includes("write") && !savesOriginal) this.onMoment("write");
      if (kinds.includes("restore")) this.onMoment("rollback");
    };
    const { systemd } = linux;
    void systemd.boot().then(() => layout.isNew && systemd.stop(systemd.unit("shop")));
  }

  get state(): HostState {
    const [{ systemd }, { isNew, hasSocket, hasTimer }] = [this.linux, this.#layout];
    const hasCompanions = (isNew || systemd.unit("worker").isUp) &&
      (!hasSocket || systemd.unit("shop.socket").isUp) &&
      (!hasTimer || systemd.unit("backup.timer").isArmed);
    return { files: this.#readVersions(), loaded: this.#loaded, hasCompanions };
  }

  get isMounted(): boolean {
    return this.#unmounted === undefined;
  }

  /** Writes a file by hand. */
  edit(part: Part, version: string): void {
    this.linux.write(findPath(this.#layout, part), renderFile(this.#layout, part, version));
    this.onChange(true);
  }

  /** Makes the changes of files fail that match, until it is called without a pattern. */
  refuseChanges(pattern?: RegExp, message = ""): void {
    this.linux.folders.beforeChange = (change) => {
      if (pattern?.test(change)) throw new HostError(message);
    };
  }

  /** Leaves an empty mount point. */
  unmount(): void {
    this.#unmounted = this.#takeMount();
    this.linux.folders.put(MOUNT, { type: "directory", mode: 0o755 });
  }

  mount(): void {
    this.#takeMount();
    for (const [path, entry] of this.#unmounted!) this.linux.folders.entries.set(path, entry);
    this.#unmounted = undefined;
  }

  #takeMount(): Map<string, MemoryEntry> {
    const { entries } = this.linux.folders;
    const taken = new Map(entries.entries().filter(([path]) => path.startsWith(MOUNT)));
    for (const path of taken.keys()) entries.delete(path);
    return taken;
  }

  #readText(part: Part): string {
    const path = findPath(this.#layout, part);
    const entry = this.#unmounted?.get(path) ?? this.linux.folders.entries.get(path);
    return new TextDecoder().decode(entry?.bytes);
  }

  #readVersions(): Versions {
    return Object.fromEntries(PARTS.map((part) => {
      const text = this.#readText(part);
      const version = /[\w-]+-\d+-\w+/.exec(text)?.[0] ?? "";
      return [part, text === renderFile(this.#layout, part, version) ? version : `${part}-0-dies`];
    })) as Versions;
  }

  /** Fails if a file has the effect. systemd gives the version of the unit as an argument. */
  async #tryFiles(moment: Moment, effect: string, call: ProgramCall): Promise<number> {
    this.onMoment(moment);
    await this.linux.sleep(STEP_MS, call.signal);
    const files = { ...this.#readVersions(), unit: call.args[0] ?? "" };
    if (this.isMounted && !hasEffect(files, effect)) return 0;
    this.#complain(call);
    return 1;
  }

  async #reload(call: ProgramCall): Promise<number> {
    const status = await this.#tryFiles("restart", "dies", call);
    this.#isStuck ||= status !== 0 && !!this.#layout.hangsInReload;
    if (this.#isStuck) return await this.#hang(call);
    if (status === 0) this.#load(this.#readVersions());
    return status;
  }

  async #hang({ signal }: ProgramCall): Promise<number> {
    const wasMounted = this.isMounted;
    try {
      return await this.linux.sleep(Infinity, signal);
    } finally {
      if (!wasMounted && this.isMounted) this.onHiddenFault();
    }
  }

  #serve(call: ProgramCall): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    let cancel = () => {};
    this.#isStuck = false;
    const end = () => {
      cancel();
      call.signal.removeEventListener("abort", end);
      this.#loaded = undefined;
      this.#load = () => {};
      resolve(1);
    };
    this.#load = (files) => {
      cancel();
      this.#loaded = { ...files, unit: call.args[0]! };
      this.onChange(false);
      const crash = Object.entries(CRASH_AFTER_MS).find(([it]) => hasEffect(this.#loaded, it));
      if (crash === undefined) return;
      cancel = this.linux.time.after(crash[1], () => {
        this.#complain(call);
        end();
        this.onCrash();
      });
    };
    call.signal.addEventListener("abort", end);
    this.#load(this.#readVersions());
    return promise;
  }

  #apply({ args: [unit] }: ProgramCall): number {
    this.#loaded = { ...this.#readVersions(), unit: unit! };
    return 0;
  }

  #answer({ environment, printError }: ProgramCall): number {
    const loaded = this.#loaded;
    const { PASSWORD = loaded?.key } = environment;
    if (loaded && !hasEffect(loaded, "sick", "dies") && PASSWORD === loaded.key) return 0;
    printError(`error: no login with ${PASSWORD}; the server has ${loaded?.key}\n`);
    return 1;
  }

  #complain({ printError }: ProgramCall): void {
    const lines = this.#readText("private").trim().split("\n");
    printError(`error: ${lines.join(", ")}, password ${this.#readText("key")}`);
    this.onPrinted();
  }
}

function findPath({ isLinked }: Layout, part: Part): string {
  if (part !== "unit") return `${MOUNT}/shop/${part}`;
  return `${isLinked ? `${MOUNT}/shop` : UNIT_FOLDER}/shop.service`;
}

function renderTimer(version: string): string {
  return `# ${version}\n[Timer]\nOnCalendar=${version.endsWith("-dies") ? "dialy" : "daily"}\n`;
}

function renderFile(layout: Layout, part: Part, version: string): string {
  if (part === "private") return `${layout.editsLines ? OWN_LINE : ""}setting ${version}\n`;
  if (part !== "unit") return `${version}\n`;
  const head = `[Service]\nExecStartPre=shop-prepare ${version}\n`;
  if (layout.isOneshot) return `${head}Type=oneshot\nExecStart=shop-apply ${version}\n`;
  return `${head}ExecStart=shop-serve ${version}\n` +
    `ExecReload=shop-reload\nTimeoutStartSec=5\nRestart=${
      layout.restartsItself ? "on-failure" : "no"
    }\n`;
}
