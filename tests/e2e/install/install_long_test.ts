/** `scripts/install.sh` against a local HTTP server, in folders of its own. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import {
  type Files,
  inWorld,
  NAMES,
  pathWith,
  release,
  SCRIPT,
  TARGET,
} from "../../support/hosts/installer.ts";
import { runCommand } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";

const ignore = Deno.build.os !== "linux";

const INSTALLED = ["gcheck", "gossipcheck", "gossipcheckd"];

Deno.test(
  { name: "installs both programs, executable, and nothing else", ignore },
  () =>
    inWorld(release("1"), async (world) => {
      const { code, output } = await world.install();
      assertEquals(code, 0, output);
      assertStringIncludes(output, "is not on PATH");
      assertEquals(Object.keys(world.installed()).sort(), INSTALLED);
      for (const name of NAMES) {
        const run = await new Deno.Command(join(world.installDirectory, name)).output();
        assertEquals(new TextDecoder().decode(run.stdout), `${name} 1\n`);
      }
    }),
);

Deno.test(
  { name: "puts them into ~/.local/bin for who is not root", ignore },
  () =>
    inWorld(release("1"), async (world) => {
      const path = await pathWith(world.directory, { id: "echo 1000" });
      const local = join(world.directory, ".local", "bin");
      const { code, output } = await world.install({
        GOSSIPCHECK_INSTALL_DIR: "",
        PATH: `${path}:/usr/bin:/bin:${local}`,
      });
      assertEquals(code, 0, output);
      assertEquals([...Deno.readDirSync(local)].map((e) => e.name).sort(), INSTALLED);
      assertEquals(output.includes("PATH"), false, output);
    }),
);

Deno.test({ name: "downloads the executable for the processor of a Mac", ignore }, async () => {
  for (
    const [machine, triple] of [
      ["arm64", "aarch64-apple-darwin"],
      ["x86_64", "x86_64-apple-darwin"],
    ]
  ) {
    const rename = (text) => text.replace(TARGET, triple);
    const files = new Map([...release("1")].map((entry) => entry.map(rename)));
    await inWorld(files, async (world) => {
      const uname = `case $1 in -s) echo Darwin;; *) echo ${machine};; esac`;
      const PATH = `${await pathWith(world.directory, { uname })}:/usr/bin:/bin`;
      const { code, output } = await world.install({ PATH });
      assertEquals(code, 0, output);
      assertStringIncludes(output, "gcheck; the daemon runs only on Linux");
    });
  }
});

Deno.test({ name: "replaces an older version, also one that is running", ignore }, async () => {
  const files = release("1");
  await inWorld(files, async (world) => {
    assertEquals((await world.install()).code, 0);
    // A running executable cannot be written to (ETXTBSY), only replaced.
    await Deno.copyFile("/bin/sleep", join(world.installDirectory, "gossipcheckd"));
    const running = new Deno.Command(join(world.installDirectory, "gossipcheckd"), {
      args: ["60"],
    }).spawn();
    try {
      for (const [path, content] of release("2")) files.set(path, content);
      const { code, output } = await world.install();
      assertEquals(code, 0, output);
    } finally {
      running.kill("SIGKILL");
      await running.status;
    }
    for (const name of NAMES) {
      const run = await new Deno.Command(join(world.installDirectory, name)).output();
      assertEquals(new TextDecoder().decode(run.stdout), `${name} 2\n`);
    }
    assertEquals(Object.keys(world.installed()).sort(), INSTALLED);
  });
});

interface Refusal {
  readonly name: string;
  /** What is changed about a good release. */
  readonly spoil?: (files: Files) => void;
  readonly programs?: Record<string, string>;
  readonly environment?: Record<string, string>;
  readonly says: string;
}

const REFUSALS: readonly Refusal[] = [
  {
    name: "a changed executable",
    spoil: (files) => files.set(`/gossipcheck-${TARGET}`, "something else"),
    says: `gossipcheck-${TARGET}: its SHA-256 is`,
  },
  {
    name: "an executable cut short",
    spoil: (files) => files.set(`/gossipcheck-${TARGET}`, "#!/bin/sh\n"),
    says: `gossipcheck-${TARGET}: its SHA-256 is`,
  },
  {
    name: "a missing executable",
    spoil: (files) => files.delete(`/gossipcheck-${TARGET}`),
    says: "cannot download http://127.0.0.1",
  },
  {
    name: "missing checksums",
    spoil: (files) => files.delete("/SHA256SUMS"),
    says: "/SHA256SUMS",
  },
  {
    name: "checksums that leave one out",
    spoil: (files) => files.set("/SHA256SUMS", `${"0".repeat(64)}  other\n`),
    says: `SHA256SUMS does not list gossipcheck-${TARGET}:`,
  },
  {
    name: "a system without executables",
    programs: { uname: "case $1 in -s) echo FreeBSD;; *) echo x86_64;; esac" },
    says: "FreeBSD is not supported",
  },
  {
    name: "a processor without executables",
    programs: { uname: "case $1 in -s) echo Linux;; *) echo riscv64;; esac" },
    says: "the processor riscv64 is not supported",
  },
  {
    name: "no base URL",
    environment: { GOSSIPCHECK_BASE_URL: "" },
    says: "GOSSIPCHECK_BASE_URL is not set",
  },
  {
    name: "a web server and a git URL",
    environment: { GOSSIPCHECK_GIT_URL: "/nonexistent" },
    says: "both GOSSIPCHECK_BASE_URL and GOSSIPCHECK_GIT_URL are set",
  },
  {
    name: "own checksums that do not list it",
    environment: { GOSSIPCHECK_SUMS: "/dev/null" },
    says: `SHA256SUMS does not list gossipcheck-${TARGET}:`,
  },
  {
    name: "a server that is not there",
    environment: { GOSSIPCHECK_BASE_URL: "http://127.0.0.1:1" },
    says: "cannot download http://127.0.0.1:1/",
  },
];

