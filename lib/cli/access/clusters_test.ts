import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import type { ClientSettings } from "../client_flags.ts";
import { parseClientArguments } from "../client_settings.ts";
import { completeHints, hintedCommand } from "../hints.ts";
import { openClusters, selectClusters, withCluster } from "./clusters.ts";

const FOLDER = "/home/ops/.config/gossipcheck/clusters";
const FILES: Record<string, string> = {
  "prod.yaml": "server: tls://prod\ntoken-file: prod.token\nsign: ~/key.pub\n",
  "two.yaml": "server: [a, tls://b]\n",
  "empty.yaml": "token-file: a\n",
  "slip.yaml": "server: a\npeers: b\n",
};

function resolve(line: string, variables: Record<string, string> = {}): Promise<ClientSettings> {
  const text = (path: string) => FILES[path.slice(FOLDER.length + 1)];
  return withCluster(parseClientArguments(line.split(" ")) as ClientSettings, {
    variable: (name) => ({ HOME: "/home/ops", ...variables })[name],
    kindOf: (path) => path === FOLDER ? "folder" : text(path) === undefined ? undefined : "file",
    list: () => [...Object.keys(FILES), "prod.token"],
    read: (path) => text(path)!,
  }, () => {});
}

Deno.test("flags win over a cluster and the variables, which set-up commands ignore", async () => {
  const [server, cluster] = [{ GOSSIPCHECK_SERVER: "other" }, { GOSSIPCHECK_CLUSTER: "prod" }];
  const token = `${FOLDER}/prod.token`;
  const cases: [string, Record<string, string>, (string | undefined)[]][] = [
    ["facts", server, ["other", undefined, undefined]],
    ["status", cluster, ["prod", token, undefined]],
    ["-cluster=prod run true", server, ["prod", token, "/home/ops/key.pub"]],
    ["-cluster=prod -server=b -token-file=t -sign=k run true", {}, ["b", "t", "k"]],
    ["facts -server=b", { ...server, ...cluster }, ["b", undefined, undefined]],
    ["join-token", server, ["127.0.0.1", undefined, undefined]],
    ["keygen", cluster, ["127.0.0.1", undefined, undefined]],
  ];
  for (const [line, variables, expected] of cases) {
    const { server: { hostname }, tokenFile, signKeyFile } = await resolve(line, variables);
    assertEquals([hostname, tokenFile, signKeyFile], expected, line);
  }
});

Deno.test("a cluster that is unknown, bad or ambiguous is an error, never the local daemon", async () => {
  const cases: [string, Record<string, string>, string][] = [
    ["facts -cluster=prd", {}, `create ${FOLDER}/prd.yaml, or name one of empty, prod, slip, two`],
    ["facts -cluster=empty", {}, "empty.yaml names no daemon"],
    ["facts -cluster=slip", {}, 'slip.yaml:2: unknown setting "peers": expected server, ca-file'],
    ["facts", { GOSSIPCHECK_SERVER: "a", GOSSIPCHECK_CLUSTER: "prod" }, "are both set"],
    ["facts", { GOSSIPCHECK_SERVER: "a:b" }, "GOSSIPCHECK_SERVER: bad"],
  ];
  for (const [line, variables, message] of cases) {
    await assertRejects(() => resolve(line, variables), UsageError, message);
  }
});

function select(line: string, names: string[], variables: Record<string, string> = {}) {
  return selectClusters(parseClientArguments(line.split(" ")) as ClientSettings, {
    variable: (name) => ({ HOME: "/home/ops", ...variables })[name],
    kindOf: () => "folder",
    list: () => names.map((name) => `${name}.yaml`),
    read: () => "",
  }, () => {});
}

Deno.test("a list, a pattern or all selects several clusters, for the commands that take them", () => {
  const names = ["eu-10", "eu-2", "us"];
  assertEquals(select("status -cluster=us", names), undefined);
  assertEquals(select("status -cluster=us,eu-*,us", names), ["us", "eu-2", "eu-10"]);
  assertEquals(select("status -cluster=u?", names), ["us"]);
  assertEquals(select("status -cluster=eu-[2,10]", names), ["eu-2", "eu-10"]);
  assertEquals(select("status", names, { GOSSIPCHECK_CLUSTER: "all" }), ["eu-2", "eu-10", "us"]);
  assertEquals(select("facts -cluster=all", [...names, "all"]), undefined);
  assertEquals(select("keygen -cluster=all", names), undefined);
  const refusals = {
    "results -cluster=all": "results works on one cluster, and -cluster all selects several",
    "schedule pause a -cluster=all": "schedule pause works on one cluster",
    "status -cluster=us,asia-*": 'there is no such cluster as "asia-*"',
    "status -cluster=all -server=a": "flag -server names one daemon",
    "status -cluster=us,": "bad name",
    "status -cluster=us,../a": "bad name",
  };
  for (const [line, message] of Object.entries(refusals)) {
    assertThrows(() => select(line, names), UsageError, message);
  }
  assertThrows(() => select("status -cluster=all", []), UsageError, "there is no such cluster");
});

