import { assertEquals, assertRejects } from "@std/assert";
import { FakeHost, processEntry } from "../../../tests/support/fakes/fake_host.ts";
import { HostError } from "../../base/errors.ts";
import type { Outcome } from "../../model/check.ts";
import type { FieldValues } from "../check_type.ts";
import { PROCESS_RUNNING } from "./process_running.ts";

function probe(host: FakeHost, fields: FieldValues): Promise<Outcome> {
  const { signal } = new AbortController();
  return PROCESS_RUNNING.probe(fields, { host, signal });
}

async function statuses(
  host: FakeHost,
  cases: readonly (readonly [FieldValues, Outcome["status"]])[],
): Promise<void> {
  for (const [fields, expected] of cases) {
    assertEquals((await probe(host, fields)).status, expected, JSON.stringify(fields));
  }
}

Deno.test("process_running passes if one process matches all given fields", async () => {
  const host = new FakeHost();
  host.running.push(
    processEntry({ pid: 1, executable: "/usr/sbin/nginx", command: "nginx: master process" }),
    processEntry({
      pid: 2,
      executable: "/usr/bin/python3",
      command: "python3 app.py --port 80",
    }),
    processEntry({ pid: 3, name: "kworker/0:1" }),
    processEntry({ pid: 4, executable: "/opt/app (deleted)", command: "app" }),
  );
  await statuses(host, [
    [{ path: "sbin/nginx" }, "pass"],
    [{ check: "app.py --port" }, "pass"],
    [{ path: "python3", check: "--port 80" }, "pass"],
    [{ path: "nginx", check: "--port 80" }, "fail"],
    [{ path: "/usr/sbin/apache" }, "fail"],
    [{ check: "apache" }, "fail"],
    [{ check: "kworker" }, "pass"],
    [{ check: "[kworker/0:1]" }, "pass"],
    [{ path: "kworker" }, "pass"],
    [{ path: "kworker", check: "0:1" }, "pass"],
    [{ path: "/usr/bin/kworker" }, "fail"],
    [{ path: "/opt/app" }, "pass"],
  ]);
});

Deno.test("process_running is an error if a process that may match is hidden", async () => {
  const host = new FakeHost();
  host.running.push(processEntry({ pid: 7, command: "nginx: master process" }));
  const check = { path: "/usr/sbin/nginx" };
  await assertRejects(
    () => probe(host, check),
    HostError,
    "cannot tell: only root can read the executable of pid 7",
  );
  assertEquals((await probe(host, { path: "/usr/sbin/sshd" })).status, "fail");
  host.hidesOthers = true;
  await assertRejects(
    () => probe(host, { path: "/usr/sbin/sshd" }),
    HostError,
    "cannot tell: /proc hides processes of other users (mounted with hidepid)",
  );
  host.running.push(processEntry({ pid: 8, executable: "/usr/sbin/nginx", command: "nginx" }));
  assertEquals((await probe(host, check)).status, "pass");
});

Deno.test("process_running resolves the links of its path", async () => {
  const host = new FakeHost();
  const java = "/usr/lib/jvm/17/bin/java";
  host.links.set("/usr/bin/java", java).set("/opt/app", "/opt/app-1.2")
    .set("/usr/sbin/crond", "/bin/busybox").set("/usr/sbin/klogd", "/bin/busybox");
  await statuses(host, [[{ path: "/usr/bin/java" }, "fail"]]);
  host.running.push(
    processEntry({ pid: 1, executable: java, command: "java -Xmx1g Main" }),
    processEntry({ pid: 2, executable: "/opt/app-1.2/bin/run (deleted)", command: "run" }),
    processEntry({ pid: 3, executable: "/bin/busybox", command: "crond -f" }),
    processEntry({ pid: 4, executable: "/bin/busybox", command: "busybox syslogd -n" }),
  );
  await statuses(host, [
    [{ path: "/usr/bin/java" }, "pass"],
    [{ path: "/usr/bin/java", check: "-Xmx2g" }, "fail"],
    [{ path: "/opt/app" }, "pass"],
    [{ path: "/bin/busybox" }, "pass"],
    // All programs of BusyBox have one executable.
    [{ path: "/usr/sbin/crond" }, "pass"],
    [{ path: "/usr/sbin/klogd" }, "fail"],
  ]);
});