for (const refusal of REFUSALS) {
  Deno.test({ name: `leaves the older version alone: ${refusal.name}`, ignore }, async () => {
    const files = release("1");
    await inWorld(files, async (world) => {
      assertEquals((await world.install()).code, 0);
      const before = world.installed();
      for (const [path, content] of release("2")) files.set(path, content);
      refusal.spoil?.(files);
      const fake = await pathWith(world.directory, refusal.programs ?? {});
      const { code, output } = await world.install({
        PATH: `${fake}:/usr/bin:/bin`,
        ...refusal.environment,
      });
      assertEquals(code, 1, output);
      assertStringIncludes(output, refusal.says);
      assertEquals(world.installed(), before);
    });
  });
}

/** Executables that cannot be started, with the reason that the installer gives. */
const BROKEN: readonly {
  readonly name: string;
  readonly body: string;
  readonly says: string;
  /** A command of the shell that starts the installer. */
  readonly limit?: string;
}[] = [
  {
    name: "a glibc that is too old",
    body: "#!/bin/sh\ncat >&2 <<'E'\ngcheck: /lib/libm.so.6: version `GLIBC_2.9' not found\n" +
      "gcheck: /lib/libc.so.6: version `GLIBC_2.99' not found (required by gcheck)\nE\nexit 1\n",
    says: "cannot be started: it needs glibc 2.99, this system has glibc 2.",
  },
  {
    name: "musl with gcompat",
    body:
      "#!/bin/sh\necho 'Error relocating /x/gcheck: __res_init: symbol not found' >&2\nexit 127\n",
    says: "cannot be started: it needs glibc; this system has musl, and gcompat is not enough",
  },
  {
    name: "a library that is missing",
    body: "#!/bin/sh\necho 'error while loading shared libraries: libgcc_s.so.1' >&2\nexit 127\n",
    says:
      "cannot be started: exit status 127 (error while loading shared libraries: libgcc_s.so.1)",
  },
  {
    name: "a file for another processor",
    body: "\x7fELF\x02\x01\x01 and 18 bytes",
    says: `cannot be started: it is no program for ${TARGET}`,
  },
  {
    name: "an instruction that the processor lacks",
    body: "#!/bin/sh\nkill -ILL $$\n",
    says: "cannot be started: this processor lacks an instruction that it needs (SIGILL)",
  },
  {
    name: "a limit of the address space",
    body: "#!/bin/sh\nkill -TRAP $$\n",
    limit: "ulimit -v 1000000; ",
    says:
      "cannot be started: the address space is limited to 1000000 KiB (ulimit -v): run it without",
  },
  {
    name: "another program",
    body: "#!/bin/sh\necho something 2\n",
    says: 'cannot be started: it printed "something 2", expected "',
  },
  {
    name: "one of the two programs alone",
    body: "#!/bin/sh\necho gossipcheckd 2\n",
    says: 'gcheck cannot be started: it printed "gossipcheckd 2", expected "gcheck"',
  },
];

for (const broken of BROKEN) {
  Deno.test({ name: `starts the new file first: ${broken.name}`, ignore }, async () => {
    const files = release("1");
    await inWorld(files, async (world) => {
      assertEquals((await world.install()).code, 0);
      const before = world.installed();
      for (const [path, content] of release("2", broken.body)) files.set(path, content);
      const wrapper = broken.limit && ["-c", `${broken.limit} exec /bin/sh "$0"`];
      const { code, output } = await world.install({}, wrapper || []);
      assertMatch(output, /^install\.sh: (gossipcheckd?|gcheck) /);
      assertStringIncludes(output, broken.says);
      assertMatch(output, /: nothing was installed\n$/);
      assertEquals([code, output.split("\n").length], [1, 2], output);
      assertEquals(world.installed(), before);
    });
  });
}

const noMounts = ignore ||
  !new Deno.Command("unshare", { args: ["--mount", "true"] }).outputSync().success;

