/**
 * The programs `systemctl` and `journalctl` of a simulated host.
 * @module
 */
import { parseArgs } from "@std/cli/parse-args";
import { WALL_START_MS } from "../host.ts";
import type { ProgramCall } from "./shell.ts";
import { type SimulatedUnit, type Systemd, UNIT_FOLDER } from "./systemd.ts";

/** Runs `systemctl`. Rejects if its command is not simulated. */
export async function systemctl(systemd: Systemd, call: ProgramCall): Promise<number> {
  const { args, printError } = call;
  const shown = args.filter((_, at) => args[at - 1] === "-p");
  const [verb, ...names] = args.filter((each) => each[0] !== "-" && !shown.includes(each));
  const print = args.includes("-q") || args.includes("--quiet") ? () => {} : call.print;
  // No simulated socket or timer has addresses or times that a reload could change.
  const units = names.filter((name) => !/^\*\.(?:socket|timer)$/.test(name)).flatMap((name) =>
    name === "*.service" ? systemd.listServices() : systemd.unit(name)
  );
  const unit = units[0]!;
  const runJobs = async (job: (unit: SimulatedUnit) => Promise<boolean> | boolean) => {
    const stops = new Map(units.map((each) => [each, each.stops]));
    const jobs = Promise.all(units.map(job));
    if (args.includes("--no-block")) return 0;
    const results = await jobs;
    const failed = units[results.indexOf(false)];
    const end = failed?.stops === stops.get(failed) ? "failed" : "canceled";
    if (failed) printError(`Job for ${failed.id} ${end}.\n`);
    return failed ? (failed.settings ? 1 : 5) : 0;
  };
  switch (verb) {
    case "show": {
      const keys = shown.join().split(",");
      const blocks = units.map((each) => {
        const values = describeUnit(systemd, each);
        const label = (key: string) => args.includes("--value") ? "" : `${key}=`;
        return keys.map((key) => `${label(key)}${values[key] ?? ""}\n`).join("");
      });
      print(blocks.join("\n"));
      return 0;
    }
    case "cat":
      print(Object.entries(unit.settings ?? {}).map((each) => `${each.join("=")}\n`).join(""));
      return 0;
    case "is-active":
    case "is-failed":
      print(`${unit.state[0]}\n`);
      return verb === `is-${unit.state[0]}` ? 0 : verb === "is-active" ? 3 : 1;
    case "is-enabled":
      print(unit.settings ? "enabled\n" : "not-found\n");
      return unit.settings ? 0 : 4;
    case "is-system-running":
      print("running\n");
      return 0;
    case "daemon-reload":
      systemd.reloadUnits();
      return 0;
    case "reset-failed":
      for (const each of units) systemd.resetFailed(each);
      return 0;
    case "start":
    case "stop":
    case "restart":
    case "reload":
      return await runJobs((each) => systemd[verb](each));
    case "try-restart":
      return await runJobs((each) => !each.isUp || systemd.restart(each));
    case "reload-or-restart":
      return await runJobs((each) =>
        ["active", "reloading"].includes(each.state[0]) && each.settings?.ExecReload
          ? systemd.reload(each)
          : systemd.restart(each)
      );
  }
  throw new Error(`systemctl ${args.join(" ")} is not simulated`);
}

/** Runs `journalctl`. */
export function journalctl({ journal, bootLine }: Systemd, { args, print }: ProgramCall): number {
  const flags = parseArgs([...args], {
    boolean: ["quiet", "sync", "reverse", "boot"],
    string: ["output", "unit", "since", "until"],
    alias: { q: "quiet", o: "output", n: "lines", u: "unit" },
  });
  const matches = args.map((each) => each.split("="));
  const units = [flags.unit, ...matches.filter(([key]) => key === "UNIT").map(([, unit]) => unit)];
  const ids = matches.filter(([key]) => key === "MESSAGE_ID").map(([, id]) => id);
  const sinceMs = 1_000 * Number(flags.since?.slice(1) ?? 0);
  const untilMs = 1_000 * Number(flags.until?.slice(1) ?? Infinity);
  const lines = journal.slice(flags.boot ? bootLine : 0).filter((line) =>
    units.includes(line.unit) && sinceMs <= line.wallMs && line.wallMs <= untilMs &&
    (ids.length === 0 ? line.text !== "" : ids.includes(line.messageId))
  );
  const newest = lines.slice(-(flags.lines ?? Infinity));
  for (
    const { unit, text, wallMs, messageId, fields } of flags.reverse ? newest.reverse() : newest
  ) {
    const time = String(Math.floor(1_000 * wallMs));
    const entry = {
      MESSAGE: text,
      MESSAGE_ID: messageId,
      UNIT: messageId && unit,
      __REALTIME_TIMESTAMP: time,
      ...fields,
    };
    print(`${flags.output === "json" ? JSON.stringify(entry) : text}\n`);
  }
  return 0;
}

function describeUnit(systemd: Systemd, unit: SimulatedUnit): Record<string, unknown> {
  const { id, settings, state, activeSinceMs } = unit;
  const since = new Date(WALL_START_MS + (activeSinceMs ?? 0));
  const time = since.toISOString().slice(0, 19).replace("T", " ");
  return {
    Id: id,
    Type: settings?.Type ?? "simple",
    LoadState: unit.hasBadSetting ? "bad-setting" : settings ? "loaded" : "not-found",
    UnitFileState: settings && "enabled",
    FragmentPath: settings && `${UNIT_FOLDER}/${id}`,
    NeedDaemonReload: systemd.needsReload(unit) ? "yes" : "no",
    ActiveState: state[0],
    SubState: state[1],
    StateChangeTimestampMonotonic: unit.stateChanges,
    Result: unit.result,
    ReloadResult: unit.reloadResult,
    ConsistsOf: systemd.listParts(unit).map((each) => each.id).join(" "),
    TriggeredBy: systemd.findSocket(unit)?.id,
    Unit: id.endsWith(".timer") ? id.replace(/timer$/, "service") : undefined,
    InvocationID: unit.invocation,
    NRestarts: unit.restarts,
    Requires: unit.requires.join(" "),
    RequiredBy: systemd.listDependents(unit).map((each) => each.id).join(" "),
    ActiveEnterTimestamp: activeSinceMs && `${since.toUTCString().slice(0, 3)} ${time} UTC`,
    ActiveEnterTimestampMonotonic: activeSinceMs
      ? Math.floor(1_000 * (activeSinceMs - systemd.bootedMs))
      : 0,
  };
}