const parse = (line: string) => parseClientArguments(line.split(" ")) as ClientSettings;
const folderOf = (...files: string[]) => ({
  variable: (name: string) => name === "HOME" ? "/home/ops" : undefined,
  kindOf: () => "folder" as const,
  list: () => files,
  read: () => "",
});

Deno.test("a pattern warns of a file that it leaves out for its ending", () => {
  const files = folderOf("eu.yaml", "eu.token", "eu.crt", "asia.yml", ".#eu.yml");
  const warned = (clusters: string) => {
    const lines: string[] = [];
    selectClusters(parse(`status -cluster=${clusters}`), files, (line) => lines.push(line));
    return lines.map((line) => line.split(":")[0]);
  };
  assertEquals(warned("all,*"), [`${FOLDER}/asia.yml is left out`]);
  assertEquals(warned("e*"), []);
});

Deno.test("with one cluster, a name of -nodes may have that cluster before it", async () => {
  const { target } = await resolve("-cluster=prod run -nodes prod/a,b,us/c true");
  assertEquals(target.nodes, ["a", "b", "us/c"]);
});

Deno.test("a cluster that cannot be opened stops a change, and is not reached by a question", async () => {
  const open = (line: string, names = ["eu", "shop"]) =>
    openClusters(
      parse(line),
      names,
      folderOf("eu.yaml", "shop.yaml"),
      (settings) =>
        settings.cluster === "eu"
          ? Promise.resolve({ settings, client: undefined as never })
          : Promise.reject(new UsageError("no token")),
    );
  const [, shop] = await open("status");
  const replies = shop!.client.request({ type: "members" }, new AbortController());
  await assertRejects(() => Array.fromAsync(replies), UnreachableError, "no token");
  await assertRejects(() => open("run true"), UsageError, "cluster shop: no token");
  await assertRejects(() => open("status", ["eu", "shp"]), UsageError, "cluster shp");
});

Deno.test("hidden files are no clusters", () => {
  assertEquals(select("status -cluster=all", ["eu", "._eu", ".#eu"]), ["eu"]);
});

Deno.test("a cluster may list several servers, but not for a command on the daemon's own member", async () => {
  const { servers } = await resolve("-cluster=two maintenance start -nodes a");
  assertEquals(servers!.map(({ hostname, tls }) => [hostname, tls]), [
    ["a", undefined],
    ["b", true],
  ]);
  assertEquals((await resolve("-cluster=two -server=c tags unset a")).servers, undefined);
  for (const line of ["maintenance start", "tags unset a"]) {
    await assertRejects(() => resolve(`-cluster=two ${line}`), UsageError, "give -nodes");
  }
});

Deno.test("a hinted command reaches the daemon as the given one has", async () => {
  const cases: [string, Record<string, string>, string][] = [
    ["status", {}, ""],
    ["status", { GOSSIPCHECK_CLUSTER: "prod" }, "-cluster=prod "],
    ["status", { GOSSIPCHECK_SERVER: "tls://a:1" }, "-server=tls://a:1 "],
    ["status -cluster=prod -server=b:1", {}, "-cluster=prod -server=b:1 "],
    [
      "status -server tls://a:1 -ca-file ca -token-file t$",
      {},
      "-server=tls://a:1 -ca-file=ca '-token-file=t$' ",
    ],
  ];
  for (const [line, variables, flags] of cases) {
    const settings = await resolve(line, variables);
    assertEquals(hintedCommand(settings, ["results"]), `gcheck ${flags}results`);
    const text = (flags: string) =>
      `"gcheck ${flags}schedule resume a", "gcheck validate", "gcheck results 01" there`;
    assertEquals(completeHints(settings, text("")), text(flags));
    assertEquals(completeHints(settings, text(flags)), text(flags));
  }
});

Deno.test("the cluster of connect applies only if nothing else names a daemon", async () => {
  const withDefault = (line: string, variables = {}, name = "prod\n") =>
    withCluster(parseClientArguments(line.split(" ")) as ClientSettings, {
      variable: (name) => ({ HOME: "/home/ops", ...variables })[name],
      kindOf: (path) => path === FOLDER ? "folder" : "file",
      list: () => Object.keys(FILES),
      read: (path) =>
        path.endsWith("/default-cluster") ? name : FILES[path.slice(FOLDER.length + 1)]!,
    }, () => {});
  for (
    const [line, variables, expected] of [
      ["run true", {}, ["prod", "/home/ops/key.pub"]],
      ["-server=b run true", {}, ["b", undefined]],
      ["run true", { GOSSIPCHECK_SERVER: "b" }, ["b", undefined]],
      ["run true", { GOSSIPCHECK_CLUSTER: "two" }, ["a", undefined]],
      ["run true", { HOME: "" }, ["127.0.0.1", undefined]],
      ["leave", {}, ["127.0.0.1", undefined]],
    ] as const
  ) {
    const { server, signKeyFile } = await withDefault(line, variables);
    assertEquals([server.hostname, signKeyFile], expected, line);
  }
  assertEquals(hintedCommand(await withDefault("status"), ["facts"]), "gcheck facts");
  await assertRejects(
    () => withDefault("status", {}, "gone"),
    UsageError,
    "names no saved cluster",
  );
});
