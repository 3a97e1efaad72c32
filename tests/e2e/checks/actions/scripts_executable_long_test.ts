/** `gcheck run -script` runs what a shell would run, from a private file that is always removed. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { dirname } from "@std/path";
import { exists } from "../../../../lib/base/deno/storage/exists.ts";
import { PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import { canMount, inMounts } from "../../../support/faults/small_disk.ts";
import { missingForOtherUser } from "../../../support/hosts/other_user.ts";
import { eventually } from "../../../support/process.ts";

/** Scripts that print 42, by their names. */
const SCRIPTS = {
  "node": '#!/usr/bin/env node\nconsole.log(require("node:fs").existsSync(__filename) && 42)\n',
  "a module.mjs": '#!/usr/bin/env node\nconsole.log(import.meta.url.endsWith(".mjs") && 42)\n',
  "random.py": `#!/usr/bin/env python3
import multiprocessing, random
def double(n): return random.choice([2 * n])
if __name__ == "__main__":
    with multiprocessing.get_context("spawn").Pool(1) as pool: print(pool.apply(double, [21]))
`,
  "closes.sh": 'exec 7>/dev/null; [ "$1" ] || { sleep 0.3; exec sh "$0" 42; }; echo "$1"\n',
};
const CALLS_ITSELF = '#!/bin/sh\n[ "$1" ] || exec flock -n "$0" "$0" 42\necho "$1"\n';

async function run(cluster, name, text, flags = []) {
  Deno.writeTextFileSync(cluster.path(name), text);
  const args = ["-output=json", "run", ...flags, "-script", cluster.path(name)];
  const { nodes } = JSON.parse((await cluster.origin.gcheck(args)).stdout);
  return nodes?.[0].results[0];
}

function untilRemoved(script) {
  return eventually(() => assert(!exists(dirname(script)), script), { timeoutMs: PATIENCE_MS });
}

/** Starts a script that waits, and resolves with its path and its process group. */
async function begin(cluster, flags = []) {
  const note = cluster.path(crypto.randomUUID());
  const text = `echo "$0 $(cut -d' ' -f5 /proc/$$/stat)" >${note}
    while [ -e ${note} ]; do sleep 0.1; done; sh -n "$0"`;
  await run(cluster, "waits.sh", text, ["-no-wait", ...flags]);
  const read = () => /^(\S+) (\d+)\n/.exec(Deno.readTextFileSync(note)).slice(1);
  const [path, group] = await eventually(read, { timeoutMs: PATIENCE_MS });
  return { path, group: Number(group), end: () => Deno.removeSync(note) };
}

Deno.test("interpreters and their workers can open a script, also a detached one", async () => {
  await using cluster = new TestCluster();
  await cluster.add("a");
  for (const flags of [[], ["-detach"]]) {
    for (const [name, text] of Object.entries({ ...SCRIPTS, self: CALLS_ITSELF })) {
      assertEquals((await run(cluster, name, text, flags)).output, "42", `${name} ${flags}`);
    }
    // The path is the same each time, so that members and runs can be compared.
    const name = crypto.randomUUID();
    const { output: path } = await run(cluster, name, 'echo "$0"', flags);
    await untilRemoved(path);
    assertEquals((await run(cluster, name, 'echo "$0"', flags)).output, path);
  }
});

Deno.test("a script runs if all folders are noexec, and the first is full", {
  ignore: !canMount(),
}, async () => {
  await using cluster = new TestCluster();
  const wrap = inMounts(
    "mount -t tmpfs -o noexec,size=4k none /var/lib && head -c 4096 /dev/zero >/var/lib/fill && " +
      "mount -t tmpfs -o noexec none /run",
  );
  await cluster.add("a", { wrap });
  assertEquals((await run(cluster, "node", SCRIPTS.node)).output, "42");
  assertMatch((await run(cluster, "path", 'echo "$0"')).output, /^\/run\//);
  await eventually(async () => {
    const { stdout } = await cluster.origin.gcheck(["run", "ls /var/lib /run"]);
    assert(!stdout.includes("script"), stdout);
  });
});

Deno.test("only the user of a script can read it, and cannot replace it", {
  ignore: missingForOtherUser() !== undefined,
}, async () => {
  await using cluster = new TestCluster();
  await cluster.add("a");
  const script = 'stat -c "%U %a" "${0%/*}" "$0" "${0%/*}/lock"; ! rm -f "$0"';
  const check = (user, stdout) => ({ type: "command", command: "modes", script, user, stdout });
  const file = cluster.writeChecks("modes.json", {
    other: check("nobody", "root 711\nnobody 700\nroot 700"),
    own: { ...check(undefined, "root 700\nroot 700\nroot 700"), status: 1 },
  });
  const { code, stdout } = await cluster.origin.gcheck(["check", file]);
  assertEquals(code, 0, stdout);
});

Deno.test("a script stays while its processes run, and is removed however they end", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("a");
  const late = cluster.path("late");
  const forks = `[ "$1" ] && exec touch ${late}; echo "$0"; (sleep 0.5; sh "$0" again) &`;
  await untilRemoved((await run(cluster, "forks.sh", forks)).output);
  assert(exists(late));
  const stubborn = 'trap "" TERM; echo "$0"; sleep 60';
  await untilRemoved((await run(cluster, "slow.sh", stubborn, ["-kill-after=2s"])).output);

  const detached = await begin(cluster, ["-detach"]);
  const [orphan, killed] = [await begin(cluster), await begin(cluster)];
  await node.kill();
  // As in a crash of the machine, no process is left that could remove it.
  Deno.kill(-killed.group, "SIGKILL");
  await cluster.restart(0);
  await untilRemoved(orphan.path);
  await untilRemoved(killed.path);
  assert(exists(detached.path));
  detached.end();
  await untilRemoved(detached.path);
});
