/** `-server ssh://` with a real sshd on loopback. tests/distributions/quick_start_full_test.ts has a real sudo. */
import { connect, createServer } from "node:net";
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { freePort } from "../../support/free_port.ts";
import { eventually, isRunning, mustRun, runCommand, TestProcess } from "../../support/process.ts";
import { SignedCluster } from "../../support/signed_cluster.ts";
import { missingForSshd, SshServer } from "../../support/ssh_server.ts";
import { CONTROL_C, TerminalSession } from "../../support/terminal.ts";

const missing = missingForSshd();

Deno.test(`gcheck reaches a cluster by SSH${missing ? ` (needs ${missing})` : ""}`, {
  ignore: missing !== undefined,
}, async (test) => {
  await using cluster = new SignedCluster();
  await using ssh = await SshServer.start(cluster.directory);
  const page = `-http=127.0.0.1:${freePort()}`;
  const flags = [...cluster.keyed, `-trusted-keys=${cluster.path("id.pub")}`, page];
  const node = await cluster.add("web-1", { flags: [...flags, "-http-url=https://proxy.test/a/"] });
  const daemon = node.clientAddress;
  ssh.addHost("web-1", {
    daemon,
    gcheck: `echo Welcome; printf '\\377 no line break'; env >${
      cluster.path("env")
    }; exec $REAL "$@"`,
    options: ["ForwardAgent yes", "RequestTTY force", "RemoteCommand false"],
  });
  const [SERVER, SIGN] = ["-server=ssh://web-1", `-sign=${cluster.path("id")}`];
  const assertEnds = async (args, status, text, { input, ...variables } = {}) => {
    const { code, stdout, stderr } = await runCommand(ssh.gcheck(args, variables), { input });
    assertStringIncludes(stdout + stderr, text);
    assertEquals(code, status, stderr);
    if (status > 1) assertMatch(stderr, /^gcheck: .*\n$/);
  };
  const assertNoSshLeft = () =>
    eventually(() => assertEquals(ssh.listClients().filter(isRunning), []));

  await test.step("a signed command runs in spite of a greeting, and the agent stays here", async () => {
    const socket = cluster.path("agent");
    await using agent = new TestProcess({ program: "ssh-agent", args: ["-D", "-a", socket] });
    await agent.stdout.wait(() => true, { what: "the agent" });
    const environment = { SSH_AUTH_SOCK: socket, GOSSIPCHECK_SERVER: "ssh://web-1" };
    await mustRun({ program: "ssh-add", args: [cluster.path("id")], environment });
    await assertEnds([`${SIGN}.pub`, "run", "echo $((6 * 7))"], 0, "42", environment);
    assertEquals(Deno.readTextFileSync(cluster.path("env")).match(/SSH_AUTH_SOCK|SSH_TTY/), null);
    assertEquals(ssh.listClients().length, 1);
    await assertNoSshLeft();
  });

  await test.step("a secret and a large file travel", async () => {
    await assertEnds([SERVER, SIGN, "secret", "set", "db", "-nodes=web-1"], 0, "db", {
      input: "hunter2",
    });
    const bytes = new Uint8Array(5_000_000);
    for (let at = 0; at < bytes.length; at += 50_000) {
      crypto.getRandomValues(bytes.subarray(at, at + 50_000));
    }
    Deno.writeFileSync(cluster.path("large"), bytes);
    await assertEnds(
      [SERVER, SIGN, "copy", cluster.path("large"), cluster.path("copy")],
      0,
      "PASS",
    );
    await mustRun({ program: "cmp", args: [cluster.path("large"), cluster.path("copy")] });
  });

  await test.step("a named cluster fails over, and its token limits the login", async () => {
    const out = `-out=${cluster.path("view.token")}`;
    await assertEnds([SERVER, SIGN, "token", "create", "eye", "-role=view", out], 0, "created");
    ssh.write(
      "gossipcheck/clusters/prod.yaml",
      `server: ["ssh://web-1:${freePort()}", "ssh://root@web-1"]\ntoken-file: ../../view.token\n`,
    );
    const variables = { XDG_CONFIG_HOME: cluster.directory };
    await assertEnds(["-cluster=prod", "token", "list"], 4, '"eye" has the role view', variables);
  });

  await test.step("a deploy survives the loss of its connection", async () => {
    const path = cluster.path("hello");
    const role = cluster.writeChecks("role.json", {
      hello: { type: "file_equals", path, content: "hello\n", mode: "0644", repair: true },
    });
    const args = [SERVER, SIGN, "deploy", role, "-nodes=web-1", "-yes", "-stage-delay=3s"];
    await using deploy = new TestProcess(ssh.gcheck(args));
    await eventually(() =>
      assertMatch([...deploy.stdout.all, ...deploy.stderr.all].join(), /watching/)
    );
    const before = ssh.listClients();
    Deno.kill(before.at(-1), "SIGKILL");
    assertEquals((await deploy.status).code, 0, deploy.stderr.all.join("\n"));
    assertEquals(ssh.listClients().length, before.length + 1);
    assertEquals(Deno.readTextFileSync(path), "hello\n");
  });

  await test.step("a batch is followed again after a lost connection and a failed login", async () => {
    const [runs, gate, down] = ["runs", "gate", "port"].map((name) => cluster.path(name));
    ssh.write("port", "");
    ssh.addHost("flaky", { daemon, options: [`Include ${down}`] });
    const script = `echo ran >>${runs}; until [ -e ${gate} ]; do sleep 0.1; done; echo $((6 * 7))`;
    await using run = new TestProcess(ssh.gcheck(["-server=ssh://flaky", SIGN, "run", script]));
    await eventually(() => Deno.statSync(runs));
    const before = ssh.listClients();
    ssh.write("port", `Port ${freePort()}\n`);
    Deno.kill(before.at(-1), "SIGKILL");
    await eventually(() => assert(ssh.listClients().length > before.length + 1));
    ssh.write("port", "");
    ssh.write("gate", "");
    assertEquals((await run.status).code, 0, run.stderr.all.join("\n"));
    await eventually(() => assertMatch(run.stdout.all.join("\n"), /\b42\b/));
    assertEquals(Deno.readTextFileSync(runs), "ran\n");
  });

  await test.step("an upload goes on after a lost connection", async () => {
    const [source, copy, cut] = ["upload", "uploaded", "was-cut"].map((name) => cluster.path(name));
    await mustRun({ program: "sh", args: ["-c", `head -c 8000000 /dev/urandom >${source}`] });
    const pass = "dd bs=64K count=60 2>/dev/null";
    ssh.addHost("cut", {
      daemon,
      gcheck: `[ "$1" = __ssh-relay ] && mkdir ${cut} 2>/dev/null || exec $REAL "$@"
        ${pass} | $REAL "$@"`,
    });
    const logins = ssh.listClients().length;
    await assertEnds(["-server=ssh://cut", SIGN, "copy", source, copy], 0, "PASS");
    await mustRun({ program: "cmp", args: [source, copy] });
    assertEquals(ssh.listClients().length, logins + 2);
  });

  await test.step("ui forwards the web UI until Control-C, also after a lost connection", async () => {
    await using ui = new TerminalSession(ssh.gcheck([SERVER, "ui"]), { columns: 200 });
    await ui.waitFor(/Control-C/);
    const [, url, code] = /(http:\/\/127\.0\.0\.1:\d+\/)#login=(\S+)/.exec(ui.screen);
    const curl = (path, ...flags) => {
      const jar = cluster.path("cookies");
      return mustRun({
        program: "curl",
        args: ["-fsS", "-b", jar, "-c", jar, ...flags, url + path],
      });
    };
    await curl("api/v1/session", "--json", JSON.stringify({ code }));
    Deno.kill(ssh.listClients().at(-1), "SIGKILL");
    assertStringIncludes(await eventually(() => curl("api/v1/members")), "web-1");
    await ui.type(CONTROL_C);
    assertEquals((await ui.ended()).code, 0);
    await assertNoSshLeft();
  });

  await test.step("a question of ssh reaches the terminal", async () => {
    ssh.addHost("new", { daemon, options: [`UserKnownHostsFile ${cluster.path("learned")}`] });
    await using session = new TerminalSession(ssh.gcheck(["-server=ssh://new", "list-members"]));
    await session.waitFor(/continue connecting/);
    await session.type("yes\n");
    assertMatch((await session.ended()).screen, /1 alive/);
  });

  await test.step("gcheck uses the user's master connection, but keeps its own apart", async () => {
    const socket = cluster.path("master");
    const options = ["ControlMaster auto", `ControlPath ${socket}`];
    const own = (...args) => runCommand({ program: cluster.path("laptop/ssh"), args });
    const stop = async (path) => (await own("-S", path, "-O", "exit", "shared")).code === 0;
    const stopBoth = async () => [await stop(socket), await stop(`${socket}.gcheck`)];
    ssh.addHost("shared", { daemon, options: [...options, "ControlPersist 60"] });
    ssh.addHost("brief", { daemon, options });
    await using ui = new TestProcess(ssh.gcheck(["-server=ssh://brief", "ui"]));
    await ui.stdout.wait(() => true, { what: "the link" });
    assertEquals(await stopBoth(), [false, false]);
    await assertEnds(["-server=ssh://shared", "list-members"], 0, "1 alive");
    assertEquals(await stopBoth(), [false, true]);
    await own("shared", "true");
    await assertEnds(["-server=ssh://shared", "list-members"], 0, "1 alive");
    assertEquals(await stopBoth(), [true, false]);
  });

  await test.step("a terminal shares a login, until it is old or silent, or something forbids it", async () => {
    const [port, links] = [freePort(), []];
    const proxy = createServer((near) => {
      const far = connect(ssh.port, "127.0.0.1");
      links.push([near, far].map((end) => end.on("error", () => {})));
      near.pipe(far).pipe(near);
    }).listen(port, "127.0.0.1");
    const close = () => [proxy.close(), links.flat().forEach((end) => end.destroy())];
    using _ = { [Symbol.dispose]: close };
    // A public key of the type sk-ssh-ed25519.
    const fields = ["sk-ssh-ed25519@openssh.com", "k".repeat(32), "ssh:"];
    const blob = btoa(fields.map((it) => `\0\0\0${String.fromCharCode(it.length)}${it}`).join(""));
    ssh.write("token.pub", `${fields[0]} ${blob}\n`);
    ssh.write(
      ".ssh/config",
      "Host no\nControlMaster no\nHost none\nControlPath none\n" +
        "Match final originalhost late\nControlMaster no\n",
    );
    for (const name of ["plain", "twin", "no", "none", "late", "token"]) {
      const keys = name === "token" ? [`IdentityFile ${cluster.path("token.pub")}`] : [];
      ssh.addHost(name, { daemon, options: [`Port ${port}`, ...keys] });
    }
    const countLogins = async (host, variables = {}) => {
      const before = links.length;
      const line = ssh.gcheck([`-server=ssh://${host}`, "list-members"], {
        ...ssh.sharing,
        ...variables,
      });
      await using session = new TerminalSession(line);
      const { screen } = await session.ended();
      assertMatch(screen, /1 alive/);
      assert(!screen.includes("ssh"), screen);
      return links.length - before;
    };
    await assertEnds(["-server=ssh://plain", "list-members"], 0, "1 alive", ssh.sharing);
    await countLogins("plain", { CI: "true" });
    for (const host of ["no", "none", "late", "token"]) await countLogins(host);
    assertEquals(ssh.listMasters(), []);
    assertEquals([await countLogins("plain"), await countLogins("plain")], [1, 0]);
    // `Deno.utime` opens the file, which a socket does not allow.
    await mustRun({ program: "touch", args: ["-d", "601 seconds ago", ssh.listMasters()[0]] });
    assertEquals(await countLogins("plain"), 1);
    for (const end of links.at(-1)) end.unpipe();
    assertEquals([await countLogins("plain"), await countLogins("plain")], [1, 0]);
    assertEquals([await countLogins("twin"), ssh.listMasters().length], [1, 2]);
    await ssh.endMasters();
  });

  await test.step("-sign asks the agent that has the key, and one that locks interrupts a deploy", async () => {
    const [vault, desktop] = ["vault.sock", "desktop.sock"].map((name) => cluster.path(name));
    const start = (socket) => new TestProcess({ program: "ssh-agent", args: ["-D", "-a", socket] });
    await using _vault = start(vault);
    await using _desktop = start(desktop);
    const add = (SSH_AUTH_SOCK, word) =>
      eventually(() =>
        mustRun({ program: "ssh-add", args: [word], environment: { SSH_AUTH_SOCK } })
      );
    ssh.addHost("vault", { daemon, options: [`IdentityAgent ${vault}`] });
    const flags = ["-server=ssh://vault", `${SIGN}.pub`];
    for (const [full, empty] of [[desktop, vault], [vault, desktop]]) {
      await Promise.all([add(full, cluster.path("id")), add(empty, "-D")]);
      await assertEnds([...flags, "run", "true"], 0, "PASS", { SSH_AUTH_SOCK: desktop });
    }
    const path = cluster.path("locked");
    const role = cluster.writeChecks("locked.json", {
      locked: { type: "file_equals", path, content: "new\n", mode: "0644", repair: true },
    });
    const args = [...flags, "deploy", role, "-nodes=web-1", "-yes", "-stage-delay=3s"];
    await using deploy = new TestProcess(ssh.gcheck(args, { SSH_AUTH_SOCK: "" }));
    await eventually(() => Deno.statSync(path));
    await add(vault, "-D");
    assertEquals((await deploy.status).code, 130);
    await eventually(() =>
      assertMatch(
        deploy.stderr.all.join("\n"),
        /unlock the agent\n.*repeat the command to continue/,
      )
    );
  });

  await test.step("ui ends at a refused login", async () => {
    ssh.write("ui_user", "");
    ssh.addHost("revoked", { daemon, options: [`Include ${cluster.path("ui_user")}`] });
    await using ui = new TestProcess(ssh.gcheck(["-server=ssh://revoked", "ui"]));
    const link = await ui.stdout.wait(() => true, { what: "the link" });
    ssh.write("ui_user", "User no-such-user\n");
    const before = ssh.listClients();
    Deno.kill(before.at(-1), "SIGKILL");
    await eventually(async () => {
      await runCommand({ program: "curl", args: ["-s", link] });
      assertMatch(ui.stderr.all.join(), /Permission denied/);
    });
    assertEquals([(await ui.status).code, ssh.listClients().length], [4, before.length + 1]);
  });

  await test.step("the options of a background tunnel neither break a login nor leave ssh behind", async () => {
    const options = ["ForkAfterAuthentication yes", "SessionType none", "StdinNull yes"];
    ssh.addHost("tunnel", { daemon, options });
    await assertEnds(["-server=ssh://tunnel", "list-members"], 0, "1 alive");
    await assertNoSshLeft();
  });

  await test.step("a killed gcheck leaves no ssh and no proxy, even during the login", async () => {
    const file = cluster.path("proxy.pid");
    ssh.addHost("hangs", { options: [`ProxyCommand sh -c 'echo $$ >${file}; exec sleep 600'`] });
    await using gcheck = new TestProcess(ssh.gcheck(["-server=ssh://hangs", "status"]));
    const proxy = await eventually(() => Number(/\d+/.exec(Deno.readTextFileSync(file))[0]));
    await gcheck.stop("SIGKILL");
    await assertNoSshLeft();
    await eventually(() => assert(!isRunning(proxy)));
    await assertEnds(["-server=ssh://hangs", "-timeout=300ms", "status"], 4, "has not logged in");
  });

  await test.step("each failure gets one line", async () => {
    ssh.write("stranger", `* ${Deno.readTextFileSync(cluster.path("id.pub"))}`);
    ssh.write("guarded/sudo", "#!/bin/sh\necho 'sudo: a password is required' >&2; exit 1\n");
    const strict = [`UserKnownHostsFile ${cluster.path("stranger")}`, "StrictHostKeyChecking yes"];
    const old = '[ "$1" = version ] || exit 2; echo gcheck 0.11.0';
    for (
      const [name, host, text] of [
        ["refusing", { options: ["User no-such-user"] }, "Permission denied"],
        ["changed", { options: strict }, "Host key verification failed"],
        ["down", { options: [`Port ${freePort()}`] }, "Connection refused"],
        ["guarded", { gcheck: "exit 77" }, "does not run gcheck without a password"],
        ["bare", { gcheck: false }, "bare has no gcheck"],
        ["old", { gcheck: old }, "old has gcheck 0.11.0, and ssh:// needs "],
        ["idle", { daemon: `127.0.0.1:${freePort()}` }, "on idle, no gossipcheckd answers"],
      ]
    ) {
      ssh.addHost(name, host);
      await assertEnds([`-server=ssh://${name}`, "status"], 4, text);
    }
    await assertEnds([SERVER, "status"], 4, "there is no ssh", { PATH: cluster.path("nowhere") });
    await assertEnds([SERVER, "join-token"], 2, "ssh web-1 sudo gcheck join-token");
  });

  await test.step("connect saves the cluster, the key and the list, for all later commands", async () => {
    await cluster.add("web-2", { flags: flags.slice(0, -1) });
    ssh.addHost("web-2", { daemon });
    const read = (name) => Deno.readTextFileSync(cluster.path(name));
    const laptopOf = (name, key) => {
      ssh.write(`${name}/.ssh/a.pub`, "ssh-rsa AAAA\n");
      for (const end of ["", ".pub"]) ssh.write(`${name}/.ssh/key${end}`, read(key + end));
      const DENO_DIR = Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`;
      return { HOME: cluster.path(name), XDG_CONFIG_HOME: "", DENO_DIR };
    };
    const [ada, bob] = [laptopOf("ada", "id"), laptopOf("bob", "host")];
    const connect = ["connect", "prod", SERVER, `-trusted-keys=${cluster.path("team/operators")}`];
    await assertEnds(["connect", "prod"], 2, "does not exist: give -server", ada);
    await assertEnds(connect, 2, "only if the members trust your key alone", bob);
    await assertEnds(connect, 0, "ssh://web-1, ssh://web-2; signs with", ada);
    await assertEnds(["run", "true"], 0, "signed by operator", ada);
    await assertEnds(connect, 2, "add your public key", bob);
    ssh.write("team/operators", read("team/operators") + read("host.pub"));
    await assertEnds(connect, 0, "will be refused by web-1, web-2", bob);
    await assertEnds(["connect", "prod", "-server=ssh://web-2"], 2, "give -force", ada);
    await assertEnds(["connect", "prod"], 0, "now uses the cluster prod", ada);
  });
});
