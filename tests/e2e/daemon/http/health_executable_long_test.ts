/** Health and service discovery of real daemons, asked as load balancers and Prometheus ask. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { freePort } from "../../../support/free_port.ts";
import { eventually } from "../../../support/process.ts";

async function get(port: number, path: string): Promise<[status: number, body: string]> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`);
  return [response.status, await response.text()];
}

/** Sends the head of a request as it is, and returns the status of the answer. */
async function rawStatus(port: number, head: string): Promise<number> {
  const connection = await Deno.connect({ hostname: "127.0.0.1", port });
  await connection.write(new TextEncoder().encode(`${head}\r\n\r\n`));
  return Number((await new Response(connection.readable).text()).split(" ")[1]);
}

const OK = [200, "ok\n"];
const UNAVAILABLE = [503, "unavailable\n"];

Deno.test("health follows the checks of a node, and discovery its members", async (t) => {
  await using cluster = new TestCluster();
  const [port, secondPort] = [freePort(), freePort()];
  const firstAddress = `127.0.0.1:${freePort()}`;
  const second = await cluster.add("second", {
    join: [firstAddress],
    flags: [`-http=127.0.0.1:${secondPort}`],
  });
  const gcheck = async (line: string) => {
    const { code, stdout, stderr } = await second.gcheck(line.split(" "));
    assertEquals(code, 0, `${line}: ${stdout}${stderr}`);
  };
  const becomes = (path: string, answer: unknown[], at = port) =>
    eventually(async () => assertEquals(await get(at, path), answer), { intervalMs: 50 });
  const discovered = (names: string[]) =>
    eventually(async () => {
      const groups = JSON.parse((await get(secondPort, "/sd"))[1]);
      assertEquals(groups.map(({ labels }) => labels.node), names);
    });

  await t.step("a node that has not joined lives, but is not ready and lists nobody", async () => {
    await becomes("/healthz", OK, secondPort);
    await becomes("/readyz", UNAVAILABLE, secondPort);
    assertEquals((await get(secondPort, "/sd"))[0], 503);
  });

  const first = await cluster.add("first", {
    bind: firstAddress,
    flags: [`-http=127.0.0.1:${port}`],
  });
  await cluster.together();
  const [up, slow] = [cluster.path("up"), cluster.path("slow")];
  const file = cluster.writeChecks("web.json", {
    up: { type: "file_exists", path: up },
    minor: { type: "file_exists", path: cluster.path("never"), severity: "warning" },
  });

  await t.step("a schedule is healthy while its critical checks pass on this node", async () => {
    await becomes("/readyz", OK, secondPort);
    assertEquals(await get(port, "/healthz/web"), UNAVAILABLE);
    Deno.writeTextFileSync(up, "");
    await gcheck(`schedule add web -every 1s -nodes first -file ${file}`);
    await becomes("/healthz/web", OK);
    assertEquals(await get(secondPort, "/healthz/web"), UNAVAILABLE);
    Deno.removeSync(up);
    await becomes("/healthz/web", UNAVAILABLE);
    Deno.writeTextFileSync(up, "");
    await becomes("/healthz/web", OK);
    await gcheck("schedule pause web");
    assertEquals(await get(port, "/healthz/web"), OK);
    await gcheck("schedule resume web");
    await becomes("/healthz/web", OK);
    await gcheck("maintenance start -nodes *");
    const paths = ["/healthz/web", "/readyz", "/healthz"];
    const answers = () => Promise.all(paths.map((path) => get(port, path)));
    assertEquals(await answers(), [UNAVAILABLE, UNAVAILABLE, OK]);
    await gcheck("maintenance end -nodes *");
    assertEquals(await answers(), [OK, OK, OK]);
  });

  await t.step("it answers the methods of load balancers, with any host or none", async () => {
    const statuses = { "/healthz": 200, "/readyz": 200, "/healthz/web": 200, "/healthz/%zz": 503 };
    for (const method of ["GET", "HEAD", "OPTIONS"]) {
      for (const rest of ["HTTP/1.0", "HTTP/1.1\r\nHost: shop.example.com\r\nConnection: close"]) {
        for (const [path, status] of Object.entries(statuses)) {
          const head = `${method} ${path} ${rest}`;
          assertEquals(await rawStatus(port, head), status, head);
        }
      }
    }
  });

  await t.step("a member answers no scrape that is meant for another one", async () => {
    assertEquals((await get(port, "/metrics?node=first"))[0], 200);
    assertEquals((await get(port, "/metrics?node=second"))[0], 404);
  });

  await t.step("a member whose tags leave no room for its address says so", async () => {
    const tags = { a: "x".repeat(465) };
    const full = await cluster.add("full", { tags, flags: ["-http=127.0.0.1:0"] });
    await full.events.wait(({ event }) => event === "http_not_published", { what: "the warning" });
    await second.waitFor("join", { name: "full" });
    await discovered(["first", "second"]);
  });

  await t.step("a node that stops is unavailable while it waits for an action", async () => {
    const action = `touch ${slow}; while [ -e ${slow} ]; do sleep 0.05; done`;
    const checks = { slow: { type: "file_exists", path: cluster.path("never"), action } };
    await gcheck(
      `schedule add slow -every 1h -nodes first -file ${cluster.writeChecks("slow.json", checks)}`,
    );
    await eventually(() => Deno.statSync(slow));
    const leaving = first.leave();
    await becomes("/readyz", UNAVAILABLE);
    assertEquals([await get(port, "/healthz/web"), await get(port, "/healthz")], [UNAVAILABLE, OK]);
    Deno.removeSync(slow);
    await leaving;
    await discovered(["second"]);
    assertStringIncludes((await get(secondPort, "/metrics"))[1], 'gcheck_members{state="left"} 1');
  });
});