Deno.test("process_running tells the programs of gossipcheck's executable apart", async () => {
  for (const command of ["gossipcheckd -bind :1", "gossipcheck daemon -bind :1"]) {
    const host = new FakeHost();
    const executable = "/usr/local/bin/gossipcheck";
    const [daemon, client] = ["/usr/local/bin/gossipcheckd", "/usr/local/bin/gcheck"];
    host.links.set(daemon, executable).set(client, executable);
    host.running.push(processEntry({ pid: 1, executable, command }));
    await statuses(host, [
      [{ path: "gossipcheckd" }, "pass"],
      [{ path: daemon }, "pass"],
      [{ path: client }, "fail"],
    ]);
  }
});

Deno.test("process_running finds a script, under other names of it too", async () => {
  const host = new FakeHost();
  const python = { executable: "/usr/bin/python3.11", workingDirectory: "/srv" };
  host.running.push(
    processEntry({ pid: 1, ...python, command: "python3 /bin/fail2ban-server -xf start" }),
    processEntry({ pid: 2, ...python, command: "python3 -u app.py /usr/bin/other" }),
    processEntry({ pid: 3, executable: "/usr/bin/vim", command: "vim /usr/bin/other" }),
    processEntry({ pid: 4, ...python, command: "python3 -m http.server" }),
  );
  host.files.set("/usr/bin/fail2ban-server", "#!").set("/usr/bin/other", "#!").set(
    "/srv/app.py",
    "",
  );
  host.links.set("/bin/fail2ban-server", "/usr/bin/fail2ban-server");
  await statuses(host, [
    [{ path: "/bin/fail2ban-server" }, "pass"],
    [{ path: "/usr/bin/fail2ban-server" }, "pass"],
    [{ path: "/srv/app.py" }, "pass"],
    [{ path: "/usr/bin/fail2ban-server", check: "-xb" }, "fail"],
  ]);
  // Files that cannot be meant are not looked at: they may be on a file system that hangs.
  assertEquals(host.asked.filter((path) => path.startsWith("/srv")), []);
  await statuses(host, [[{ path: "/usr/bin/other" }, "fail"]]);
});

Deno.test("process_running of scope host leaves out containers, and says if it cannot", async () => {
  const host = new FakeHost();
  const web = { executable: "/usr/sbin/nginx", command: "nginx -g x" };
  host.running.push(processEntry({ pid: 1, ...web, inContainer: true }));
  await statuses(host, [
    [{ path: "nginx" }, "pass"],
    [{ path: "nginx", scope: "all" }, "pass"],
    [{ path: "nginx", scope: "host" }, "fail"],
  ]);
  const { inContainer: _, ...unknown } = processEntry({ pid: 2, ...web });
  host.running.push(unknown);
  await assertRejects(
    () => probe(host, { path: "nginx", scope: "host" }),
    HostError,
    "cannot tell",
  );
  host.running.push(processEntry({ pid: 3, ...web }));
  await statuses(host, [[{ path: "nginx", scope: "host" }, "pass"]]);
});

