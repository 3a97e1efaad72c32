/**
 * Runs many real processes at once, and compares `gcheck local-check` with `ps`: for each process, the checks that
 * must find it and those that must not. With `GCHECK` set to another release, it lists the verdicts that differ.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { dirname } from "@std/path";
import { gcheck, quoted } from "../support/fakes/fake_daemon.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { mustRun, runCommand, TestProcess } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const TOOLS = ["ps", "python3", "perl", "node", "bash", "awk", "busybox", "unshare"];
const ignore = !hasPrograms(...TOOLS) || Deno.uid() !== 0;
const needs = ignore ? ` (needs root, ${TOOLS.join(", ")})` : "";

/** The scripts, by extension. Each runs `$CODE`, prints a line, and waits for its stdin. */
const SCRIPTS = {
  py: "#!/usr/bin/python3\nimport os, sys\nexec(os.getenv('CODE', ''))\nprint(flush=True)\ninput()",
  pl: '#!/usr/bin/perl\n$| = 1; eval $ENV{CODE}; print "\\n"; <STDIN>;',
  js: "eval(process.env.CODE); console.log(); process.stdin.resume();",
  sh: '#!/bin/sh\neval "$CODE"; echo; read -r line',
  awk: '#!/usr/bin/awk -f\nBEGIN { print ""; fflush(); getline }',
};
/** The arguments with which a native program, which is a copy of bash, does the same. */
const WAIT = "-c 'echo; read -r line'";

/**
 * Each row has a folder `$D` and a name `$N` of its own. The folder has `$N.py` and the other scripts, also in
 * `shop` and `blog`, and the native programs `bin/$N` and `bin/$N-other`. `start` runs there. The other keys list
 * the `path` of exact checks, or all their fields, by the verdict:
 *
 * - `finds`: it passes, and with `absent` it names the process that `ps` shows.
 * - `warns`: the same, with the warning for broad matches.
 * - `misses`: it fails, and names no process.
 * - `older`: it fails, and names the process as another release.
 * - `doubts`: it is an error, also with `absent`.
 */
