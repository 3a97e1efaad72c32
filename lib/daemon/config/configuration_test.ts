import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { environmentOf } from "../../checks/environment.ts";
import { UsageError } from "../../base/errors.ts";
import { describeConfiguration, loadConfiguration } from "./configuration.ts";

const MAIN = "/etc/gossipcheck/config.yaml";
const PART = "/etc/gossipcheck/config.d/";

async function load(
  files: Record<string, string>,
  args: string[] = [],
  env: Record<string, string> = {},
) {
  const below = (path: string) => Object.keys(files).filter((file) => file.startsWith(`${path}/`));
  const loaded = await loadConfiguration(args, {
    variable: (name) => env[name],
    kindOf: (path) => path in files ? "file" : below(path).length > 0 ? "folder" : undefined,
    list: (folder) => below(folder).map((file) => file.slice(folder.length + 1)),
    read: (path) => files[path]!,
    mustBeSecret(path) {
      if (path.includes("open")) throw new UsageError(`${path} can be read by others`);
    },
  });
  assert(!("help" in loaded));
  return loaded;
}

Deno.test("YAML, TOML and JSON give the settings that the flags give", async () => {
  const flags = [
    "-bind=:4000",
    "-peers=a,b:1",
    "-tags=v=3.10",
    "-no-actions",
    "-keyring-file=/c/k",
  ];
  const files = {
    "/c/x.yaml":
      "bind: :4000\npeers: [a, 'b:1']\ntags: {v: 3.10}\nno-actions: true\nkeyring-file: k\nlabel:",
    "/c/x.toml":
      'bind=":4000"\npeers=["a","b:1"]\nno-actions=true\nkeyring-file="k"\n[tags]\nv=3.10',
    "/c/x.json":
      '{"$schema":"s","bind":":4000","peers":"a,b:1","tags":["v=3.10"],"no-actions":true,"keyring-file":"/c/k"}',
  };
  const expected = (await load({}, flags)).settings;
  for (const config of Object.keys(files)) {
    assertEquals(
      (await load(files, ["-config", config])).settings,
      { ...expected, config },
      config,
    );
  }
});

Deno.test("a flag wins over a variable, that over config.d, and that over config.yaml", async () => {
  const files = {
    [MAIN]: "name: main\nlabel: main\nlog-level: warn\ngossip-group: 2\nno-cli: true\npeers: a",
    [`${PART}b.yaml`]: "name: b\nlabel: b\nlog-level: error\npeers: [b]",
    [`${PART}a.toml`]: 'log-level = "debug"',
    [`${PART}empty.yaml`]: "# nothing\n",
    [`${PART}c.yaml.dpkg-old`]: "nonsense",
  };
  const env = { GOSSIPCHECK_NAME: "env", GOSSIPCHECK_LABEL: "env", GOSSIPCHECK_LOG_LEVEL: "" };
  const loaded = await load(files, ["-name=flag", "-cli-bind=:1"], env);
  const { name, label, logLevel, gossipGroup, clientBind, peers } = loaded.settings;
  assertEquals(
    [name, label, logLevel, gossipGroup, clientBind?.port],
    ["flag", "env", "error", 2, 1],
  );
  assertEquals(peers.length, 2);
  const text = describeConfiguration(loaded);
  assertMatch(text, /^label +env +variable GOSSIPCHECK_LABEL$/m);
  assertMatch(text, /^peers +a,b +\S+config.yaml:6, \S+b.yaml:4$/m);
  assertMatch(text, /^log-format +text +default$/m);
  assertMatch(text, /^insecure +false +default$/m);
  assertMatch(text, /^exact-commands +true +default$/m);
  const off = describeConfiguration(await load({}, ["-exact-commands=false"]));
  assertMatch(off, /^exact-commands +false +(?!default)/m);
  assertEquals((await load(files, ["-config=none"])).settings.name, undefined);
});

Deno.test("the variables that an action gets are no settings", async () => {
  const options = { node: "n", batchId: "b" };
  const env = environmentOf({ check: { name: "c" }, message: "m", options });
  assertEquals((await load({}, [], env)).given, []);
});

Deno.test("a secret is not printed, and its file must be private", async () => {
  const files = { "/open.yaml": "encrypt: c2VjcmV0", "/private.yaml": "encrypt: c2VjcmV0" };
  assertMatch(
    describeConfiguration(await load(files, ["-config=/private.yaml"])),
    /^encrypt +\(secret\)/m,
  );
  await assertRejects(
    () => load(files, ["-config=/open.yaml"]),
    UsageError,
    ":1: encrypt is a secret",
  );
});