Deno.test("process_running counts the executables of gossipcheck and not its arguments", async () => {
  const host = new FakeHost();
  host.running.push(
    processEntry({
      pid: 10,
      executable: "/usr/local/bin/gossipcheckd",
      command: "gossipcheckd -tags role=nginx",
    }),
    processEntry({
      pid: 11,
      executable: "/usr/bin/deno",
      command: "deno run -P=gossipcheckd main.ts -name nginx",
    }),
    processEntry({ pid: 20, sessionId: 20, executable: "/bin/bash", command: "bash nginx.sh" }),
    processEntry({
      pid: 21,
      parentPid: 20,
      sessionId: 20,
      executable: "/usr/local/bin/gcheck",
      command: "gcheck -file nginx.json check",
    }),
  );
  await statuses(host, [
    [{ path: "/usr/local/bin/gossipcheckd" }, "pass"],
    [{ path: "gossipcheckd" }, "pass"],
    [{ check: "gossipcheckd" }, "pass"],
    [{ check: "gcheck" }, "pass"],
    [{ path: "/bin/bash" }, "pass"],
    [{ path: "nginx" }, "fail"],
    [{ path: "gossipcheckd", check: "role=nginx" }, "fail"],
  ]);
  assertEquals(await probe(host, { check: "nginx" }), {
    status: "fail",
    reason: 'no process has "nginx" in its command line, apart from pid 20, which called gcheck ' +
      "or shares its pipeline",
  });
});

Deno.test("process_running is an error if the only match is a service that called gcheck", async () => {
  const host = new FakeHost();
  const service = { pid: 30, executable: "/usr/bin/python3", command: "python3 /opt/agent.py" };
  host.running.push(
    processEntry(service),
    processEntry({ pid: 31, parentPid: 30, sessionId: 30, command: "gcheck check" }),
  );
  await assertRejects(
    () => probe(host, { check: "agent.py" }),
    HostError,
    'cannot tell: pid 30 has "agent.py" in its command line, but it called gcheck',
  );
  assertEquals((await probe(host, { path: "/opt/agent.py" })).status, "pass");
  host.running.push(processEntry({ ...service, pid: 32 }));
  assertEquals((await probe(host, { check: "agent.py" })).status, "pass");
});

/** Fields of `process_running`, and the reason of a failure. */
const COUNTS: readonly (readonly [FieldValues, string])[] = [
  [{ comm: "nginx", count: 3 }, "pass"],
  [{ comm: "nginx", count: ">=2,<4", path: "/usr/sbin/nginx" }, "pass"],
  [{ comm: "nginx", user: "www", count: { le: 2 } }, "pass"],
  [{ comm: "nginx", user: "33", count: 2 }, "pass"],
  [{ comm: "a-very-long-name", user: "root" }, "pass"],
  [{ comm: "ngin" }, 'no process has the name "ngin"'],
  [{ comm: "ngin", absent: true }, "pass"],
  [{ user: "nobody", absent: true }, "pass"],
  [{ user: "nobody" }, 'no process has the user "nobody"'],
  [
    { comm: "nginx", count: ">=4" },
    '3 processes have the name "nginx": pid 1, 2, 3; expected >=4',
  ],
  [
    { check: "master", comm: "nginx", absent: true },
    'pid 1 has "master" in its command line and the name "nginx"; expected none',
  ],
];

Deno.test("process_running compares the number of processes", async () => {
  const host = new FakeHost();
  const nginx = { name: "nginx", executable: "/usr/sbin/nginx" };
  host.running.push(
    processEntry({ pid: 1, ...nginx, command: "nginx: master" }),
    processEntry({ pid: 2, ...nginx, command: "nginx: worker", userId: 33 }),
    processEntry({ pid: 3, ...nginx, command: "nginx: worker", userId: 33 }),
    processEntry({ pid: 4, name: "a-very-long-nam", command: "a-very-long-name" }),
  );
  for (const [fields, expected] of COUNTS) {
    const outcome = await probe(host, fields);
    const found = outcome.status === "pass" ? "pass" : outcome.reason;
    assertEquals(found, expected, JSON.stringify(fields));
  }
  // What is hidden may only add to what was found.
  host.hidesOthers = true;
  await statuses(host, [
    [{ comm: "nginx", count: ">=3" }, "pass"],
    [{ comm: "nginx", absent: true }, "fail"],
    [{ comm: "nginx", count: "<3" }, "fail"],
  ]);
  for (const fields of [{ comm: "sshd", absent: true }, { comm: "nginx", count: ">=4" }]) {
    await assertRejects(() => probe(host, fields), HostError, "cannot tell: /proc hides");
  }
});

