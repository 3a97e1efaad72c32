/**
 * A service of a simulated machine, which reads the files of its folder when it starts or reloads.
 * @module
 */
import { SERVICE_LOG_HEAD } from "../../../lib/model/excerpts.ts";
import type { Inspection, ShellResult } from "../../../lib/base/platform/host.ts";
import { check, type DaemonWorld, type WorldDaemon } from "./daemons.ts";

const FOLDER = "/srv/shop";
/** How long each program takes. */
const STEP_MS = 400;

/**
 * A role with a file for each text. The word `refused` in a file fails `validate`, `dies` the start, and
 * `sick` the check that depends on the service. With `deaf`, no member can open a connection to it. With
 * `crashes`, it ends after its start and quotes its files in the journal.
 */
export function shopRole(
  texts: Record<string, string>,
  service: object = {},
): Record<string, object> {
  const files = Object.entries(texts).map(([name, content]) => [
    `file ${name}`,
    { type: "file_equals", path: `${FOLDER}/${name}`, content, mode: "0644", repair: true },
  ]);
  const follows = { restart_after: "file *", validate: "validate-shop" };
  return {
    ...Object.fromEntries(files),
    runs: { type: "service", name: "shop", repair: true, ...follows, ...service },
    ...check("answers", { depends_on: "runs" }),
  };
}

/** The service `shop` of one member. */
export class WorldService {
  /** What it has read; undefined while it is down. */
  loaded: string | undefined;
  /** What it has read at each start. */
  readonly starts: string[] = [];
  /** How often `validate` has run. */
  validations = 0;
  /** Is called when a program begins: `write`, `validate`, `restart`, `start`, `restore` or `discard`. */
  onStep: (step: string) => void = () => {};
  /** The lines of its journal, the oldest first. */
  readJournal = (): Promise<Inspection> =>
    Promise.resolve({ code: 0, output: `starting\nfatal: read ${this.starts.at(-2)}\n` });
  readonly member: WorldDaemon;

  /** The service runs with `texts`, or is down without them. */
  constructor(member: WorldDaemon, world: DaemonWorld, texts?: Record<string, string>) {
    this.member = member;
    const { machine } = this.member;
    machine.folders.put(FOLDER, { type: "directory", mode: 0o755 });
    for (const [name, text] of Object.entries(texts ?? {})) {
      machine.folders.put(`${FOLDER}/${name}`, text);
    }
    this.#load(texts && this.files);
    const [inspect, runShell] = [machine.inspect.bind(machine), machine.runShell.bind(machine)];
    const endRepairs = machine.endRepairs.bind(machine);
    const running = new Map<string, () => void>();
    machine.endRepairs = (ids = [...running.keys()]) => {
      for (const id of ids) running.get(id)?.();
      endRepairs(ids);
    };
    machine.inspect = (script, call) => {
      if (call?.args?.includes("_SYSTEMD_UNIT=shop.service")) {
        return this.readJournal().then(asEntries);
      }
      const state = `ActiveState=${this.loaded === undefined ? "failed" : "active"}`;
      if (/_PID=1|setpriv/.test(`${script} ${call?.args}`)) {
        return Promise.resolve({ code: 0, output: "" });
      }
      if (script.includes("Transient")) {
        const unit = `Id=shop.service\nInvocationID=start-${this.starts.length}\n${state}\n`;
        return Promise.resolve({ code: 0, output: unit });
      }
      const output = call?.args?.includes("shop.service")
        ? `Id=shop.service\nLoadState=loaded\nUnitFileState=enabled\n${state}\n`
        : script.includes("echo $manager") && "systemd yes\n";
      return output ? Promise.resolve({ code: 0, output }) : inspect(script, call);
    };
    const runWriter = machine.runWriter.bind(machine);
    machine.runWriter = (order, options) => {
      const { promise, resolve } = Promise.withResolvers<ShellResult>();
      const start = () => resolve(runWriter(order, options));
      running.set(options.id, world.network.schedule.after(STEP_MS, start));
      this.onStep(order.steps[0].kind);
      return promise;
    };
    machine.runShell = (command, options) => {
      const step = /^validate|restart(?= shop)|(?<=-- )shop/.exec(command)?.[0];
      if (step === undefined) return runShell(command, options);
      const { promise, resolve } = Promise.withResolvers<ShellResult>();
      const exit = (error?: string) =>
        resolve({
          end: { type: "exited", code: error ? 1 : 0 },
          output: error ?? "",
          droppedBytes: 0,
        });
      running.set(
        options.id,
        world.network.schedule.after(STEP_MS, () => {
          const head = command.includes(SERVICE_LOG_HEAD.trim()) ? SERVICE_LOG_HEAD : "";
          const log = `${head}error: shop died\n`;
          if (step !== "validate") return exit(this.start() ? undefined : log);
          this.validations++;
          exit(this.files.includes("refused") ? "error: unknown word\n" : undefined);
        }),
      );
      this.onStep(step === "shop" ? "start" : step);
      return promise;
    };
  }

  /** The texts of its files, in the order of their names. */
  get files(): string {
    const { folders } = this.member.machine;
    return folders.names(FOLDER).sort()
      .map((name) => new TextDecoder().decode(folders.status(`${FOLDER}/${name}`)!.bytes) || name)
      .join(" ");
  }

  /** Starts it, as a boot does. Returns whether it runs. */
  start(): boolean {
    this.starts.push(this.files);
    this.#load(/dies|crashes/.test(this.files) ? undefined : this.files);
    return !this.files.includes("dies");
  }

  /** Stops it. */
  stop(): void {
    this.#load(undefined);
  }

  #load(texts: string | undefined): void {
    this.loaded = texts;
    if (texts === undefined || texts.includes("sick")) this.member.break("answers");
    else this.member.fix("answers");
    const isDeaf = texts?.includes("deaf");
    this.member.callsPass = ({ method }) => !isDeaf || method !== "members.connect_back";
  }
}

/** Lines as `journalctl --output=json --reverse` prints them. */
function asEntries({ code, output }: Inspection): Inspection {
  const entries = output.trimEnd().split("\n").map((MESSAGE) => `${JSON.stringify({ MESSAGE })}\n`);
  return { code, output: entries.reverse().join("") };
}
