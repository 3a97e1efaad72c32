/**
 * Services that change as one with a template and a further file: one gets a bad version, one a good one.
 * The hosts of a drill are no booted machines, so a script stands in for systemd.
 * @module
 */
import { mustRun } from "../../support/process.ts";
import type { Feature } from "../feature.ts";
import { type Failure, overlaps } from "../judge/evidence.ts";
import { Truth } from "../judge/truth.ts";
import type { Lab } from "../lab.ts";
import type { Member } from "../member.ts";
import { loggedAction } from "./action_log.ts";
import { addSchedule, signed } from "./trust.ts";

/** By round, from 1: the service that gets a new version. With the word `sick`, its dependent check fails. */
const CHANGES = [{ service: "mail", word: "sick" }, { service: "web", word: "fine" }];

const RETRY_MS = 45_000;

/** All units run. A restart reads the two files of the unit. */
function systemctl(folder: string): string {
  return `#!/bin/sh
for unit; do :; done
name='${folder}'/\${unit%.service}
case $* in
  show*) printf '%s\\n' "Id=$unit" LoadState=loaded ActiveState=active SubState=running ;;
  is-enabled*) echo enabled ;;
  is-system-running*) echo running ;;
  *' restart -- '*) cat "$name.page" "$name.conf" >"$name.read" && mv "$name.read" "$name.loaded" ;;
esac`;
}

/** At each calm, a service runs with its files, and these are not a mix of two versions. */
export function services(lab: Lab): Feature {
  const words = new Map(CHANGES.map(({ service }) => [service, "old"]));
  const open = new Map<Failure, { member: Member; service: string }>();
  const lateComers = new Set<Member>();
  const read = (member: Member, name: string) => Deno.readTextFileSync(member.file(name));
  const textOf = (member: Member, word: string) => `${member.name} ${word}\n${word}\n`;
  const send = () => {
    const checks = Array.from(words, ([service, word]) => {
      const path = lab.path("host", service);
      const kept = { type: "file_equals", mode: "0644", repair: true };
      lab.write(`${service}.template`, `{{node.name}} ${word}\n`);
      return {
        [`${service}_page`]: {
          ...{ ...kept, path: `${path}.page`, template: `${service}.template` },
          action: loggedAction(lab, "repair", `site/${service}_page`),
        },
        [`${service}_conf`]: { ...kept, path: `${path}.conf`, content: `${word}\n` },
        [`${service}_runs`]: {
          ...{ type: "service", name: service, repair: true, recheck: "2s" },
          restart_after: [`${service}_page`, `${service}_conf`],
        },
        [`${service}_answers`]: {
          ...{ type: "file_contains", path: `${path}.loaded`, check: "sick", absent: true },
          depends_on: `${service}_runs`,
        },
      };
    });
    return addSchedule(lab, "site", "-every 5s -max-repairs 1000", Object.assign({}, ...checks));
  };
  // The old files are kept beside the new ones until the change is verified.
  const noticeChanges = () => {
    for (const [failure, { member, service }] of open) {
      const isDone = read(member, `${service}.loaded`).includes("fine") &&
        !Deno.readDirSync(member.file("")).some(({ name }) => name.startsWith(".gcheck"));
      if (isDone && open.delete(failure)) failure.untilMs ??= Date.now();
    }
  };
  // A member that is cut off or killed during the good change rolls it back, and an operator then tries again.
  // Without such a fault, a rolled-back change is not retried, and so fails the drill.
  const retry = () => {
    const truth = new Truth(lab.evidence);
    for (const [failure, { member }] of open) {
      const { name } = member;
      const faults = [
        ...lab.evidence.outages.filter(({ node }) => node === name),
        ...truth.separations(name),
      ];
      const isExempt = faults.some((fault) => overlaps(fault, failure.fromMs, Date.now()));
      if (!isExempt || !member.isUp || !failure.check.endsWith("_page")) continue;
      const line = signed(lab, "schedule", "run", "site", "-retry", `-nodes=${name}`);
      member.gcheck(line, [0, 3]).catch(() => {});
    }
  };
  return {
    async prepare() {
      setInterval(retry, RETRY_MS);
      setInterval(noticeChanges, 250);
      Deno.mkdirSync("/run/systemd/system");
      // Only the drill's own namespace has these mounts.
      const scripts = {
        systemctl: systemctl(lab.path("host")),
        "systemd-run": "#!/bin/sh\nexit 1",
      };
      for (const [name, text] of Object.entries(scripts)) {
        Deno.chmodSync(lab.write(name, text), 0o755);
        await mustRun({ program: "mount", args: ["--bind", lab.path(name), `/usr/bin/${name}`] });
      }
      lab.evidence.bounds.push({ schedule: "site", maxRepairs: 1000, windowMs: 3_600_000 });
      // A host that joins later comes with the newest files, and has not read a bad one.
      lab.provisions.push((member) => {
        for (const [service, word] of words) {
          const loaded = textOf(member, word === "sick" ? "old" : word);
          const files = { page: `${member.name} ${word}\n`, conf: `${word}\n`, loaded };
          for (const [end, text] of Object.entries(files)) {
            Deno.writeTextFileSync(member.file(`${service}.${end}`), text, { mode: 0o644 });
          }
          if (word === "sick") lateComers.add(member);
        }
      });
    },
    start: send,
    async disturb(round) {
      const change = CHANGES[round - 1];
      if (change === undefined) return;
      const { service, word } = change;
      lab.note(`site/${service} gets a version that is ${word}`);
      words.set(service, word);
      for (const member of lab.members) {
        // A failed change is one alert, that of its first check.
        const echo = { node: member.name, fromMs: Date.now(), scope: `site/${service}_conf` };
        lab.evidence.holds.push({ ...echo, effects: ["alerts"] });
        for (const check of [`site/${service}_page`, `site/${service}_conf`]) {
          const failure = member.fails({ check, critical: true, repairable: word !== "sick" });
          if (failure.repairable) open.set(failure, { member, service });
        }
      }
      await send();
    },
    lacks() {
      const truth = new Truth(lab.evidence);
      return lab.running.filter(({ name }) => truth.absence(name, Date.now()) === undefined)
        .flatMap((member) =>
          Array.from(words).flatMap(([service, word]) => {
            if (word === "sick" && lateComers.has(member)) return [];
            const files = read(member, `${service}.page`) + read(member, `${service}.conf`);
            const isWhole = ["old", "fine"].some((each) => files === textOf(member, each));
            if (isWhole && files === read(member, `${service}.loaded`)) return [];
            return [
              `${service} of ${member.name} has ${JSON.stringify(files)}, or has not read that`,
            ];
          })
        );
    },
  };
}