Deno.test("process_running names other programs that match, and exact leaves them out", async () => {
  const host = new FakeHost();
  const path = "/opt/agent";
  host.running.push(processEntry({ pid: 7, executable: `${path}-updater`, command: "updater" }));
  assertEquals(await probe(host, { path }), { status: "pass" });
  host.files.set(path, "");
  host.links.set("/bin/agent", path);
  for (const fields of [{ path }, { path: "/bin/agent" }, { path, absent: true }]) {
    const { status, codes } = await probe(host, fields);
    assertEquals([status, codes[0].type], [fields.absent ? "fail" : "pass", "broad_match"]);
    assertEquals(codes[0].text.includes("/opt/agent-updater"), true);
    await statuses(host, [[{ ...fields, exact: true }, fields.absent ? "pass" : "fail"]]);
  }
  for (const executable of [path, `${path} (deleted)`, "/bin/sh"]) {
    host.running.push(processEntry({ pid: 8, executable, command: `sh ${path}` }));
    for (const fields of [{ path }, { path: "/bin/agent" }]) {
      assertEquals(await probe(host, fields), { status: "pass" });
      assertEquals(await probe(host, { ...fields, exact: true, count: 1 }), { status: "pass" });
    }
    host.running.pop();
  }
});

Deno.test("comm ignores trailing blanks", async () => {
  const host = new FakeHost();
  const comm = "shop-faxserver";
  host.running.push(processEntry({ pid: 7, name: `${comm} ` }));
  assertEquals(await probe(host, { comm }), { status: "pass" });
  assertEquals((await probe(host, { comm, absent: true })).status, "fail");
  assertEquals(await probe(host, { comm: `${comm} --config` }), { status: "pass" });
});

/** The status of a check, or the message if it is an error. */
async function verdict(host: FakeHost, fields: FieldValues): Promise<string> {
  const { status, reason } = await probe(host, fields)
    .catch(({ message }) => ({ status: "error", reason: message }));
  if (status === "error") return reason.replace(/^cannot tell: (.*?pid \d+).*/, "$1");
  return status;
}

const WORKER = "/opt/app/worker";
const PYTHON = { executable: "/usr/bin/python3.13", name: "python3" };
const DASH = { executable: "/usr/bin/dash", name: "worker", command: "/bin/sh ./worker" };

/** A process, and what a check of `WORKER` gives. */
const IDENTITIES = [
  [{ ...DASH, workingDirectory: "/data", openFiles: [WORKER] }, "pass"],
  [{ ...DASH, workingDirectory: "/data", openFiles: ["/opt/other/worker"] }, "fail"],
  [
    { ...DASH, workingDirectory: "/opt/app", openFiles: ["/opt/other/worker"] },
    "fail",
  ],
  [{ ...DASH, workingDirectory: "/data", openFiles: ["/run/lock"] }, "pid 7"],
  [{ ...PYTHON, command: "python3 worker", workingDirectory: "/data" }, "pid 7"],
  [{ ...PYTHON, command: "python3 link/worker", workingDirectory: "/data" }, "pid 7"],
  [{ ...PYTHON, command: "python3 worker", workingDirectory: "/opt/other" }, "fail"],
  [{ ...PYTHON, command: "python3 other worker", workingDirectory: "/data" }, "fail"],
  [{ ...PYTHON, command: "python3 worker", workingDirectory: "/app", inContainer: true }, "fail"],
  [{ ...PYTHON, arguments: ["worker: idle"] }, "pid 7"],
  [{ ...PYTHON, arguments: ["pool: workers"] }, "fail"],
  [{ ...PYTHON, arguments: ["/opt/worker/bin/python3", "-m", "other"] }, "fail"],
  [{ ...PYTHON, arguments: ["worker/bin/python3", "-m", "other"] }, "fail"],
  [{ ...PYTHON, arguments: ["pool: idle (/srv/worker/jobs)"] }, "fail"],
  [{ ...PYTHON, arguments: [`${WORKER} --idle`] }, "pass"],
  [{ ...PYTHON, arguments: ["python3 /opt/other/worker"] }, "fail"],
  [{ ...PYTHON, name: "worker", arguments: ["idle"] }, "pid 7"],
  [
    { executable: "/usr/bin/mawk", name: "worker", command: `awk -f ${WORKER}` },
    "pass",
  ],
  [{ executable: "/usr/bin/vim", name: "vim", command: `vim ${WORKER}` }, "fail"],
  [{ executable: "/lib/ld-linux-x86-64.so.2", command: `ld.so ${WORKER}` }, "pass"],
  [{ executable: "/memfd:x (deleted)", command: "worker" }, "pid 7"],
  [{ executable: "/opt/other/worker", name: "worker", command: "worker" }, "fail"],
  [{ name: "worker", command: "idle" }, "only root can read the executable of pid 7"],
];

