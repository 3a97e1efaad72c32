import { assertEquals, assertRejects } from "@std/assert";
import { CommandBench } from "../../../tests/support/fakes/command_bench.ts";
import { ADDED_TYPES } from "../../checks/present_state.ts";
import { HostError, UsageError } from "../../base/errors.ts";
import { COMMANDS } from "../definitions/groups.ts";

/** Runs `add` on a machine with some files and users, and an existing check file if it is given. */
async function add(args: string, { path = "", text = "" } = {}) {
  const bench = new CommandBench();
  bench.host.files.set("/etc/hosts", "");
  bench.host.kernelTexts.set("/proc/sys/kernel/ostype", "Linux\n");
  bench.host.links.set("/link", "/etc/hosts").set("/loose", "/nowhere");
  if (text !== "") bench.files.set(path, new TextEncoder().encode(text));
  const status = await bench.run("add", ...args.split(" "), ...(path ? [`-file=${path}`] : []));
  const written = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bench.files.get(path));
  return { status, stdout: bench.stdout, stderr: bench.stderr, written };
}

const HOSTS = `file /etc/hosts:
  type: file_exists
  path: /etc/hosts
  filetype: file
  mode: "0644"
  owner: root
  group: root
`;

Deno.test("add prints checks that expect the present state", async () => {
  assertEquals(await add("file /etc/hosts"), {
    status: 0,
    stdout: HOSTS,
    stderr: "",
    written: "",
  });
  const link = await add("file /link -format=json");
  const { "file /link": { filetype, linked_to: target } } = JSON.parse(link.stdout);
  assertEquals([filetype, target], ["symlink", "/etc/hosts"]);
  const user = await add("user www nobody -format=toml");
  assertEquals(
    user.stdout,
    `["user www"]
type = "user"
name = "www"
uid = 33
gid = 33
groups = ["www","adm"]
home = "/srv"
shell = "/bin/false"

["user nobody"]
type = "user"
name = "nobody"
absent = true
`,
  );
  const now = 'user nobody expects the current state: user "nobody" does not exist';
  assertEquals(user.stderr, `gcheck: ${now}\n`);
});

Deno.test("add changes nothing of what a file has, in each format", async () => {
  const yaml = "# ours\n'a':   {type: file_exists, path: /a} # keep\n# end";
  const extended = await add("file /etc/hosts", { path: "a.yaml", text: yaml });
  assertEquals(extended.written, `${yaml}\n${HOSTS}`);
  assertEquals(extended.stdout, "a.yaml: added file /etc/hosts\n");
  const created = await add("file /etc/hosts", { path: "new.yml" });
  assertEquals(created.written, HOSTS);

  const json = '\ufeff{\n  // ours\n  "ä": { "type": "file_exists", "path": "/a" }\n}\n';
  const { written } = await add("user nobody", { path: "a.jsonc", text: json });
  assertEquals(
    written,
    json.replace(
      " }\n}",
      ` },
  "user nobody": {
    "type": "user",
    "name": "nobody",
    "absent": true
  }
}`,
    ),
  );
  const empty = await add("group root -format=json", { path: "a", text: "{}" });
  assertEquals(JSON.parse(empty.written), {
    "group root": { type: "group", name: "root", gid: 0 },
  });
  const toml = '# ours\n[a]\ntype = "file_exists"\npath = "/a"';
  const section = '\n\n["user nobody"]\ntype = "user"\nname = "nobody"\nabsent = true\n';
  assertEquals((await add("user nobody", { path: "a.toml", text: toml })).written, toml + section);
});

Deno.test("the help of add names every type that it writes", () => {
  const words = COMMANDS.add.details.split(/[^a-z_]+/);
  assertEquals([...ADDED_TYPES.keys()].filter((word) => !words.includes(word)), []);
});

Deno.test("add refuses what it cannot name, see or write, in one line", async () => {
  const cases: readonly [string, typeof UsageError | typeof HostError, string][] = [
    ["file", UsageError, "gcheck add file NAME…"],
    ["fiel /etc", UsageError, 'cannot add a check of type "fiel": the nearest is file'],
    ["file / -format=goss", UsageError, "add writes no Goss files: expected json, jsonc, yaml"],
    ["disk /", UsageError, 'cannot add a check of type "disk": expected file, process, '],
    ["file etc", UsageError, 'cannot add file "etc": path is a relative path'],
    ["port db:x", UsageError, 'cannot add port "db:x": bad address "db:x"'],
    ["listening ssh", UsageError, 'cannot add listening "ssh": port is NaN; expected a whole'],
    ["file /loose", HostError, "cannot add file /loose: /loose is a link to /nowhere, which does"],
    ["kernel_param a.b", HostError, "cannot add kernel_param a.b: kernel parameter a.b does not"],
  ];
  for (const [args, type, message] of cases) await assertRejects(() => add(args), type, message);
  const files: readonly [string, string][] = [
    [HOSTS, 'cannot add to "a.yaml": it has a check named "file /etc/hosts" already'],
    [
      "{a: {type: file_exists, path: /}}",
      'cannot add to "a.yaml": a check cannot be appended to it',
    ],
  ];
  for (const [text, message] of files) {
    await assertRejects(
      () => add("file /etc/hosts", { path: "a.yaml", text }),
      UsageError,
      message,
    );
  }
  const broken = await add("file /etc/hosts", { path: "a.yaml", text: "a: [" });
  assertEquals([broken.status, broken.written, broken.stdout], [2, "a: [", ""]);
});

Deno.test("add expects of what is not there that it is absent", async () => {
  for (const word of ["package", "group", "process"]) {
    const bench = new CommandBench();
    bench.host.inspections.set("", "dpkg\nbash 5.2\n");
    await bench.run("add", word, "none", "-format=json");
    assertEquals(JSON.parse(bench.stdout)[`${word} none`].absent, true);
  }
});
