/** The JSON API of real daemons, beside `gcheck` and its own OpenAPI document. */
import {
  assert,
  assertEquals,
  assertGreater,
  assertLess,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { PATIENCE_MS, withCluster } from "../../../support/cluster.ts";
import {
  ApiClient,
  bearer,
  connectHttp,
  type Json,
  ownToken,
} from "../../../support/http_client.ts";
import { eventually } from "../../../support/process.ts";
import { roleFlags } from "../../../support/role_flags.ts";

const patience = { timeoutMs: PATIENCE_MS };
/** What differs between two readings. */
const TIMES = /^(heard_at|next_run_at)$/;

function timeless(document: unknown): unknown {
  return JSON.parse(JSON.stringify(document, (key, value) => TIMES.test(key) ? undefined : value));
}

function residentMb(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) / 1024;
}

Deno.test("the API shows and steers a cluster", (t) =>
  withCluster({ size: 2, flags: ["-http=127.0.0.1:0", "-tags=role=web"] }, async (cluster) => {
    const { origin } = cluster;
    const token = ownToken(origin, cluster.path("state"));
    const api = new ApiClient(origin, token);
    const gcheck = async (...args: string[]): Promise<Json> =>
      JSON.parse((await origin.gcheck(["-output=json", ...args])).stdout);
    await using events = await api.follow();
    /** Resolves when a change has made the stream name a topic. */
    const announced = async <T>(topic: string, change: () => Promise<T>) => {
      const earlier = new Set(events.all);
      const result = await change();
      await events.wait((e) => !earlier.has(e) && e.topics?.includes(topic), { what: topic });
      return result;
    };
    const data = cluster.path("data-{{node.name}}");
    const file = cluster.writeChecks("checks.json", {
      disk: { type: "disk", path: cluster.directory, free: ">1KB", title: "<b>Room</b>" },
      data: { type: "file_exists", path: data },
      made: { type: "file_exists", path: `${data}.made`, action: `touch ${data}.made` },
    });
    Deno.writeTextFileSync(cluster.path("data-n00"), "");
    await announced(
      "schedules",
      () => gcheck("schedule", "add", "base", "-every=24h", `-file=${file}`),
    );
    await eventually(async () => {
      const { summary } = await api.ok("GET", "/status");
      assertEquals([summary.passed, summary.repaired, summary.failed], [3, 2, 1]);
    }, patience);
    const { batch } = await announced("batches", () => gcheck("run", "echo hello"));

    await t.step("its documents are those of -output json", async () => {
      const same = {
        "/status": ["status"],
        "/status?target=role%3Ddb": ["status", "-target=role=db"],
        "/members?nodes=n0[0-1]&target=": ["list-members"],
        "/schedules": ["schedule", "list"],
        "/schedules/base": ["schedule", "show", "base"],
        "/batches?since=1h": ["results"],
        [`/batches/${batch.toLowerCase()}`]: ["results", batch],
        [`/batches/${batch}?nodes=n01&strict=true`]: ["results", batch, "-nodes=n01", "-strict"],
        "/history?timeline=true": ["history", "-timeline"],
        "/history?check=base/made&nodes=n01": ["history", "base/made", "-nodes=n01"],
      };
      for (const [path, args] of Object.entries(same)) {
        await eventually(async () => {
          const [served, printed] = await Promise.all([api.ok("GET", path), gcheck(...args)]);
          assertEquals(timeless(served), timeless(printed), path);
        }, patience);
      }
      const { member, status } = await api.ok("GET", "/members/n01");
      assertEquals([member.name, status.results[0].performance.length > 0], ["n01", true]);
      const { hosts } = await api.ok("GET", "/hosts?nodes=n01");
      assertEquals(hosts.map(({ name, uptime_s }: Json) => [name, uptime_s > 0]), [["n01", true]]);
      const { graphs } = await api.ok("GET", "/graphs?schedule=base&check=disk&offset=0");
      assertEquals(graphs.map(({ label, lines }: Json) => [label, lines.length]), [
        ["free", 2],
        ["free_percent", 2],
      ]);
      const own = await api.ok("GET", "/members/n01/graphs?period=month");
      assertEquals(own.graphs.map(({ check, description }: Json) => [check, description])[0], [
        "disk",
        "Free space",
      ]);
      assertEquals(await api.ok("GET", "/receivers"), { receivers: [] });
      assertEquals((await api.ok("GET", "/history/files?since=1h&check=base")).files, []);
      const { nodes } = await api.ok("GET", "/status?passing=false&nodes=n01");
      assertEquals(nodes[0].results.map(({ check }: Json) => check), ["data", "made"]);
    });

    await t.step(
      "it narrows the status, pages through the history, and has availability",
      async () => {
        const ofCheck = async (check: string) => {
          const { exit_status, nodes } = await api.ok(
            "GET",
            `/status?schedule=base&check=${check}`,
          );
          const results = nodes.flatMap(({ results }: Json) => results);
          return [exit_status, results.map(({ check, status }: Json) => `${check} ${status}`)];
        };
        assertEquals(await ofCheck("data"), [1, ["data pass", "data fail"]]);
        assertEquals(await ofCheck("disk"), [0, ["disk pass", "disk pass"]]);
        const plain = (await api.ok("GET", "/history")).events;
        assertEquals(plain.filter(({ check, event }: Json) => !check && event !== "member"), []);
        const { events } = await api.ok("GET", "/history?timeline=true");
        const paged: Json[] = [];
        for (let until = "0s", pages = 0; until !== undefined && pages < 20; pages++) {
          const page = await api.ok("GET", `/history?timeline=true&limit=2&until=${until}`);
          paged.unshift(...page.events);
          until = page.next_until;
        }
        assertEquals(paged.map(({ at }) => at), events.map(({ at }: Json) => at));
        assertEquals([events[0].event, events.at(-1).reason], ["edit", "echo hello"]);
        const { schedules: [base] } = await api.ok(
          "GET",
          "/availability?period=month&schedule=base",
        );
        const [disk, data] = base.checks.map(({ availability }: Json) => availability);
        assertEquals([base.bar.length, disk, data < 1], [30, 1, true]);
      },
    );

    await t.step("it silences, and pauses, resumes and runs a schedule", async () => {
      const wanted = { nodes: ["n0[0-1]"], check: "data", for: "2h", comment: "<i>move</i>" };
      const { change, members, ...silence } = await announced(
        "silences",
        () => api.ok("POST", "/silences", wanted),
      );
      assertEquals([change, members.map(({ state }: Json) => state)], ["added", ["held", "held"]]);
      assertEquals([silence.nodes, silence.comment], [["n00", "n01"], wanted.comment]);
      assertEquals(await gcheck("silence", "list"), { silences: [silence] });
      assertEquals(await api.ok("GET", "/silences"), { silences: [silence] });
      assertEquals((await api.ok("GET", "/status")).silences, [silence]);
      await api.ok("DELETE", `/silences/${silence.id}`);
      const { id, schedule, warnings } = await api.ok("POST", "/silences", {
        check: "base/dta",
        for: "1h",
      });
      assertEquals([schedule, warnings], ["base", ['there is no check "dta" now']]);
      await api.ok("DELETE", `/silences/${id}?comment=mistyped`);
      const { kind, effects } = await api.ok("POST", "/silences", { kind: "maintenance" });
      assertEquals([kind, effects], ["maintenance", ["alerts", "repairs", "drain"]]);
      assertEquals((await api.ok("POST", "/maintenance/end", {})).silences[0].change, "removed");
      assertEquals(await api.ok("GET", "/silences"), { silences: [] });
      for (const [step, state] of [["pause", "paused"], ["resume", "active"]]) {
        await api.ok("POST", `/schedules/base/${step}`, { comment: `why ${step}` });
        assertEquals((await api.ok("GET", "/status")).schedules[0].state, state);
      }
      const { events } = await gcheck("history", "-timeline");
      const comments = events.map(({ author }: Json) => author?.comment).filter(Boolean);
      assertEquals(comments.slice(-3), ["mistyped", "why pause", "why resume"]);
      Deno.writeTextFileSync(cluster.path("data-n01"), "");
      await announced("status", () => api.ok("POST", "/schedules/base/run", {}));
      await eventually(
        async () => assertEquals((await api.ok("GET", "/status")).exit_status, 0),
        patience,
      );
    });

    const rollout = await cluster.node(1).gcheck(
      ["-batch-size=1", "-stage-delay=1h", "-no-wait", "-output=json", "run", "true"],
    );
    assertEquals(rollout.stderr, "");
    const staged = `/batches/${JSON.parse(rollout.stdout).batch}`;

    await t.step("a token may do what its role allows", async () => {
      await eventually(() => api.ok("GET", staged), patience);
      for (const [role, may] of [["view", false], ["check", true]] as const) {
        const { stdout } = await origin.gcheck([
          "token",
          "create",
          role,
          ...roleFlags(role).split(" "),
        ]);
        const user = new ApiClient(origin, bearer(stdout));
        const session = await user.ok("GET", "/session");
        assertEquals([session.name, session.role], [role, role]);
        assertEquals(session.may, { silence: false, schedules: false, pause: may, cancel: may });
        await user.ok("GET", "/schedules/base");
        for (
          const path of ["/silences", "/schedules/base/run", `${staged}/pause`, `${staged}/cancel`]
        ) {
          const { status, body } = await user.call("POST", path);
          assertEquals(status, 403, path);
          assertStringIncludes(body.error, `has the role ${role}`);
        }
      }
    });

    await t.step("it pauses, resumes and cancels the roll-out of another member", async () => {
      await api.ok("POST", `${staged}/pause`);
      assertEquals((await api.ok("GET", staged)).rollout.paused, true);
      await api.ok("POST", `${staged}/resume`);
      assertEquals((await api.ok("GET", staged)).rollout.paused, undefined);
      assertEquals((await api.ok("POST", `${staged}/cancel`)).origin, "n01");
      await eventually(async () => assert((await api.ok("GET", staged)).cancelled), patience);
    });

    await t.step("bad input gets one line, and changes nothing", async () => {
      const silence = { check: "a", for: "1h" };
      const cases: [string, unknown, number, RegExp][] = [
        ["GET /status?targte=a", undefined, 400, /unknown parameter "targte": expected target, /],
        ["GET /status?target=(a", undefined, 400, /^parameter target: /],
        ["GET /status?target=a~(", undefined, 400, /^parameter target: /],
        ["GET /status?nodes=n99", undefined, 400, /no member is named "n99"/],
        ["GET /members?nodes=a&nodes=b", undefined, 400, /nodes is given twice/],
        ["GET /status?check=data", undefined, 400, /check needs the parameter schedule/],
        ["GET /availability?schedule=base&check=a", undefined, 404, /has no check "a"/],
        ["GET /availability?period=year", undefined, 400, /expected hour, day, week or month/],
        ["GET /history?limit=0", undefined, 400, /^parameter limit: /],
        ["GET /history?since=soon", undefined, 400, /^parameter since: bad value "soon"/],
        ["GET /members/n%0A%2F%", undefined, 404, /^no member is named "n/],
        ["GET /schedules/none", undefined, 404, /no schedule "none"/],
        [`POST /schedules/${"x".repeat(300)}/run`, {}, 404, /no schedule "x+…"/],
        ["GET /batches/01", undefined, 404, /not a batch id/],
        [`POST /batches/${"0".repeat(26)}/cancel`, {}, 404, /does not know batch/],
        [`POST /batches/${batch}/pause`, {}, 400, /pause/],
        [`GET /batches/${batch}?nodes=n09`, undefined, 400, /^parameter nodes: .* not for "n09"/],
        ["POST /schedules/base/pause", { comment: 1 }, 400, /^field comment: expected a string/],
        ["DELETE /silences/0", undefined, 404, /no silence "0"/],
        ["POST /batches", { command: "true" }, 405, /takes GET, not POST/],
        ["GET /run", undefined, 404, /no route "\/api\/v1\/run"/],
        ["POST /schedules/base/run", { nodes: ["n00"] }, 400, /unknown field "nodes"/],
        ["POST /silences", "{", 400, /not valid JSON/],
        ["POST /silences", { for: "1h" }, 400, /needs "nodes", "target", "schedule" or "check"/],
        ["POST /silences", { ...silence, nodes: [] }, 400, /^field nodes: /],
        ["POST /silences", { ...silence, for: "721h" }, 400, /at most 30d: shorten "for"/],
        ["POST /silences", { ...silence, kind: "accept" }, 400, /needs "comment"/],
        ["POST /silences", { ...silence, hold: "all" }, 400, /^field hold: /],
        ["POST /silences", { ...silence, cron: "often" }, 400, /not a cron expression/],
        ["POST /silences", { ...silence, comment: "x".repeat(1_001) }, 400, /^field comment: /],
        ["POST /silences", " ".repeat(33_000), 413, /maximum 32768 bytes/],
      ];
      for (const [request, body, status, line] of cases) {
        const [method = "", path = ""] = request.split(" ");
        const answer = await api.call(method, path, { body });
        assertEquals(answer.status, status, `${request}: ${answer.body.error}`);
        assertMatch(answer.body.error, line);
        assertMatch(answer.body.error, /^.+$/);
      }
      const form = { body: silence, headers: { "content-type": "text/plain" } };
      assertEquals((await api.call("POST", "/silences", form)).status, 415);
      assertEquals(await api.ok("GET", "/silences"), { silences: [] });
    });

    await t.step("readers that stall cost bounded memory, and the node goes on", async () => {
      // In JSON, each of these bytes takes six.
      const noisy = Array.from({ length: 18 }, (_, index) => [`c${index}`, {
        type: "file_exists",
        path: cluster.path("never"),
        action: `printf %060000d ${index} | tr 0 '\\1'`,
        recheck: "0",
      }]);
      const noise = cluster.writeChecks("noisy.json", Object.fromEntries(noisy));
      const path = `/batches/${(await cluster.check(noise, ["-nodes=n00"])).report.batch}`;
      assertGreater(JSON.stringify(await api.ok("GET", path)).length, 6e6);
      const beforeMb = residentMb(origin.pid);
      using stalled = new DisposableStack();
      const head = `HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${
        token["authorization"]
      }\r\n\r\n`;
      await Promise.all(Array.from({ length: 100 }, async (_, index) => {
        const connection = stalled.use(await connectHttp(origin));
        const request = `GET /api/v1${index < 80 ? path : "/events"} ${head}`;
        await connection.write(new TextEncoder().encode(request));
        await connection.read(new Uint8Array(1));
      }));
      const beats = () => events.all.filter(({ event }) => event === "heartbeat").length;
      const earlier = beats();
      await eventually(() => assertGreater(beats(), earlier + 1), patience);
      assertEquals((await cluster.node(1).gcheck(["run", "true"])).code, 0);
      // A copy for each would be 480 MB.
      assertLess(residentMb(origin.pid) - beforeMb, 240);
      assertEquals(cluster.node(1).events.all.filter(({ event }) => event === "failed"), []);
    });

    await t.step("deployments are those of gcheck", async () => {
      const role = cluster.writeChecks("app.json", { root: { type: "file_exists", path: "/" } });
      await gcheck("deploy", role, "-nodes=n00", "-every=24h");
      const listed = await api.ok("GET", "/deployments");
      assertEquals(listed, await gcheck("deployments"));
      const [{ id }] = listed.deployments;
      assertEquals(await api.ok("GET", `/deployments/${id}`), await gcheck("deployments", id));
    });

    await t.step("a member that leaves is announced, and so is the daemon's stop", async () => {
      await announced("members", () => cluster.node(1).leave());
      await eventually(async () => {
        const { status } = await api.ok("GET", "/members/n01");
        assertEquals([status.standing, status.stale], ["left", true]);
        assertEquals((await api.ok("GET", "/history")).unanswered, ["n01"]);
      }, patience);
      await api.ok("GET", "/session");
      const { paths } = await api.ok("GET", "/openapi.json");
      const untried = Object.values<Json>(paths).flatMap(Object.values)
        .map(({ operationId }) => operationId).filter((name) => !api.succeeded.has(name));
      assertEquals(untried, ["logIn", "logOut"]);
      await origin.leave();
      assertEquals(
        (await events.wait(({ event }) => event === "end", { what: "end" })).reason,
        "stopping",
      );
      assertEquals(origin.events.all.filter(({ event }) => event === "http_failed"), []);
    });
  }));
