/**
 * No alert, repair or recovery is lost or repeated when daemons are killed, restart or join: five real
 * daemons, Debian's Alertmanager and a webhook. Each outage meets three checks, one at each step.
 */
import { assert, assertEquals } from "@std/assert";
import { rendezvous } from "../../../lib/base/rendezvous.ts";
import type { Notification } from "../../../lib/monitoring/alerts/alert.ts";
import {
  because,
  isInstalled,
  type Routed,
  startAlertmanager,
} from "../../support/alertmanager.ts";
import { TestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/process.ts";

const NAMES = ["n00", "n01", "n02", "n03", "n04"];
const NEWCOMER = "n05";
const COLLECTORS = rendezvous("collectors", NAMES);
/** The member on which the checks fail. It has no receivers and is no collector. */
const BROKEN = COLLECTORS.at(-1)!;

const OUTAGES = ["sender", "collector", "author", "cluster"];
/** The checks that an outage meets before their alert, their repair and their recovery. */
const checksOf = (outage: string) => ({
  beforeAlert: `${outage}-before-alert`,
  beforeRepair: `${outage}-before-repair`,
  beforeRecovery: `${outage}-before-recovery`,
});
const CHECKS = [
  ...OUTAGES.flatMap((outage) => Object.values(checksOf(outage))),
  "meanwhile",
  "newcomer",
];

const alert = (check: string) => `check ${check} firing`;
const repair = (check: string) => `repair ${check} firing`;
const recovery = (check: string) => `check ${check} resolved`;

/** What a webhook has got, directly and through Alertmanager, of checks and repairs. */
class Inbox {
  readonly #direct: string[] = [];
  readonly #routed: string[] = [];
  readonly #expected: string[] = [];
  readonly #lastBySender = new Map<string, string[]>();
  readonly #mayRepeat: string[] = [];

  async receive(request: Request): Promise<Response> {
    if (request.url.endsWith("/ops")) this.#notified(await request.json());
    else {
      const { alerts }: Routed = await request.json();
      const lines = alerts.map(({ status, labels: { alertname, check } }) =>
        `${alertname!.replace("gossipcheck_", "")} ${check} ${status}`
      );
      // Alertmanager ends a repair by its own timeout.
      this.#routed.push(...lines.filter((line) => /^check |^repair .* firing$/.test(line)));
    }
    return new Response();
  }

  /** A killed node may not have recorded its last notification, which may therefore come again. */
  killed(sender: string): void {
    this.#mayRepeat.push(...this.#lastBySender.get(sender) ?? []);
    this.#lastBySender.delete(sender);
  }

  /** Waits for further lines. Both ways must then have brought each expected line once, and no other. */
  async expect(...lines: string[]): Promise<void> {
    this.#expected.push(...lines);
    const ways = [this.#direct, this.#routed];
    await eventually(() => {
      const missing = ways.map((got) => lines.filter((line) => !got.includes(line)));
      assertEquals(missing, [[], []]);
    }, { timeoutMs: 120_000 });
    for (const got of ways) assertEquals(got.toSorted(), this.#expected.toSorted());
  }

  #notified({ sender, alerts }: Notification): void {
    const lines = alerts.filter(({ kind }) => kind === "check" || kind === "repair")
      .map(({ kind, check, state }) => `${kind} ${check} ${state}`);
    this.#lastBySender.set(sender, lines);
    for (const line of lines) {
      const index = this.#mayRepeat.indexOf(line);
      if (index >= 0) this.#mayRepeat.splice(index, 1);
      else this.#direct.push(line);
    }
  }
}

Deno.test(
  `alerts, repairs and recoveries outlast the death of any node${because}`,
  { ignore: !isInstalled },
  async (t) => {
    const inbox = new Inbox();
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      (request) => inbox.receive(request),
    );
    const base = `http://127.0.0.1:${server.addr.port}`;
    await using cluster = new TestCluster();
    await using alertmanager = startAlertmanager(cluster, `${base}/routed`);
    await alertmanager.ready();
    const config = cluster.path("config.yaml");
    const settings = `notify-wait: 1s
notify:
  - { name: ops, webhook: "${base}/ops" }
  - { name: pager, alertmanager: "${alertmanager.url}" }
`;
    Deno.writeTextFileSync(config, settings, { mode: 0o600 });

    const file = (check: string, node = BROKEN) => cluster.path(`${check}.${node}`);
    for (const name of [...NAMES, NEWCOMER]) {
      for (const check of CHECKS) Deno.writeTextFileSync(file(check, name), "");
    }
    const node = (name: string) => cluster.node(NAMES.indexOf(name));
    const allAlive = () =>
      eventually(async () => {
        for (const each of cluster.nodes) {
          const states = Array.from((await each.members()).values(), ({ state }) => state);
          assertEquals(states, cluster.nodes.map(() => "alive"));
        }
      });
    for (const name of NAMES) {
      await cluster.add(name, { flags: name === BROKEN ? [] : [`-config=${config}`] });
    }
    await allAlive();

    const down = new Set<string>();
    const kill = (names: readonly string[]) =>
      Promise.all(names.map(async (name) => {
        down.add(name);
        await node(name).kill();
        inbox.killed(name);
      }));
    const restart = async (names: readonly string[]) => {
      for (const name of names) {
        await cluster.restart(NAMES.indexOf(name));
        down.delete(name);
      }
    };

    // A check gets its action only when the test wants the repair.
    const actions = new Map<string, object>();
    const stamp = (check: string) => `echo ${check} >> ${cluster.path("repairs")}`;
    let author = "";
    const addSchedule = async () => {
      const checks = CHECKS.map((check) => [check, {
        type: "file_exists",
        path: file(check, "{{node.name}}"),
        ...actions.get(check),
      }]);
      const path = cluster.writeChecks("base.json", Object.fromEntries(checks));
      author = COLLECTORS.findLast((name) => name !== BROKEN && !down.has(name))!;
      const { code, stdout, stderr } = await node(author).gcheck(
        ["schedule", "add", "base", "-every=1s", "-max-repairs=1", `-file=${path}`],
      );
      assert(code === 0 || code === 3, `${stdout}${stderr}`);
    };
    const repairAndRecover = async (...checks: string[]) => {
      for (const check of checks) {
        actions.set(check, {
          action: `${stamp(check)}; touch ${file(check, "$GOSSIPCHECK_NODE")}`,
        });
      }
      await addSchedule();
      await inbox.expect(...checks.map(repair), ...checks.map(recovery));
    };

    /** Takes the three checks of an outage to their recoveries, after `begin` has killed nodes. */
    const outlast = async (outage: string, begin: () => Promise<unknown>) => {
      const { beforeAlert, beforeRepair, beforeRecovery } = checksOf(outage);
      Deno.removeSync(file(beforeAlert));
      await begin();
      Deno.writeTextFileSync(file(beforeRecovery), "");
      await inbox.expect(alert(beforeAlert), recovery(beforeRecovery));
      await repairAndRecover(beforeAlert, beforeRepair);
      await restart([...down]);
      await allAlive();
    };
    const senderOf = (receiver: string) =>
      cluster.nodes.flatMap(({ name, events }) =>
        events.all.filter(({ event, fields }) =>
          event === "notification_sent" && fields.receiver === receiver
        ).map(({ atMs }) => ({ name, atMs }))
      ).sort((a, b) => b.atMs - a.atMs)[0]!.name;

    const steps: Record<string, () => Promise<void>> = {
      "checks fail, and the repairs of some take effect only later": async () => {
        const slow = OUTAGES.map((outage) => checksOf(outage).beforeRecovery);
        const failing = [...slow, ...OUTAGES.map((outage) => checksOf(outage).beforeRepair)];
        for (const check of failing) Deno.removeSync(file(check));
        await addSchedule();
        await inbox.expect(...failing.map(alert));
        for (const check of slow) actions.set(check, { action: stamp(check), recheck: "0" });
        await addSchedule();
        await inbox.expect(...slow.map(repair));
      },
      "the sender of each receiver is killed": () =>
        outlast("sender", () => kill([...new Set(["ops", "pager"].map(senderOf))])),
      "the first collector is killed": () => outlast("collector", () => kill([COLLECTORS[0]!])),
      "the node that added the schedule is killed": () => outlast("author", () => kill([author])),
      "all nodes are killed and restart": () =>
        outlast("cluster", async () => {
          await kill(NAMES);
          await restart(COLLECTORS.filter((name) => name !== BROKEN));
          // The senders work again, and must not take the member that is still down for recovered.
          Deno.removeSync(file("meanwhile", COLLECTORS[0]));
          await inbox.expect(alert("meanwhile"));
          await restart([BROKEN]);
        }),
      "a new node gets the schedule, and is repaired": async () => {
        Deno.removeSync(file("newcomer", NEWCOMER));
        await cluster.add(NEWCOMER, { flags: [`-config=${config}`] });
        await inbox.expect(alert("newcomer"));
        await repairAndRecover("meanwhile", "newcomer");
      },
      "each action has run once, and all members pass": async () => {
        const repairs = Deno.readTextFileSync(cluster.path("repairs")).trimEnd().split("\n");
        assertEquals(repairs.sort(), CHECKS.toSorted());
        await eventually(async () => {
          const { code, stdout } = await cluster.origin.gcheck(["status"]);
          assertEquals(code, 0, stdout);
        });
        await inbox.expect();
      },
    };
    // Each step needs the state that the one before leaves.
    for (const [name, step] of Object.entries(steps)) if (!await t.step(name, step)) break;
  },
);