const TABLE = {
  "a native program": {
    start: `exec $D/bin/$N ${WAIT}`,
    finds: ["bin/$N", { path: "$D/bin/" }, { comm: "$N" }],
    misses: ["bin/$N-other", "$N.sh"],
  },
  "a native program with a title": {
    start: `exec -a "$N: worker process" bin/$N ${WAIT}`,
    finds: ["bin/$N", { check: "$N: worker" }],
    misses: ["$N.py"],
  },
  "a deleted program": {
    start: `exec bin/$N -c 'rm bin/$N; echo; read -r line'`,
    finds: ["bin/$N"],
  },
  "a program by its link": {
    start: `ln -s $N-other bin/$N-link; exec $D/bin/$N-link ${WAIT}`,
    finds: ["bin/$N-link", "bin/$N-other"],
    misses: ["bin/$N"],
  },
  "a neighbour of a link's target": {
    start: `ln -s $N-other bin/$N-link; mv bin/$N bin/viewer; exec bin/viewer ${WAIT} $N-link.log`,
    finds: ["bin/viewer"],
    misses: ["bin/$N-link"],
  },
  "a release whose link has moved": {
    start: "cp bin/$N shop; cp bin/$N blog; ln -s shop current; " +
      "exec $D/current/$N -c 'ln -sfn blog current; echo; read -r line'",
    finds: ["shop/$N"],
    older: ["current/$N"],
    misses: ["blog/$N"],
  },
  "a viewer of a script": {
    start: "echo >line; exec tail -qf -n1 line $D/$N.py",
    misses: ["$N.py"],
  },
  "a shell script that moves": {
    start: "cd shop; CODE='cd ../blog' exec ./$N.sh",
    finds: ["shop/$N.sh"],
    misses: ["blog/$N.sh"],
  },
  "bash with options": {
    start: "exec bash -eo pipefail $N.sh $D/$N.py",
    finds: ["$N.sh"],
    misses: ["$N.py"],
  },
  "a shell's command with a script as argument": {
    start: `exec sh ${WAIT} $D/$N.sh`,
    misses: ["$N.sh"],
  },
  "a shell's script after a dash": { start: "exec sh - $D/$N.sh", doubts: ["$N.sh"] },
  "the shell of BusyBox": { start: "exec busybox sh $D/$N.sh", finds: ["$N.sh"] },
  "awk by its first line": { start: "exec $D/$N.awk", finds: ["$N.awk"] },
  "Python with options": {
    start: "exec python3 -u -W ignore shop/$N.py $D/blog/$N.py",
    finds: ["shop/$N.py", { path: "$D/shop/" }],
    misses: ["blog/$N.py"],
  },
  "a Python module": {
    start: "exec python3 -m shop.$N",
    finds: ["shop/$N.py"],
    misses: ["blog/$N.py"],
  },
  "a Python module from a library": {
    start: "cd /; PYTHONPATH=$D exec python3 -m blog.$N",
    doubts: ["blog/$N.py"],
    misses: ["shop/$N.py"],
  },
  "a Python module that runs a script": {
    start: "exec python3 -m cProfile $D/shop/$N.py",
    doubts: ["shop/$N.py"],
    misses: ["blog/$N.py"],
  },
  "a Python module with a subcommand": {
    start: "cp $N.py shop/tasks.py; cp $N.py blog/$N; exec python3 -m shop.tasks $N",
    finds: ["shop/tasks.py"],
    misses: ["bin/$N", "blog/$N"],
  },
  "a Python module with a native program as argument": {
    start: "cp $N.py shop/watch.py; exec python3 -m shop.watch $D/bin/$N",
    misses: ["bin/$N"],
  },
  "Python with the title of a Celery worker": {
    start: "cp $N.py shop/$N; echo 'print(flush=True); open(3).read()' >start.py; " +
      'PYTHONHOME=/usr exec -a "[celeryd: $N@web-1:MainProcess] -active-" python3 3<&0 <start.py',
    doubts: ["shop/$N"],
    misses: ["bin/$N"],
  },
  "Python with a server's title": {
    start: "cp $N.py shop/$N; echo 'print(flush=True); open(3).read()' >start.py; " +
      'PYTHONHOME=/usr exec -a "gunicorn: $N [wsgi]" python3 3<&0 <start.py',
    doubts: ["shop/$N"],
    misses: ["bin/$N"],
  },
  "Python by a vendor's name": {
    start: "cp /usr/bin/python3 platform-python3.6; exec ./platform-python3.6 $D/$N.py",
    finds: ["$N.py"],
  },
  "Python in a virtual environment": {
    start: "cp /usr/bin/python3 bin; ln -s ../bin/python3 shop; ln -s ../bin/python3 blog; " +
      "exec $D/shop/python3 $N.py",
    finds: ["shop/python3", "bin/python3", "$N.py"],
    warns: ["blog/python3", { path: "$D/blog/python3" }],
  },
  "Python in an activated environment": {
    start: "cp /usr/bin/python3 bin; ln -s ../bin/python3 shop/python; " +
      "PATH=$D/shop exec python $N.py",
    finds: ["$N.py"],
    warns: ["shop/python"],
  },
  "Perl that moves": {
    start: `cd blog; CODE='chdir "/"' exec perl $N.pl`,
    doubts: ["blog/$N.pl", "shop/$N.pl"],
  },
  "Perl that moves, started from above": {
    start: `CODE='chdir "/"' exec perl blog/$N.pl`,
    doubts: ["blog/$N.pl", "shop/$N.pl"],
  },
  "Perl that moves, started through a link": {
    start: `ln -s blog current; CODE='chdir "/"' exec perl current/$N.pl`,
    doubts: ["blog/$N.pl", "current/$N.pl"],
  },
  "Perl that moves, started through a link elsewhere": {
    start: `cd shop; ln -s ../blog app; CODE='chdir "/"' exec perl app/$N.pl`,
    doubts: ["blog/$N.pl"],
    misses: ["blog/$N.py"],
  },
  "Perl with its path as title": {
    start: `CODE='$0 = "$ENV{D}/shop/$ENV{N}.pl --idle"' exec shop/$N.pl`,
    finds: ["shop/$N.pl"],
    misses: ["blog/$N.pl"],
  },
  "Perl by a link to a renamed executable": {
    start: "cp /usr/bin/perl bin/runtime; ln -s runtime bin/perl; exec bin/perl -w $D/$N.pl",
    finds: ["$N.pl", "bin/perl"],
  },
  "Perl with a version after a dash": {
    start: "cp /usr/bin/perl bin/perl-5; exec bin/perl-5 shop/$N.pl",
    finds: ["shop/$N.pl", { path: "$D/shop/" }],
    misses: ["blog/$N.pl"],
  },
  "Node without the extension": {
    start: "exec node --no-warnings shop/$N",
    finds: ["shop/$N.js"],
    misses: ["blog/$N.js"],
  },
  "Node with an option's value apart": {
    start: "exec node --redirect-warnings $N.sh $D/shop/$N.js",
    doubts: ["shop/$N.js", { path: "$D/shop/" }],
    misses: ["blog/$N.js"],
  },
  "Node with an option's value joined": {
    start: "exec node --redirect-warnings=log shop/$N.js $D/blog/$N.js",
    finds: ["shop/$N.js"],
    misses: ["blog/$N.js"],
  },
  "Node with a title": {
    start: "CODE='process.title = process.env.N' exec node shop/$N.js",
    finds: [{ comm: "$N" }],
    misses: ["bin/$N"],
  },
};