Deno.test("a process that shows the program's name is absent only if it is another program", async () => {
  for (const [process, expected] of IDENTITIES) {
    const host = new FakeHost();
    for (const path of [WORKER, "/opt/other/worker", "/proc/7/root/app/worker"]) {
      host.files.set(path, "#!");
    }
    host.running.push(processEntry({ pid: 7, ...process }));
    const check = { path: WORKER, exact: true };
    assertEquals(await verdict(host, check), expected, JSON.stringify(process));
    const opposite = expected.replace(/^pass|^fail/, (word) => word === "pass" ? "fail" : "pass");
    assertEquals(await verdict(host, { ...check, absent: true }), opposite);
    // A doubt does not matter once the program is found.
    host.running.push(processEntry({ pid: 8, executable: WORKER, command: "worker" }));
    assertEquals(await verdict(host, check), "pass");
  }
});

Deno.test("an interpreter with the script's name in its title is never absence", async () => {
  const marks = [..."!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~«"];
  const titles = [
    ...marks.flatMap((mark) => [`pool${mark}worker.py`, `pool: worker.py${mark}1`]),
    "[worker] idle",
    "[worker@web-1:MainProcess]",
  ];
  for (const title of titles) {
    const host = new FakeHost();
    host.files.set(`${WORKER}.py`, "#!");
    host.running.push(processEntry({ pid: 7, ...PYTHON, arguments: [title] }));
    assertEquals(await verdict(host, { path: `${WORKER}.py`, exact: true }), "pid 7", title);
  }
});

const NODE = { executable: "/usr/bin/node", name: "node" };

/** A process, its directory, the wanted file in /opt/app, and what the check gives. */
const COMPLETIONS = [
  [{ ...NODE, command: "node server" }, "/opt/app", "server.js", "pass"],
  [{ ...NODE, command: "node -r x /opt/app/server" }, "/data", "server.js", "pass"],
  [{ ...NODE, command: "node server" }, "/opt/other", "server.js", "fail"],
  [{ ...NODE, command: "node server" }, "/data", "server.js", "pid 7"],
  [{ ...NODE, command: "node link/server" }, "/data", "server.js", "pid 7"],
  [{ ...NODE, command: "node both" }, "/opt/app", "both.js", "fail"],
  [{ ...PYTHON, command: "python3 -m job --fast" }, "/opt/app", "job.py", "pass"],
  [{ ...PYTHON, command: "python3 -um app.job" }, "/opt", "job.py", "pass"],
  [{ ...PYTHON, command: "python3 -m job" }, "/data", "job.py", "pid 7"],
  [{ ...PYTHON, command: "python3 -m pdb job" }, "/opt/app", "job.py", "fail"],
  [{ ...PYTHON, command: "python3 -c job" }, "/opt/app", "job.py", "fail"],
  [{ ...PYTHON, command: "python3 job" }, "/opt/app", "job.py", "fail"],
];

