import { assert, assertEquals, assertRejects } from "@std/assert";
import { join } from "@std/path";
import { HostError } from "../../errors.ts";
import type { DetachedResult, DetachedWait } from "../../platform/host.ts";
import { DenoDetachedActions } from "./detached.ts";
import { removeFolder } from "../../../../tests/support/temporary_folder.ts";

const ID = "01ARZ3NDEKTSV4RRFFQ69G5FAV-0";
const BOOT = "00000000-0000-0000-0000-000000000000";

/** Detached actions in a folder of their own, which is removed at the end. */
async function withActions(
  test: (bench: {
    readonly actions: DenoDetachedActions;
    readonly root: string;
    start(command: string): Promise<void>;
    wait(more?: Partial<DetachedWait>): Promise<DetachedResult | undefined>;
    /** Makes the folder of an action that nobody started, with these files. */
    forge(files: Readonly<Record<string, string>>): void;
  }) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "gossipcheck-detached-" });
  const root = join(folder, "detached");
  const actions = new DenoDetachedActions({ directory: root, environment: {} });
  const leave = new AbortController().signal;
  try {
    await test({
      actions,
      root,
      start: (command) => actions.start(ID, { command, environment: { NAME: "value" } }),
      wait: (more = {}) =>
        actions.wait(ID, { timeoutMs: 60_000, outputLimitBytes: 65_536, leave, ...more }),
      forge: (files) => {
        Deno.mkdirSync(join(root, ID), { recursive: true });
        for (const [name, text] of Object.entries(files)) {
          Deno.writeTextFileSync(join(root, ID, name), text);
        }
      },
    });
  } finally {
    await removeFolder(folder);
  }
}

/** Makes a symbolic link, which Deno allows with all permissions only. */
async function link(target: string, path: string): Promise<void> {
  const args = ["-c", 'ln -s "$1" "$2"', "sh", target, path];
  assert((await new Deno.Command("/bin/sh", { args }).output()).success);
}

/** A result without its duration. */
function shown(result: DetachedResult | undefined) {
  if (result?.type !== "ended") return result?.type;
  return [result.end, result.output, result.droppedBytes];
}

Deno.test("a detached action ends with its exit code, its output in order and its environment", async () => {
  await withActions(async ({ start, wait, actions, root }) => {
    await start('echo "$NAME"; echo err >&2; exit 3');
    assertEquals(shown(await wait()), [{ type: "exited", code: 3 }, "value\nerr\n", 0]);
    assertEquals(shown(await wait()), [{ type: "exited", code: 3 }, "value\nerr\n", 0]);
    await actions.keepOnly(new Set([ID]));
    assertEquals([...Deno.readDirSync(root)].length, 1);
    await actions.keepOnly(new Set());
    assertEquals([...Deno.readDirSync(root)], []);
  });
});

Deno.test("its output is kept up to a limit, and the rest is counted", async () => {
  await withActions(async ({ start, wait }) => {
    await start("printf x; sleep 0.1; head -c 699999 /dev/zero | tr '\\0' x");
    const exited = { type: "exited", code: 0 } as const;
    assertEquals(shown(await wait({ outputLimitBytes: 5 })), [exited, "xxxxx", 699_995]);
  });
});

Deno.test("what it leaves in the background does not keep its end waiting", async () => {
  await withActions(async ({ start, wait }) => {
    await start("echo kept; sleep 1000 & echo $!");
    const result = await wait();
    assert(result?.type === "ended");
    assertEquals(result.end, { type: "exited", code: 0 });
    const pid = /^kept\n(\d+)\n$/.exec(result.output)?.[1];
    assert(pid !== undefined);
    const killing = new Deno.Command("/bin/sh", { args: ["-c", `kill -s KILL ${pid}`] });
    assertEquals((await killing.output()).code, 0);
  });
});

Deno.test("it is ended by its timeout, or by an abort, with its children", async () => {
  for (const type of ["timed_out", "aborted"] as const) {
    await withActions(async ({ start, wait }) => {
      await start("echo on; (trap '' TERM; sleep 1000; :)");
      const more = { timed_out: { timeoutMs: 500 }, aborted: { signal: AbortSignal.timeout(500) } };
      assertEquals(shown(await wait(more[type])), [{ type }, "on\n", 0]);
    });
  }
});

Deno.test("nobody waits for it after leave, and it goes on", async () => {
  await withActions(async ({ start, wait, root }) => {
    await start(`until [ -e '${root}/go' ]; do sleep 0.1; done; exit 9`);
    assertEquals(await wait({ leave: AbortSignal.timeout(300) }), undefined);
    Deno.writeTextFileSync(join(root, "go"), "");
    assertEquals(shown(await wait()), [{ type: "exited", code: 9 }, "", 0]);
  });
});

Deno.test("a clock that is set meanwhile neither ends it nor changes how long it ran", async () => {
  const now = Date.now;
  try {
    for (const stepMs of [-40, 40].map((days) => days * 24 * 3_600_000)) {
      await withActions(async ({ start, wait, root }) => {
        await start(`until [ -e '${root}/go' ]; do sleep 0.1; done`);
        assertEquals(await wait({ leave: AbortSignal.timeout(300) }), undefined);
        Date.now = () => now() + stepMs;
        const leave = AbortSignal.timeout(600);
        assertEquals(await wait({ leave, timeoutMs: 20_000 }), undefined);
        // As the clock of the file system would have it.
        Deno.utimeSync(join(root, ID, "process"), new Date(), new Date(now() - stepMs));
        Deno.writeTextFileSync(join(root, "go"), "");
        const result = await wait({ timeoutMs: 20_000 });
        assert(result?.type === "ended" && result.end.type === "exited", JSON.stringify(result));
        assertEquals(Math.round(Math.abs(result.durationMs / stepMs)), 0, "it counts the step");
      });
    }
  } finally {
    Date.now = now;
  }
});

