import { assertEquals, assertRejects } from "@std/assert";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { PipeStream } from "../../../base/deno/process/pipe_stream.ts";
import { decodeUtf8, encodeUtf8 } from "../../../base/utf8.ts";
import { readConfig } from "../compose/config.ts";
import { DockerTimeoutError } from "./client.ts";
import { inspectObjects, listContainerIds } from "./containers.ts";
import { DockerSession } from "./session.ts";

const SPEC = { paths: ["/srv/shop/compose.yaml"], profiles: [] };

/** A host whose engine has `answers` by path, and whose `docker` prints `printed`. */
function makeDocker() {
  const time = new VirtualTime();
  const docker = { answers: {}, connections: [], calls: 0, printed: "", text: "" };
  docker.client = "1 /usr/lib/docker/cli-plugins/docker-compose\n";
  const openPipes = () => {
    const output = new TransformStream();
    const writer = output.writable.getWriter();
    const connection = { isClosed: false, end: () => writer.close() };
    const input = new WritableStream({
      write(bytes) {
        const path = /^GET (?:\/v1\.45)?([^? ]+)/.exec(decodeUtf8(bytes))[1];
        const answer = docker.answers[path] ?? (path === "/_ping" ? [200] : [404]);
        if (answer === "hang") return;
        if (answer === "end") return void connection.end();
        const body = JSON.stringify(answer[1] ?? {});
        const head = `HTTP/1.1 ${
          answer[0]
        } X\r\nApi-Version: 1.45\r\nContent-Length: ${body.length}`;
        writer.write(encodeUtf8(`${head}\r\n\r\n${body}`)).catch(() => {});
      },
    });
    docker.connections.push(connection);
    return new PipeStream(output.readable, input, () => {
      connection.isClosed = true;
    });
  };
  const runShell = () => {
    docker.calls++;
    const end = { type: "exited", code: 0 };
    return Promise.resolve({ end, output: docker.printed, droppedBytes: 0 });
  };
  const fileStatus = () => Promise.resolve({ modifiedMs: 1 });
  const openFile = () => {
    const stream = new PipeStream(new Blob([docker.text]).stream(), new WritableStream());
    return Promise.resolve({ read: (buffer) => stream.read(buffer), close() {} });
  };
  const inspect = () => Promise.resolve({ code: 1, output: docker.client });
  const host = { openPipes, runShell, inspect, fileStatus, openFile, pace: (work) => work() };
  const session = new DockerSession({ host, timers: time });
  const context = { host, docker: session, signal: new AbortController().signal };
  const list = () => listContainerIds([], context);
  const listOpen = () => docker.connections.map(({ isClosed }) => !isClosed);
  const read = async (name) => {
    docker.printed = JSON.stringify({ name });
    return (await readConfig(SPEC, context)).name;
  };
  return { time, docker, session, context, list, listOpen, read };
}

Deno.test("each reading of Docker is new, and all share one connection until it is idle", async () => {
  const { time, docker, context, list, listOpen } = makeDocker();
  for (const Id of ["a", "b"]) {
    docker.answers["/containers/json"] = [200, [{ Id }]];
    assertEquals(await Promise.all([list(), list()]), [[Id], [Id]]);
    await time.pass(3_000);
  }
  docker.answers["/images/example.com/shop:1/json"] = [200, { Id: "image" }];
  const found = await inspectObjects(["example.com/shop:1", "missing"], context);
  assertEquals([...found], [["example.com/shop:1", { Id: "image" }]]);
  assertEquals([docker.calls, listOpen()], [0, [true]]);
  await time.pass(10_000);
  assertEquals(listOpen(), [false]);
});

Deno.test("the program docker answers if the engine does not, or if a name is not plain", async () => {
  for (
    const [answers, connections] of [
      [{ "/_ping": "end" }, 1],
      [{ "/_ping": [403] }, 1],
      [{ "/containers/json": [500] }, 1],
      [{ "/containers/json": "end" }, 2],
    ]
  ) {
    const { docker, list } = makeDocker();
    Object.assign(docker, { answers, printed: "a\n" });
    assertEquals([await list(), await list()], [["a"], ["a"]]);
    assertEquals(docker.connections.length, connections, JSON.stringify(answers));
  }
  const { docker, context } = makeDocker();
  docker.printed = '[{"Id": "a"}]';
  assertEquals((await inspectObjects(["a/../b?c"], context)).size, 1);
  assertEquals(docker.connections, []);
});

Deno.test("an engine that hangs is a timeout, and the next reading connects anew", async () => {
  const { time, docker, list, listOpen } = makeDocker();
  docker.answers["/containers/json"] = "hang";
  const late = assertRejects(list, DockerTimeoutError, "docker did not answer within");
  await time.pass(60_000);
  await late;
  docker.answers["/containers/json"] = [200, []];
  assertEquals([await list(), docker.calls, listOpen()], [[], 0, [false, true]]);
});

Deno.test("a check takes over only an idle connection that works, from the same client", async () => {
  const { time, docker, session, list } = makeDocker();
  const countNew = async (client) => {
    const before = docker.connections.length;
    session.beginCheck(client);
    await list();
    return docker.connections.length - before;
  };
  docker.answers["/containers/json"] = [200, []];
  const counts = [];
  for (const client of ["a", "a", "b", "b", undefined, undefined]) {
    counts.push(await countNew(client));
  }
  assertEquals(counts, [1, 0, 1, 0, 1, 1]);
  docker.answers["/_ping"] = [403];
  assertEquals([await countNew("a"), await countNew("a")], [1, 1]);
  docker.answers = { "/containers/json": "hang" };
  session.beginCheck("a");
  const late = assertRejects(list, DockerTimeoutError);
  await time.pass(1_000);
  docker.answers["/containers/json"] = [200, []];
  assertEquals(await countNew("a"), 1);
  await time.pass(60_000);
  await late;
});

Deno.test("resolved files are kept until they or Compose change, for at most ten minutes", async () => {
  const { time, docker, session, read } = makeDocker();
  assertEquals([await read("a"), await read("b")], ["a", "a"]);
  await session.whileWriting(() => time.pass(9 * 60_000));
  session.beginCheck(docker.client);
  assertEquals(await read("by a check"), "a");
  await time.pass(60_000);
  assertEquals(await read("later"), "later");
  docker.text = "services: {}";
  assertEquals(await read("edited"), "edited");
  docker.client = `2${docker.client}`;
  assertEquals(await read("upgraded"), "upgraded");
});

Deno.test("resolved files that cannot be verified are kept only until a write, a pause or a check", async () => {
  const texts = ["include: [a.yaml]", "env_file: a", "COMPOSE_ENV_FILES=a", '"\\x65xtends"'];
  for (const state of [...texts.map((text) => ({ text })), { client: "1 /snap/bin/docker\n" }]) {
    const { time, docker, session, read } = makeDocker();
    Object.assign(docker, state);
    assertEquals([await read("check"), await read("step")], ["check", "check"]);
    await session.whileWriting(async () => assertEquals(await read("during"), "during"));
    assertEquals(await read("written"), "written");
    await time.pass(30_000);
    assertEquals(await read("later"), "later");
    session.beginCheck(docker.client);
    assertEquals(await read("next check"), "next check", JSON.stringify(state));
  }
});