Deno.test("a script is found if its interpreter has added the extension", async () => {
  for (const [process, workingDirectory, name, expected] of COMPLETIONS) {
    const host = new FakeHost();
    const path = `/opt/app/${name}`;
    for (const file of [path, "/opt/other/server.js", "/opt/app/both"]) host.files.set(file, "");
    host.running.push(processEntry({ pid: 7, workingDirectory, ...process }));
    assertEquals(await verdict(host, { path, exact: true }), expected, process.command);
  }
});

const JAVA = { executable: "/usr/lib/jvm/bin/java", name: "java" };
const JAR = "/opt/app/shop.jar";

/** A process in /opt/app, the wanted file, and what the check gives. */
const ARGUMENTS = [
  [{ ...JAVA, command: `java @options -jar ${JAR}` }, JAR, "pass"],
  [{ ...JAVA, command: "java --enable-native-access all -jar shop.jar" }, JAR, "pid 7"],
  [{ ...JAVA, command: "java -cp lib.jar:shop.jar Main" }, JAR, "pid 7"],
  [{ ...JAVA, command: `java -javaagent:${JAR} -jar other.jar` }, JAR, "fail"],
  [{ ...JAVA, command: "java -Dhome=/opt/app Main" }, "/opt/app", "fail"],
  [{ executable: "/usr/bin/php8.2", command: `php -S :80 ${WORKER}` }, WORKER, "pid 7"],
  [{ executable: "/usr/bin/tclsh8.6", command: "tclsh -encoding utf-8 worker" }, WORKER, "pid 7"],
  [{ executable: "/usr/bin/bun", command: "bun -r job.py worker" }, WORKER, "pid 7"],
  [{ executable: "/usr/bin/node-22", command: "node-22 worker" }, WORKER, "pass"],
  [{ executable: "/usr/bin/node-exporter", command: "node-exporter worker" }, WORKER, "fail"],
  [{ ...PYTHON, arguments: ["gunicorn: native [shop]"] }, "/opt/app/native", "fail"],
  [{ ...PYTHON, command: "python3 -m http.job" }, "/opt/app/job.py", "fail"],
];

Deno.test("an interpreter's arguments leave a doubt only if it may run the wanted file", async () => {
  for (const [process, path, expected] of ARGUMENTS) {
    const host = new FakeHost();
    host.files.set(JAR, "PK").set(WORKER, "#!").set("/opt/app/job.py", "")
      .set("/opt/app/native", "\x7fELF").set("/opt/app", { kind: "directory" });
    host.running.push(processEntry({ pid: 7, workingDirectory: "/opt/app", ...process }));
    assertEquals(await verdict(host, { path, exact: true }), expected, JSON.stringify(process));
  }
});

Deno.test("a process that may run the script is an error", async () => {
  const host = new FakeHost();
  host.files.set(WORKER, "#!");
  host.running.push(processEntry({ pid: 7, ...NODE, command: `node --env-file .env ${WORKER}` }));
  const absent = { path: WORKER, absent: true };
  await assertRejects(() => probe(host, absent), HostError, "pid 7 may run");
  await assertRejects(() => probe(host, { path: WORKER }), HostError, "pid 7 may run");
  host.running[0] = processEntry({ pid: 7, ...PYTHON, arguments: ["worker: idle"] });
  await assertRejects(() => probe(host, absent), HostError, "pid 7");
});

Deno.test("a server beside gcheck's log is found", async () => {
  const host = new FakeHost();
  const log = { parentPid: 5, pipes: [undefined, "pipe:[1]"] };
  host.running.push(
    processEntry({ pid: 6, ...log, command: "gossipcheckd" }),
    processEntry({ pid: 7, ...log, command: "shop --serve" }),
    processEntry({ pid: 8, parentPid: 5, command: "logger", pipes: ["pipe:[1]"] }),
  );
  assertEquals(await verdict(host, { check: "--serve", absent: true }), "fail");
  assertEquals(await verdict(host, { check: "blog" }), "fail");
});