Deno.test("it is started once", async () => {
  await withActions(async ({ start, wait, root }) => {
    await start(`echo run >> '${root}/runs'`);
    await assertRejects(() => start("true"), HostError, "this action was started before");
    await wait();
    assertEquals(Deno.readTextFileSync(join(root, "runs")), "run\n");
  });
});

Deno.test("an action that a crash kept from starting is given up, and then cannot start", async () => {
  await withActions(async ({ wait, forge, root }) => {
    forge({});
    assertEquals(shown(await wait({ signal: AbortSignal.abort() })), "not_started");
    assertEquals(Deno.readTextFileSync(join(root, ID, "process")), "given up\n");
    assertEquals(shown(await wait({ signal: AbortSignal.abort() })), "not_started");
    // Its shell, had it come late, cannot record itself any more.
    const late = new Deno.Command("/bin/sh", {
      args: ["-c", 'cd "$1" && echo x > new && ln new process', "sh", join(root, ID)],
      stderr: "null",
    });
    assert((await late.output()).code !== 0);
  });
});

Deno.test("a session does not wait a minute for a shell that the one before it never started", async () => {
  await withActions(async ({ wait }) => {
    const leave = new AbortController();
    const late = setTimeout(() => leave.abort(), 55_000);
    assertEquals(shown(await wait({ leave: leave.signal })), "not_started");
    clearTimeout(late);
  });
});

Deno.test("a process that is gone, of another boot or another start, is interrupted and never killed", async () => {
  const self = String(Deno.pid);
  for (const record of [`4194304 4194304 1 ${BOOT} 5\n`, `${self} ${self} 1 ${BOOT} 5\n`]) {
    await withActions(async ({ wait, forge }) => {
      forge({ process: record, output: "so far" });
      assertEquals(shown(await wait()), [{ type: "interrupted" }, "so far", 0]);
    });
    await withActions(async ({ wait, forge }) => {
      forge({ process: record });
      assertEquals(shown(await wait({ timeoutMs: 0 })), [{ type: "interrupted" }, "", 0]);
    });
  }
});

Deno.test("a status that is not one is not believed, and links are not followed", async () => {
  const record = `4194304 4194304 1 ${BOOT} 5\n`;
  for (
    const status of ["", "exit\n", "exit 1", "exit 1000\n", "exit 0\nexit 1\n", "x".repeat(999)]
  ) {
    await withActions(async ({ wait, forge }) => {
      forge({ process: record, status });
      assertEquals(shown(await wait()), [{ type: "interrupted" }, "", 0]);
    });
  }
  await withActions(async ({ wait, forge, root }) => {
    forge({ process: record, "../secret": "exit 0\n" });
    for (const name of ["status", "output", "rest"]) {
      await link(join(root, "secret"), join(root, ID, name));
    }
    assertEquals(shown(await wait()), [{ type: "interrupted" }, "", 0]);
  });
});

Deno.test("a folder that is a link, or that others can write to, is refused", async () => {
  await withActions(async ({ start, root }) => {
    Deno.mkdirSync(`${root}-elsewhere`);
    await link(`${root}-elsewhere`, root);
    await assertRejects(() => start("true"), HostError, "is not a directory that only this user");
  });
  await withActions(async ({ start, root }) => {
    Deno.mkdirSync(root);
    Deno.chmodSync(root, 0o777);
    await assertRejects(() => start("true"), HostError, "is not a directory that only this user");
  });
});

Deno.test("an id that is none never names a path", async () => {
  await withActions(async ({ actions }) => {
    for (const id of ["../x", "", `${ID}/..`, "01ARZ3NDEKTSV4RRFFQ69G5FAV-99999"]) {
      const start = () => actions.start(id, { command: "", environment: {} });
      await assertRejects(start, RangeError, "is not the id of a detached action");
    }
  });
});

Deno.test("its records follow its folder, whose path a renamed machine changes, and its command stays", async () => {
  await withActions(async ({ start, root }) => {
    const moved = `${root}-moved`;
    await start(`pwd; until [ -e '${moved}/go' ]; do sleep 0.1; done; exit 6`);
    const output = join(root, ID, "output");
    while ((await Deno.readTextFile(output).catch(() => "")) === "") {
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    await Deno.rename(root, moved);
    await Deno.writeTextFile(join(moved, "go"), "");
    const actions = new DenoDetachedActions({ directory: moved, environment: {} });
    const leave = new AbortController().signal;
    const result = await actions.wait(ID, { timeoutMs: 60_000, outputLimitBytes: 65_536, leave });
    assertEquals(shown(result), [{ type: "exited", code: 6 }, `${Deno.cwd()}\n`, 0]);
  });
});

Deno.test("a detached action keeps the end of a long output", async () => {
  await withActions(async ({ start, wait }) => {
    await start("seq 200000; echo fatal >&2; exit 1");
    const { lastOutput } = await wait();
    assertEquals([lastOutput.length, lastOutput.slice(-13)], [48 * 1024, "200000\nfatal\n"]);
  });
});
