/** Sources at a URL: archives of the real tools on a server on loopback, and two daemons. */
import { createHash } from "node:crypto";
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { withCluster } from "../../../support/cluster.ts";
import { type CommandLine, mustRun, runCommand } from "../../../support/process.ts";
import { commandOf } from "../../../support/programs.ts";

const MAKE_ARCHIVES = `
  mkdir -p www out tool-1/bin tool-1/lib && cd tool-1
  seq 100000 >lib/tool && chmod 755 lib/tool && ln -s ../lib/tool bin/tool && : >empty
  echo long >"é$(printf 'n%.0s' $(seq 150))"
  truncate -s 70000 lib/holes && seq 999 >>lib/holes && truncate -s 2M lib/holes
  cd .. && chmod -R go=rX tool-1
  tar -czf www/gnu.tar.gz ./tool-1 && tar --format=pax --sparse -cf www/pax.tar tool-1 && cp tool-1/lib/tool www/plain
  tar -cJf www/a.tar.xz tool-1 && tar --zstd -cf www/a.tar.zst tool-1 && xz <www/plain >www/tool.xz
  git init -q && git add tool-1 && git archive -o www/git.zip $(git write-tree)
`;

/** `XDG_CACHE_HOME` would also move the modules of Deno. */
const { denoDir } = JSON.parse(
  await mustRun({ program: Deno.execPath(), args: ["info", "--json"] }),
);
const wrapIn = (folder: string) => (line: CommandLine) => ({
  ...line,
  environment: {
    ...line.environment,
    XDG_CACHE_HOME: `${folder}/cache`,
    DENO_DIR: denoDir,
    no_proxy: "*",
  },
});