const VERDICTS = ["finds", "warns", "misses", "older", "doubts"];

/** Runs checks in one `local-check`, whose command line `wrap` may put into a script. Gives the results by name. */
async function runChecks(folder: string, checks: object, wrap = "exec GCHECK") {
  const typed = Object.entries(checks)
    .map(([name, fields]) => [name, { type: "process_running", ...fields }]);
  Deno.writeTextFileSync(`${folder}/checks.json`, JSON.stringify(Object.fromEntries(typed)));
  const line = gcheck("local-check", `${folder}/checks.json`, "-output", "json");
  Deno.writeTextFileSync(`${folder}/job.sh`, wrap.replace("GCHECK", quoted(line)));
  const job = { ...line, program: "sh", args: [`${folder}/job.sh`] };
  const { stdout, stderr } = await runCommand(job);
  assert(stdout.startsWith("{"), stderr);
  return Object.fromEntries(JSON.parse(stdout).nodes[0].results.map((it) => [it.check, it]));
}

/** Fills the folder of a row, and returns the function that starts its process. */
function prepareRow(start: string, environment: { D: string; N: string }) {
  const { D, N } = environment;
  for (const [extension, text] of Object.entries(SCRIPTS)) {
    for (const path of [`${D}/${N}`, `${D}/shop/${N}`, `${D}/blog/${N}`]) {
      Deno.mkdirSync(dirname(path), { recursive: true });
      Deno.writeTextFileSync(`${path}.${extension}`, text, { mode: 0o755 });
    }
  }
  const script = `mkdir bin; cp /bin/bash bin/$N; cp /bin/bash bin/$N-other; ${start}`;
  const variables = { ...environment, PATH: `/usr/bin:${Deno.env.get("PATH")}` };
  return () =>
    new TestProcess({
      program: "bash",
      args: ["-c", script],
      directory: D,
      environment: variables,
    });
}

/** Which of `VERDICTS` the results of a check and of its opposite are, or else both in words. */
function classify(present, absent, pid: number): string {
  const statuses = `${present.status} ${absent.status}`;
  const names = ({ reason = "" }) => reason.includes(`pid ${pid} `);
  if (statuses === "error error" && names(present)) return "doubts";
  if (statuses === "pass fail" && names(absent)) return present.reason ? "warns" : "finds";
  if (statuses === "fail pass") return names(present) ? "older" : "misses";
  return `${statuses}: ${present.reason}`;
}