Deno.test(
  {
    name: "says that the directory is mounted noexec, and keeps the older version",
    ignore: noMounts,
  },
  () =>
    inWorld(release("2"), async (world) => {
      const fake = await pathWith(world.directory, {
        // The whole script runs in a mount namespace of its own.
        "in-noexec": `exec unshare --mount sh -c '
          mkdir -p "$GOSSIPCHECK_INSTALL_DIR"
          mount -t tmpfs -o noexec none "$GOSSIPCHECK_INSTALL_DIR"
          cd "$GOSSIPCHECK_INSTALL_DIR"; echo old > gcheck; echo old > gossipcheckd
          sh "$1"; echo "status $?"; ls -A; cat gcheck gossipcheckd' sh "$@"`,
      });
      const { output } = await world.install({}, [join(fake, "in-noexec")]);
      assertStringIncludes(output, "it is mounted with the option noexec");
      assertStringIncludes(output, "set GOSSIPCHECK_INSTALL_DIR to another directory");
      assertStringIncludes(output, "status 1\ngcheck\ngossipcheckd\nold\nold\n");
    }),
);

Deno.test(
  { name: "takes back what it has replaced if a later one cannot be placed", ignore },
  async () => {
    const files = release("1");
    await inWorld(files, async (world) => {
      assertEquals((await world.install()).code, 0);
      const before = world.installed();
      for (const [path, content] of release("2")) files.set(path, content);
      const fake = await pathWith(world.directory, {
        mv: 'for last; do :; done; case $last in */gcheck) exit 1;; esac; exec /bin/mv "$@"',
      });
      const { code, output } = await world.install({ PATH: `${fake}:/usr/bin:/bin` });
      assertEquals(code, 1, output);
      assertStringIncludes(output, "nothing was installed");
      assertEquals(world.installed(), before);
    });
  },
);

/** A PATH of only these programs, as links to the real ones. */
async function onlyPrograms(directory: string, names: readonly string[]): Promise<string> {
  const folder = join(directory, "only");
  await Deno.mkdir(folder);
  for (const name of names) {
    const found = ["/usr/bin", "/bin"].map((one) => join(one, name)).find((path) => {
      try {
        return Deno.statSync(path).isFile;
      } catch {
        return false;
      }
    });
    if (found !== undefined) await Deno.symlink(found, join(folder, name));
  }
  return folder;
}

const TOOLS = [
  "awk",
  "chmod",
  "cp",
  "cut",
  "head",
  "id",
  "ln",
  "mkdir",
  "mktemp",
  "mv",
  "od",
  "rm",
  "tail",
  "tr",
  "uname",
];

for (const tool of ["curl", "wget"]) {
  const missing = ignore || ![`/usr/bin/${tool}`, `/bin/${tool}`].some((path) => {
    try {
      return Deno.statSync(path).isFile;
    } catch {
      return false;
    }
  });
  Deno.test(
    { name: `downloads with ${tool} alone`, ignore: missing },
    () =>
      inWorld(release("1"), async (world) => {
        const path = await onlyPrograms(world.directory, [...TOOLS, "sha256sum", tool]);
        const { code, output } = await world.install({ PATH: path });
        assertEquals(code, 0, output);
        assertEquals(Object.keys(world.installed()).sort(), INSTALLED);
      }),
  );
}

Deno.test(
  { name: "says what is missing to download or to check", ignore },
  () =>
    inWorld(release("1"), async (world) => {
      const path = await onlyPrograms(world.directory, TOOLS);
      const { code, output } = await world.install({ PATH: path });
      assertEquals(code, 1, output);
      assertStringIncludes(output, "neither curl nor wget");
      assertEquals(world.installed(), {});
    }),
);

const PACKAGE_SCRIPTS = ["postinstall", "preremove", "postremove"];

function hasShellcheck(): boolean {
  try {
    return new Deno.Command("shellcheck", { args: ["--version"] }).outputSync().success;
  } catch {
    return false;
  }
}

Deno.test(
  {
    name: "shellcheck finds nothing in it, in .ci/run, or in the scripts of the packages",
    ignore: !hasShellcheck(),
  },
  async () => {
    const { success, stdout } = await new Deno.Command("shellcheck", {
      args: [
        SCRIPT,
        "scripts/install-ssh.sh",
        ".ci/run",
        ...PACKAGE_SCRIPTS.map((name) => `packaging/${name}.sh`),
      ],
      cwd: PROJECT,
    }).output();
    assertEquals(success, true, new TextDecoder().decode(stdout));
  },
);

Deno.test("the tasks install and build do nothing with --help or an unknown argument", async () => {
  for (const [task, file] of [["install", "install.ts"], ["build", "servers.ts"]]) {
    for (
      const [word, status, text] of [["--help", 0, "usage: deno task"], ["/opt", 2, "unknown"]]
    ) {
      // Without the permissions to write and to run programs, it could not install anything.
      const { code, stdout, stderr } = await runCommand({
        program: Deno.execPath(),
        args: ["run", "--no-prompt", "-RES", `${PROJECT}scripts/build/${file}`, word],
      });
      assertStringIncludes(stdout + stderr, text);
      assertStringIncludes(stdout + stderr, task);
      assertEquals(code, status, stderr);
    }
  }
});