Deno.test("an error names the file, the line and what to do", async () => {
  const cases = {
    "name: a\nstate_dir: x": ':2: unknown setting "state_dir": did you mean state-dir?',
    "name: a\nrepeat: 1h": ':2: unknown setting "repeat": it belongs in an item of notify',
    "\ngossip-group: 0": ':2: gossip-group: bad number "0"',
    "insecure: maybe": ':1: insecure: bad value "maybe": expected true or false',
    "name: [a]": ":1: name: found a list; expected one value",
    "peers: {a: b}": ":1: peers: found a map; expected a list",
    "tags: {a: 'x,b=y'}": ':1: tags: "a=x,b=y" has a comma',
    "name: a\nname: b": ":2: name: it is set twice",
    "state-moved: true": ":1: state-moved: give it as the flag -state-moved",
    "state-dir: ~/x": "~ (a home directory) is not expanded",
    "- a": ":1: expected settings by name",
    "name: a\n\tlabel: b": ":2: the file",
    "no-actions: true\nallow-actions: f": ":2: allow-actions contradict each other",
  };
  for (const [text, message] of Object.entries(cases)) {
    await assertRejects(() => load({ [MAIN]: text }), UsageError, message);
  }
  await assertRejects(
    () => load({}, ["-config=/x"]),
    UsageError,
    "flag -config: /x does not exist",
  );
  const env = { GOSSIPCHECK_BIND: "x" };
  await assertRejects(
    () => load({}, [], env),
    UsageError,
    "variable GOSSIPCHECK_BIND: bad address",
  );
});

Deno.test("a restriction without a value is an error", async () => {
  for (const name of ["trusted-keys", "allow-actions", "allow-commands", "no-actions", "checks"]) {
    await assertRejects(() => load({ [MAIN]: `${name}:\n` }), UsageError, `${name} has no value`);
  }
  await assertRejects(() => load({ [MAIN]: 'trusted-keys: ""' }), UsageError, "trusted-keys");
  const env = { GOSSIPCHECK_TRUSTED_KEYS: "" };
  await assertRejects(() => load({}, [], env), UsageError, "KEYS has no value");
});

Deno.test("another setting without a value is ignored with a warning, unless it is a plain list", async () => {
  const names = ["keyring-file", "notify"];
  const text = [...names, "peers", "tags"].map((name) => `${name}:\n`).join("");
  const env = { GOSSIPCHECK_NAME: "", GOSSIPCHECK_PEERS: "" };
  const { warnings } = await load({ [MAIN]: text }, [], env);
  assertEquals(warnings.map((each) => each.split(" has no value")[0]), [
    "variable GOSSIPCHECK_NAME",
    ...names.map((name, index) => `${MAIN}:${index + 1}: ${name}`),
  ]);
});

Deno.test("what is read otherwise than it was written gets a warning, without its secrets", async () => {
  const lostDash = "notify:\n- name: a\n  command: hidden\n  name: b\n  command: hidden2\n";
  const cases = [
    [{ [MAIN]: lostDash }, {}, /yaml:4: notify loses a value to a repeated key/],
    [{ [MAIN]: "notify:\n- name: a\n  command: echo 'hidden #ops'\n" }, {}, /:3: notify loses/],
    [{ "/etc/gossipcheck/config.yml": "no-actions: true" }, {}, /config.yml is not read/],
    [{ [`${PART}a.conf`]: "", [`${PART}a.yaml.dpkg-old`]: "" }, {}, /a.conf is not read/],
    [{}, { GOSSIPCHECK_LABEL: "hidden # east" }, /LABEL has a "#", which is part of its value/],
    [{}, { GOSSIPCHECK_TAGS: "role=web zone=b" }, /"web zone=b": put a comma between tags/],
    [{}, { GOSSIPCHECK_TAGS: "role='web'" }, /its quotes are a part of it/],
    [{}, { GOSSIPCHECK_PEERS: "10.0.0.1,010.0.0.2" }, /host 010.0.0.2 may name another address/],
    [{ [MAIN]: 'notify: [{name: a, command: " "}]' }, {}, /receiver a is blank/],
    [{ [MAIN]: 'notify: [{name: a, command: "# hidden\\n"}]' }, {}, /only a comment/],
    [{ [MAIN]: "state-dir: false" }, {}, /write none to keep no state/],
    [
      {
        [MAIN]: "http: :3507\nlabel: a\npeers: a",
        [`${PART}cluster.yaml`]: "http: 127.0.0.1:3507\nlabel: a\npeers: b",
      },
      {},
      /config.yaml:1: http is ignored, because \S+cluster.yaml sets it too/,
    ],
  ];
  for (const [files, env, expected] of cases) {
    const { warnings } = await load(files, [], env);
    assertEquals(warnings.length, 1, String(expected));
    assertMatch(warnings[0], expected);
    assert(!warnings[0].includes("hidden"));
  }
});
