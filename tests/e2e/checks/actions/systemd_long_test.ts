/** Detached actions of a daemon that is a service of systemd, whose end kills its control group. */
import { assert, assertEquals } from "@std/assert";
import { type Answer, TestCluster } from "../../../support/cluster.ts";
import { eventually } from "../../../support/process.ts";
import { canMakeService, ServiceCgroup } from "../../../support/hosts/service_cgroup.ts";

/** An action that says that it runs, waits for the file `go`, and ends. */
function action(cluster: TestCluster): string {
  const file = (name: string) => `'${cluster.path(name)}'`;
  return `echo "$GOSSIPCHECK_NODE" >> ${file("runs")}; : > ${file("here")}; ` +
    `until [ -e ${file("go")} ]; do [ -e ${file("here")} ] || exit; sleep 0.1; done; ` +
    "echo restarted; exit 5";
}

/** Sends a batch with the action, and waits until it runs. */
async function begin(cluster: TestCluster): Promise<string> {
  const file = cluster.writeChecks("restart.json", {
    restart: {
      type: "file_exists",
      path: cluster.path("never-there"),
      action: action(cluster),
      detach: true,
      recheck: "0",
    },
  });
  const args = [`-file=${file}`, "-no-wait", "-output=json", "check"];
  const { stdout } = await cluster.origin.gcheck(args);
  await eventually(() => assert(Deno.statSync(cluster.path("here")).isFile));
  return (JSON.parse(stdout) as { batch: string }).batch;
}

/** The end of the action, once it is reported. */
async function ended(cluster: TestCluster, batch: string) {
  const answer: Answer = await cluster.results(batch, ({ states }) => {
    assertEquals(states, { done: ["one"] });
  });
  const { end, code, output } = answer.result("one", "restart")?.action ?? {};
  return { end, code, output };
}

/** A cluster of one daemon that runs as a service. */
async function serve(cluster: TestCluster, service: ServiceCgroup): Promise<void> {
  await cluster.add("one", { wrap: (line) => service.wrap(line) });
}

Deno.test({
  name:
    "under systemd a detached action leaves the service's control group, so that a restart does not kill it",
  ignore: !canMakeService(),
  async fn() {
    await using cluster = new TestCluster();
    await using service = new ServiceCgroup({ folder: cluster.directory, allowed: true });
    await serve(cluster, service);
    const batch = await begin(cluster);
    assert(service.scoped.length > 0);
    await service.stop(cluster.node(0).status);
    assert(service.scoped.length > 0);
    await cluster.restart(0);
    Deno.writeTextFileSync(cluster.path("go"), "");
    const expected = { end: "exited", code: 5, output: "restarted\n" };
    assertEquals(await ended(cluster, batch), expected);
    assertEquals(cluster.stamps(), ["one"]);
    await eventually(() => assertEquals(service.scoped, []));
  },
});

Deno.test({
  name: "where systemd gives no scope, the action runs once in the service, and ends with it",
  ignore: !canMakeService(),
  async fn() {
    await using cluster = new TestCluster();
    await using service = new ServiceCgroup({ folder: cluster.directory, allowed: false });
    await serve(cluster, service);
    const batch = await begin(cluster);
    assertEquals(service.scoped, []);
    await service.stop(cluster.node(0).status);
    await cluster.restart(0);
    // The SIGKILL that follows SIGTERM may come before the shell has recorded the end.
    const { end, code } = await ended(cluster, batch);
    assert(end === "interrupted" || (end === "exited" && code !== 0));
    assertEquals(cluster.stamps(), ["one"]);
  },
});