Deno.test(
  `process_running finds what ps shows, and nothing else${needs}`,
  { ignore },
  () =>
    inTemporaryFolder(async (temporary) => {
      const folder = await Deno.realPath(temporary);
      const unique = crypto.randomUUID().slice(0, 6);
      await using stack = new AsyncDisposableStack();
      const rows = Object.entries(TABLE).map(([what, row], index) => {
        const N = `w${unique}${index + 10}`;
        return { what, row, N, D: `${folder}/${index + 10}` };
      });
      // All files are written first: one that is open for writing during a fork could not be executed.
      const starts = rows.map(({ row, D, N }) => prepareRow(row.start, { D, N }));
      const processes = starts.map((start) => stack.use(start()));
      for (const [index, { what }] of rows.entries()) {
        await processes[index].stdout.wait(() => true, { what: `start of ${what}` });
      }
      const cases = rows.flatMap(({ what, row, D, N }, index) =>
        VERDICTS.flatMap((verdict) =>
          (row[verdict] ?? []).map((given) => {
            const fields = typeof given === "string" ? { path: `$D/${given}`, exact: true } : given;
            const filled = JSON.stringify(fields).replaceAll("$D", D).replaceAll("$N", N);
            const name = `${what}, ${JSON.stringify(given)}`;
            return { name, verdict, fields: JSON.parse(filled), pid: processes[index].pid };
          })
        )
      );
      const results = await runChecks(
        folder,
        Object.fromEntries(cases.flatMap(({ fields }, index) => [
          [`present-${index}`, { ...fields, count: 1 }],
          [`absent-${index}`, { ...fields, absent: true }],
        ])),
      );

      // Every process still runs, and shows the name of its row: a miss is a decision.
      const shown = await mustRun({
        program: "ps",
        args: ["-ww", "-eo", "pid=,state=,comm=,args="],
      });
      for (const [index, { what, N }] of rows.entries()) {
        const line = shown.match(new RegExp(`^ *${processes[index].pid} [^Z] .*`, "m"))?.[0];
        assertStringIncludes(line ?? "", N, what);
      }
      const differences = cases.flatMap(({ name, verdict, pid }, index) => {
        const actual = classify(results[`present-${index}`], results[`absent-${index}`], pid);
        return actual === verdict ? [] : `${name}: ${actual}; expected ${verdict}`;
      });
      assertEquals(differences, [], differences.join("\n"));
    }),
);

Deno.test(`only a pipeline's own programs are ignored, not a server with its log${needs}`, {
  ignore,
}, () =>
  inTemporaryFolder(async (folder) => {
    const roles = ["server", "feeder", "first_feeder", "reader", "last_reader", "input_sharer"];
    const unique = crypto.randomUUID();
    const checks = Object.fromEntries(roles.map((role) => [role, { check: `${unique}-${role}` }]));
    // Each program says that it runs. The feeders and servers last until the file `done` exists.
    const job = `cd ${folder}
      stay() { sh -c 'touch $1.up; while [ -e job.sh -a ! -e done ]; do sleep 0.1; done' ${unique}-$1 $1; }
      copy() { sh -c 'touch $1.up; cat; :' ${unique}-$1 $1; }
      stay first_feeder | copy feeder | {
        stay server &
        { stay input_sharer <&3 >/dev/null & } 3<&0
        for role in ${roles.join(" ")}; do until [ -e $role.up ]; do sleep 0.1; done; done
        (cd "$OLDPWD" && GCHECK); touch done
      } | copy reader | copy last_reader`;
    const results = await runChecks(folder, checks, job);
    assertEquals(roles.filter((role) => results[role].status === "pass"), [
      "server",
      "input_sharer",
    ]);
  }));

for (const grep of ["$(command -v busybox)", "/bin/false", "/dev/null"]) {
  Deno.test(
    `all processes are read if grep is ${grep}${needs}`,
    { ignore },
    () =>
      inTemporaryFolder(async (folder) => {
        const seconds = `60.${crypto.getRandomValues(new Uint32Array(1))[0]}`;
        await using _sleep = new TestProcess({ program: "sleep", args: [seconds] });
        const replace = `mount --bind ${grep} $(realpath $(command -v grep)) && exec "$@"`;
        const checks = {
          runs: { check: `sleep ${seconds}` },
          dead: { check: `sleep ${seconds}x` },
        };
        const results = await runChecks(folder, checks, `unshare -m sh -c '${replace}' sh GCHECK`);
        assertEquals([results.runs.status, results.dead.status], ["pass", "fail"]);
      }),
  );
}