Deno.test("a script other than a shell's is taken for the file in its present directory", async () => {
  const host = new FakeHost();
  const other = "/opt/other/worker";
  for (const path of [WORKER, other]) host.files.set(path, "#!");
  const moved = { ...PYTHON, command: "python3 worker", workingDirectory: "/opt/other" };
  host.running.push(processEntry({ pid: 7, ...moved }), processEntry({ pid: 8, ...moved }));
  assertEquals(await verdict(host, { path: WORKER }), "fail");
  assertEquals(await probe(host, { path: other, check: "worker", count: 1 }), {
    status: "fail",
    reason: `2 processes have "${other}" in their executable's path and "worker" in their ` +
      "command line: pid 7, 8; expected 1",
  });
});

Deno.test("comm compares bytes, and marks a changed verdict as a correction", async () => {
  const host = new FakeHost();
  const start = "bestellungs-pr";
  const nameBytes = new TextEncoder().encode(`${start}ü`).subarray(0, 15);
  host.running.push(processEntry({ pid: 7, name: `${start}\uFFFD`, nameBytes }));
  assertEquals(await verdict(host, { comm: `${start}üfer` }), "pass");
  assertEquals(await verdict(host, { comm: `${start}жfer` }), "fail");
  host.running.push(processEntry({ pid: 8, name: start }));
  assertEquals(await verdict(host, { comm: `${start}жfer` }), "fail");
});

Deno.test("after a link has moved, the reason names the release that still runs", async () => {
  const path = "/srv/current/agent";
  const note = `pid 7 still runs /srv/1/agent, but ${path} now leads to /srv/2/agent`;
  for (
    const process of [
      { executable: "/srv/1/agent", command: path },
      { executable: "/srv/1/agent (deleted)", command: "agent" },
      { ...PYTHON, command: "python3 agent", workingDirectory: "/srv/1 (deleted)" },
    ]
  ) {
    const host = new FakeHost();
    host.links.set(path, "/srv/2/agent");
    host.running.push(processEntry({ pid: 7, ...process }));
    host.running.push(processEntry({ pid: 8, executable: "/opt/2/agent", command: "agent" }));
    assertEquals(await probe(host, { path, exact: true }), {
      status: "fail",
      reason: `no process has "${path}" as its executable's path; ${note}`,
    });
    assertEquals(await probe(host, { path, absent: true }), { status: "pass", reason: note });
  }
});

Deno.test("process_running warns if a title hides a process from comm", async () => {
  const host = new FakeHost();
  host.running.push(
    processEntry({ pid: 1, name: "gunicorn: maste", command: "gunicorn: master [shop]" }),
    processEntry({ pid: 2, name: "sidekiq 7.1.2 s", command: "sidekiq 7.1.2 shop" }),
    processEntry({ pid: 3, name: "ssh-agent", command: "ssh-agent" }),
  );
  const warning = (pid, title) =>
    `"comm" does not match pid ${pid}, whose name is the title "${title}"; use "check" instead`;
  for (
    const [fields, ...expected] of [
      [{ comm: "gunicorn", absent: true }, "pass", warning(1, "gunicorn: maste")],
      [{ comm: "sidekiq" }, "fail", warning(2, "sidekiq 7.1.2 s")],
      [{ comm: "sidekiq", check: "blog" }, "fail", undefined],
      [{ comm: "ssh", absent: true }, "pass", undefined],
      [{ comm: "gunicorn: master" }, "pass", undefined],
    ]
  ) {
    const { status, codes } = await probe(host, fields);
    assertEquals([status, codes?.[0].text], expected, JSON.stringify(fields));
  }
});