Deno.test("sources at a URL", (test) =>
  withCluster({ size: 2, flags: ["-insecure"], wrap: wrapIn }, async (cluster) => {
    const { directory, origin, names } = cluster;
    const sh = (script: string) => mustRun({ program: "sh", args: ["-ec", script], directory });
    await sh(MAKE_ARCHIVES);
    const gets: string[] = [];
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      ({ url }) => {
        const name = new URL(url).pathname.slice(1);
        gets.push(name);
        // As object stores do, if the file was uploaded so.
        const headers = name.endsWith(".gz") ? { "content-encoding": "gzip" } : undefined;
        return new Response(Deno.readFileSync(cluster.path(`www/${name}`)), { headers });
      },
    );
    const sourceOf = (name: string, extract?: string) => ({
      url: `http://ada:s3cret@127.0.0.1:${server.addr.port}/${name}?t0ken`,
      sha256: createHash("sha256").update(Deno.readFileSync(cluster.path(`www/${name}`))).digest(
        "hex",
      ),
      extract,
    });
    const keep = (name: string, source: object, type = "file_equals") => ({
      [name]: {
        type,
        path: cluster.path(`out/${name}-{{node.name}}`),
        source,
        repair: true,
        ...type === "file_equals" && { mode: "0755" },
      },
    });
    const file = cluster.writeChecks("role.json", {
      ...keep("program", sourceOf("gnu.tar.gz", "*/bin/tool")),
      ...keep("empty", sourceOf("gnu.tar.gz", "*/empty")),
      ...keep("plain", sourceOf("plain")),
      ...keep("gnu", sourceOf("gnu.tar.gz", "*"), "directory_equals"),
      ...keep("pax", sourceOf("pax.tar"), "directory_equals"),
      ...keep("zip", sourceOf("git.zip", "tool-*"), "directory_equals"),
    });
    const fleet = cluster.path("fleet.yaml");
    Deno.writeTextFileSync(fleet, "schedules: { tools: { file: role.json, every: 1h } }");
    const statuses = async () => {
      const { report, stderr } = await cluster.check(file);
      assertEquals(stderr, "");
      return [...new Set(report.nodes.flatMap(({ results }) => results!.map((r) => r.status)))];
    };

    await test.step("validate and convert download nothing", async () => {
      for (const args of [["validate", file], ["validate", fleet], ["convert", "-file", file]]) {
        const { code, stderr } = await runCommand(wrapIn(directory)(commandOf("gcheck", args)));
        assertEquals([code, stderr], [0, ""]);
      }
      assertEquals(gets, []);
    });

    await test.step("a wrong checksum changes nothing, and is not kept", async () => {
      const source = { ...sourceOf("plain"), sha256: "0".repeat(64) };
      const wrong = cluster.writeChecks("wrong.json", keep("plain", source));
      const { code, stderr } = await origin.gcheck(["check", wrong]);
      assertMatch(
        stderr,
        /check "plain": cannot download \S+: its sha256 is \w{64}; expected 0{64}/,
      );
      assertNotMatch(stderr, /s3cret|t0ken/);
      assertEquals([code, await sh("find out cache -type f")], [2, ""]);
      gets.length = 0;
    });

    await test.step("each file is downloaded once for all checks, members and runs", async () => {
      assertEquals(await statuses(), ["repaired"]);
      assertEquals(await statuses(), ["pass"]);
      assertEquals(gets, ["gnu.tar.gz", "plain", "pax.tar", "git.zip"]);
      const list = "find . -printf '%p %y %m %l\\n' | sort";
      for (const name of names) {
        await sh(`cmp www/plain out/program-${name}; cmp www/plain out/plain-${name}
          cmp /dev/null out/empty-${name}`);
        for (const folder of [`gnu-${name}`, `pax-${name}/tool-1`, `zip-${name}`]) {
          await sh(`diff -r tool-1 out/${folder}`);
          assertEquals(await sh(`cd out/${folder}; ${list}`), await sh(`cd tool-1; ${list}`));
        }
      }
    });

    await test.step("xz and zstd are unpacked", async () => {
      const packed = cluster.writeChecks("packed.json", {
        ...keep("xz", sourceOf("a.tar.xz", "*/bin/tool")),
        ...keep("zst", sourceOf("a.tar.zst", "*/bin/tool")),
        ...keep("one", sourceOf("tool.xz", "tool")),
      });
      assertEquals((await origin.gcheck(["check", packed])).code, 0);
      await sh(`for each in xz zst one; do cmp www/plain out/$each-${names[0]}; done`);
    });

    await test.step("a server's own certificate is trusted, but gets no secret", async () => {
      await sh(`mkdir certs; for name in own other; do
        openssl req -x509 -newkey rsa:2048 -nodes -keyout $name.key -out $name.pem \\
          -subj /CN=localhost -addext subjectAltName=DNS:localhost 2>/dev/null; done
        cp own.pem certs; openssl rehash certs`);
      const [cert, key] = ["pem", "key"].map((end) =>
        Deno.readTextFileSync(cluster.path(`own.${end}`))
      );
      await using secure = Deno.serve(
        { hostname: "127.0.0.1", port: 0, cert, key, onListen() {} },
        () => new Response(Deno.readFileSync(cluster.path("www/plain"))),
      );
      const download = async (name: string, environment: object, headers?: object) => {
        const url = `https://localhost:${secure.addr.port}/${name}`;
        const source = { url, sha256: sourceOf("plain").sha256, headers };
        const role = cluster.writeChecks("tls.json", {
          tool: { type: "file_equals", path: cluster.path("www/plain"), source },
        });
        const line = wrapIn(directory)(commandOf("gcheck", ["local-check", role]));
        return await runCommand({ ...line, environment: { ...line.environment, ...environment } });
      };
      const own = { SSL_CERT_FILE: cluster.path("own.pem") };
      assertEquals((await download("a", own)).code, 0);
      assertEquals((await download("b", { SSL_CERT_DIR: cluster.path("certs") })).code, 0);
      assertEquals((await download("c", { SSL_CERT_FILE: cluster.path("other.pem") })).code, 2);
      assertMatch((await download("d", own, { Authorization: "t" })).stderr, /cannot send a pass/);
    });

    await test.step("a new version with the checksum of the old one is refused", async () => {
      const source = { ...sourceOf("pax.tar"), sha256: sourceOf("plain").sha256 };
      const stale = cluster.writeChecks("stale.json", keep("plain", source));
      assertMatch((await origin.gcheck(["check", stale])).stderr, /its sha256 is/);
    });

    await test.step("a damaged copy is downloaded again, and an unused one is evicted", async () => {
      await sh(`cd cache/gossipcheck/downloads; echo other >${sourceOf("plain").sha256}
        touch -d '91 days ago' unused; touch -d '2 days ago' left.partial recent`);
      gets.length = 0;
      assertEquals([await statuses(), gets], [["pass"], ["plain"]]);
      assertEquals(await sh("ls cache/gossipcheck/downloads | grep -v '^.\\{64\\}'"), "recent\n");
    });

    await test.step("a schedule needs no server, and holds no URL", async () => {
      await server.shutdown();
      const { code, stderr } = await origin.gcheck(["apply", fleet]);
      assertEquals(code, 0, stderr);
      const { stdout } = await origin.gcheck(["schedule", "show", "tools", "-output=json"]);
      assertMatch(stdout, /"program"/);
      assertNotMatch(stdout, /s3cret|t0ken/);
    });
  }));
