import {
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { UsageError } from "../base/errors.ts";
import { CLIENT_FLAGS, type ClientSettings } from "./client_flags.ts";
import { parseClientArguments } from "./client_settings.ts";
import { COMMANDS, takesFlag } from "./definitions/groups.ts";

const CLIENT_DEFAULTS: ClientSettings = {
  command: "list-members",
  server: { hostname: "127.0.0.1", port: 5924 },
  timeoutMs: 30_000,
  wait: true,
  aliveOnly: false,
  isPlugin: false,
  output: "text",
  target: {},
  waitsForMissing: false,
  strict: false,
  retryTimeoutMs: 0,
  sleepMs: 1_000,
  secretsDirectory: "/etc/gossipcheck/secrets",
  bootTimeoutMs: 600_000,
  maxFileBytes: 2 ** 30,
  rebootCommand: "reboot",
  verbose: false,
  dryRun: false,
};

const CHECK: Partial<ClientSettings> = { command: "check", files: ["f"] };

const SCHEDULE_ADD = ["schedule", "add", "base", "-file=f"];
const SCHEDULE = {
  command: "schedule",
  argument: "add",
  secondArgument: "base",
  files: ["f"],
} as const;

/** Command lines and the settings that differ from the defaults. */
const GOOD: readonly [string[], Partial<ClientSettings>][] = [
  [["list-members"], {}],
  [["members"], {}],
  [["deploy", "f", "-only=a,b", "-only=c", "-ignore=a/b", "-judge-all", "-confirm-canary"], {
    command: "deploy",
    argument: "f",
    onlySchedules: ["a", "b", "c"],
    ignored: ["a/b"],
    judgesAll: true,
    confirmsCanary: true,
  }],
  [["deploy", "f", "-canary-watch=20s", "-keep-canary"], {
    command: "deploy",
    keepsCanary: true,
    argument: "f",
    canaryWatchMs: 20_000,
  }],
  [["deploy", "f", "-unset-var=a", "-unset-var=b"], {
    command: "deploy",
    argument: "f",
    unsetVariables: ["a", "b"],
  }],
  [["rollback", "web", "-to=4f9k2xq"], {
    command: "rollback",
    argument: "web",
    rollsBackTo: "4f9k2xq",
  }],
  [["deploy", "f.yaml", "-yes"], { command: "deploy", argument: "f.yaml", isConfirmed: true }],
  [["secret", "set", "tab", "-binary", "-nodes=a"], {
    command: "secret",
    argument: "set",
    secondArgument: "tab",
    isExact: true,
    target: { nodes: ["a"] },
  }],
  [["local-check", "-file=f", "-secrets-dir=/s"], {
    command: "local-check",
    files: ["f"],
    secretsDirectory: "/s",
  }],
  [[
    "patch",
    "-security",
    "-reboot",
    "-exclude=a*,b",
    "-exclude=c",
    "-restart",
    "-autoremove",
    "-skip-unavailable",
  ], {
    command: "patch",
    restartsServices: true,
    autoremoves: true,
    skipsUnavailable: true,
    excluded: ["a*", "b", "c"],
    onlySecurity: true,
    reboots: true,
    rollout: { size: { type: "count", count: 1 }, maxFailures: 0, reboots: true, patches: true },
  }],
  [[
    "add",
    "-repair",
    "-nodes=a",
    "-file=f",
    "-recursive",
    "-secret=/a,b",
    "-plain=/c",
    "file",
    "/",
  ], {
    command: "add",
    words: ["file", "/"],
    files: ["f"],
    target: { nodes: ["a"] },
    addsRepairs: true,
    addsRecursively: true,
    secretPaths: ["/a,b"],
    plainPaths: ["/c"],
  }],
  [["fetch", "-max-size=8G", "/a", "out"], {
    command: "fetch",
    argument: "/a",
    secondArgument: "out",
    maxFileBytes: 8 * 2 ** 30,
  }],
  [["copy", "-delete", "-exclude=*.log", "-file-mode=644X", "-directory-mode=755", "a", "/b"], {
    fileMode: "644X",
    directoryMode: "755",
    command: "copy",
    argument: "a",
    secondArgument: "/b",
    deletes: true,
    excluded: ["*.log"],
  }],
  [["copy", "-validate=true", "a", "/b"], {
    command: "copy",
    validateCommand: "true",
    argument: "a",
    secondArgument: "/b",
  }],
  [["reboot", "-if-required", "-force", "-boot-timeout=1m", "-command=kexec"], {
    command: "reboot",
    forces: true,
    ifRequired: true,
    bootTimeoutMs: 60_000,
    rebootCommand: "kexec",
    rollout: { size: { type: "count", count: 1 }, maxFailures: 0, reboots: true },
  }],
  [["check", "-file=f", "-healthy=web", "-healthy-timeout=2m", "-drain=1s"], {
    ...CHECK,
    healthy: "web",
    healthyTimeoutMs: 120_000,
    drainMs: 1_000,
    rollout: { size: { type: "count", count: 1 }, maxFailures: 0, healthy: "web" },
  }],
  [["history", "-until=1h"], { command: "history", until: { ageMs: 3_600_000 } }],
  [["history", "-timeline"], { command: "history", timeline: true }],
  [["apply", "fleet.yaml", "-prune", "-diff", "-wait"], {
    awaitsResults: true,
    command: "apply",
    argument: "fleet.yaml",
    prunes: true,
    showsFiles: true,
  }],
  [["silence", "add", "-schedule=a", "-for=1h", "-from=2h", "-hold=repairs"], {
    command: "silence",
    argument: "add",
    silencedSchedule: "a",
    silenceMs: 3_600_000,
    from: { delayMs: 7_200_000 },
    hold: "repairs",
  }],
  [["join", "-agent-check=:3508"], {
    command: "join",
    nodeAgentCheck: { hostname: "", port: 3508 },
  }],
  [["join", "-no-signatures"], { command: "join", needsNoSignatures: true }],
  [["join", "-allow-member-lists"], { command: "join", allowsMemberLists: true }],
  [["join", "-http=:3507"], { command: "join", nodeHttp: { hostname: "", port: 3507 } }],
  [["token", "create", "ci", "-role=check", "-paths=/a,/b"], {
    command: "token",
    argument: "create",
    secondArgument: "ci",
    role: "check",
    paths: ["/a", "/b"],
  }],
  [["ls", "-o", "json"], { output: "json" }],
  [["token", "ls"], { command: "token", argument: "list" }],
  [["status", "web"], { command: "status", argument: "web" }],
  [["-server", "[::1]:9", "list-members"], {
    server: { hostname: "::1", port: 9 },
    namesServer: true,
  }],
  [["list-members", "--output=jsonl"], { output: "jsonl" }],
  [["facts", "-columns=name,os,package:nginx", "-o=csv"], {
    command: "facts",
    inventoryColumns: ["os", "package:nginx"],
    output: "csv",
  }],
  [["-file=f.json", "check"], { command: "check", files: ["f.json"] }],
  [["check", "-file=f", "-alive-only"], { ...CHECK, aliveOnly: true }],
  [["check", "-file=f", "-dry-run", "-batch-size=1"], { ...CHECK, dryRun: true }],
  [["run", "-failed-of=01J", "uptime"], {
    command: "run",
    failedOf: "01J",
    words: ["uptime"],
  }],
  [["keys", "list", "-alive-only"], { command: "keys", argument: "list", aliveOnly: true }],
  [["check", "-file", "-", "-no-wait"], { command: "check", files: ["-"], wait: false }],
  [["-timeout", "500ms", "results", "01J"], {
    command: "results",
    argument: "01J",
    timeoutMs: 500,
    waitsForMissing: true,
  }],
  [["results", "--", "-x"], { command: "results", argument: "-x" }],
  [["local-check", "-file", "-odd-name"], { command: "local-check", files: ["-odd-name"] }],
  [["run", "-plugin", "-nodes=a", "df", "-h", "--", "-nodes=b"], {
    command: "run",
    isPlugin: true,
    target: { nodes: ["a"] },
    words: ["df", "-h", "--", "-nodes=b"],
  }],
  [["run", "--", "df", "-h"], { command: "run", words: ["df", "-h"], wordsAreVerbatim: true }],
  [["-script=s", "-stdin", "-follow", "-kill-after=1m", "run"], {
    command: "run",
    scriptFile: "s",
    sendsStdin: true,
    follows: true,
    killAfterMs: 60_000,
    words: [],
  }],
  [["copy", "-template", "a", "/b"], {
    command: "copy",
    isTemplate: true,
    argument: "a",
    secondArgument: "/b",
  }],
  [["run", "-same", "id"], { command: "run", comparesOutputs: true, words: ["id"] }],
  [["copy", "a", "/b", "-mode=0640", "-owner=app", "-group=4"], {
    command: "copy",
    argument: "a",
    secondArgument: "/b",
    mode: "0640",
    owner: "app",
    group: "4",
  }],
  [["-quiet", "run", "true"], { command: "run", quiet: true, words: ["true"] }],
  [["results", "-since=1d12h"], { command: "results", since: { ageMs: 129_600_000 } }],
  [["results", "-since=1970-01-02T01:00+01:00"], {
    command: "results",
    since: { timeMs: 86_400_000 },
  }],
  [["-v", "run", "uptime -p"], {
    command: "run",
    verbose: true,
    words: ["uptime -p"],
  }],
  [["validate", "-file", "007"], { command: "validate", files: ["007"] }],
  [["results", "1e3"], { command: "results", argument: "1e3" }],
  [["cancel", "01j"], { command: "cancel", argument: "01j" }],
  [["-file=f", "check", "-target", "role=web,zone!=b", "-nodes", "a,'web-*'"], {
    ...CHECK,
    target: {
      where: "role=web,zone!=b",
      nodes: ["a", "web-*"],
    },
  }],
  [["-file=f", "-nodes=a,b", "-target=role=web", "check", "-nodes=b", "-target", "role!=db"], {
    ...CHECK,
    target: {
      where: "role=web, role!=db",
      nodes: ["a", "b", "b"],
    },
  }],
  [["list-members", "-nodes", "db-[09-10,12], web-*", "-target=role=db", "-v"], {
    target: {
      where: "role=db",
      nodes: ["db-09", "db-10", "db-12", "web-*"],
    },
    verbose: true,
  }],
  [["-file=f", "check", "-limit=10"], { ...CHECK, limit: { type: "count", count: 10 } }],
  [["-file=f", "check", "-limit=2.5%"], { ...CHECK, limit: { type: "percent", percent: 2.5 } }],
  [["-file=f", "check", "-batch-size=1,10%", "-max-failures=5%", "-stage-delay=1m"], {
    ...CHECK,
    rollout: {
      firstSizes: [{ type: "count", count: 1 }],
      size: { type: "percent", percent: 10 },
      maxFailures: 0,
      maxFailuresPercent: 5,
      delayMs: 60_000,
    },
  }],
  [["-file=f", "check", "-batch-size=10%"], {
    ...CHECK,
    rollout: { size: { type: "percent", percent: 10 }, maxFailures: 0 },
  }],
  [["-file=f", "check", "-batch-size", "3", "-max-failures", "2"], {
    ...CHECK,
    rollout: { size: { type: "count", count: 3 }, maxFailures: 2 },
  }],
  [["-file=f", "check", "-sign", "k", "-token-file=t"], {
    ...CHECK,
    signKeyFile: "k",
    tokenFile: "t",
    credentialFlags: ["-token-file=t"],
  }],
  [["-sign=keygen", "-file=f", "check"], { ...CHECK, signKeyFile: "keygen" }],
  [["-file=f", "check", "-strict"], { ...CHECK, strict: true }],
  [["results", "01J", "-strict"], { command: "results", argument: "01J", strict: true }],
  [["keygen"], { command: "keygen" }],
  [["keygen", "-out", "k"], { command: "keygen", outFile: "k" }],
  [["keygen", "-sign", "-out", "k", "-name=ada"], {
    command: "keygen",
    signKeyFile: "",
    outFile: "k",
    name: "ada",
  }],
  [["-sign", "keygen"], { command: "keygen", signKeyFile: "" }],
  [["keygen", "-sign=false"], { command: "keygen" }],
  [["keys", "trust", "team", "-stolen", "-grant=a,b"], {
    command: "keys",
    argument: "trust",
    secondArgument: "team",
    isStolen: true,
    grantedKeys: ["a", "b"],
  }],
  [["keys", "use", "abc", "-key-file", "-"], {
    command: "keys",
    argument: "use",
    secondArgument: "abc",
    keyFile: "-",
  }],
  [["validate", "-file=f", "-server", "h:1", "-timeout", "1s", "-token-file", "t"], {
    command: "validate",
    files: ["f"],
    timeoutMs: 1_000,
    waitsForMissing: true,
    tokenFile: "t",
    credentialFlags: ["-token-file=t"],
    server: { hostname: "h", port: 1 },
    namesServer: true,
  }],
  [["results", "01", "-timeout=30s"], {
    command: "results",
    argument: "01",
    waitsForMissing: true,
  }],
  [["validate", "-file=a.yaml", "-file=b", "-format=toml"], {
    command: "validate",
    files: ["a.yaml", "b"],
    format: "toml",
  }],
  [["-file=f", "check", "-var", "a=1=2\n", "-var=b-c=", "-vars=v.yaml", "-vars=-"], {
    ...CHECK,
    variables: { a: "1=2\n", "b-c": "" },
    variableFiles: ["v.yaml", "-"],
  }],
  [["-file=f", "check", "-vars-inline={a: 1}"], { ...CHECK, inlineVariables: ["{a: 1}"] }],
  [["-file=f", "local-check", "-retry-timeout=1m", "-sleep=2s"], {
    command: "local-check",
    files: ["f"],
    retryTimeoutMs: 60_000,
    sleepMs: 2_000,
  }],
  [["silence", "add", "-schedule=a", "-check=b", "-for=1h", "-comment=c"], {
    command: "silence",
    argument: "add",
    silencedSchedule: "a",
    silencedCheck: "b",
    silenceMs: 3_600_000,
    comment: "c",
  }],
  [["status", "-watch"], { command: "status", watch: true }],
  [[...SCHEDULE_ADD, "-every=1m", "-max-repairs=1", "-repair-window=2h", "-max-failures=2"], {
    ...SCHEDULE,
    everyMs: 60_000,
    maxRepairs: 1,
    repairWindowMs: 7_200_000,
    haltAfter: 2,
  }],
  [[...SCHEDULE_ADD, "-cron=@daily", "-time-zone=CET", "-alert-after=1", "-alert-when=2"], {
    ...SCHEDULE,
    cron: "@daily",
    timeZone: "CET",
    alertAfter: 1,
    alertWhen: { type: "count", count: 2 },
  }],
  [[...SCHEDULE_ADD, "-every=1s", "-fail-when=100%"], {
    ...SCHEDULE,
    everyMs: 1_000,
    failWhen: { type: "percent", percent: 100 },
  }],
  [[...SCHEDULE_ADD, "-every=1s", "-max-repairing=5%", "-arbiters=a,b,c"], {
    ...SCHEDULE,
    everyMs: 1_000,
    maxRepairing: { type: "percent", percent: 5 },
    arbiters: ["a", "b", "c"],
  }],
  [[...SCHEDULE_ADD, "-every=1s", "-job=false", "-alert-after=3"], {
    ...SCHEDULE,
    everyMs: 1_000,
    isJob: false,
    alertAfter: 3,
  }],
  [[...SCHEDULE_ADD, "-every=1s", "-job"], { ...SCHEDULE, everyMs: 1_000, isJob: true }],
  [["schedule", "run", "base", "-retry"], {
    command: "schedule",
    argument: "run",
    secondArgument: "base",
    endsBackOff: true,
  }],
  [["schedule", "run", "base", "-no-repairs"], {
    command: "schedule",
    argument: "run",
    secondArgument: "base",
    skipsRepairs: true,
  }],
  [["run", "-detach", "true"], {
    command: "run",
    detaches: true,
    words: ["true"],
  }],
  [["-file=f", "check", "-expires=never"], { ...CHECK, expiresInMs: 0 }],
  [["-file=f", "check", "-expires=1m30s"], { ...CHECK, expiresInMs: 90_000 }],
  [["init", "-cluster-name=prod"], { command: "init", clusterName: "prod" }],
  [["init", "-node-name=a", "-tags=b=c", "-advertise=h:1", "-label=d", "-ephemeral"], {
    ephemeral: true,
    command: "init",
    nodeName: "a",
    nodeTags: new Map([["b", "c"]]),
    advertise: { hostname: "h", port: 1 },
    label: "d",
  }],
  [["secret", "rollback", "db", "-trusted-keys=team"], {
    command: "secret",
    argument: "rollback",
    secondArgument: "db",
    trustedKeysFile: "team",
  }],
  [["token", "create", "ci", "-role=view", "-cluster=prod", "-ca-file=ca", "-server=tls://::1"], {
    command: "token",
    argument: "create",
    secondArgument: "ci",
    role: "view",
    cluster: "prod",
    caFile: "ca",
    credentialFlags: ["-ca-file=ca"],
    server: { hostname: "::1", port: 5925, tls: true },
    namesServer: true,
  }],
  [["schedule", "add", "a", "-file=f", "-every=1m", "-reset"], {
    command: "schedule",
    argument: "add",
    secondArgument: "a",
    files: ["f"],
    everyMs: 60_000,
    resetsOmitted: true,
  }],
  [["facts", "-server=web-1"], {
    command: "facts",
    server: { hostname: "web-1", port: 5924 },
    namesServer: true,
  }],
];

Deno.test("flags of gcheck are accepted before and after the command", () => {
  for (const [args, expected] of GOOD) {
    assertEquals(parseClientArguments(args), { ...CLIENT_DEFAULTS, ...expected }, args.join(" "));
  }
  const tried = GOOD.flatMap(([args]) => args).join(" ");
  for (const name of Object.keys(CLIENT_FLAGS)) {
    assertMatch(tried, new RegExp(`(^| )--?${name}\\b`));
  }
});

/** Command lines that are refused, and a part of the message. */
const REFUSED: readonly [string[], string][] = [
  [[], 'no command given: "gcheck help" lists the commands'],
  [["patch", "-command=kexec"], "flag -command needs -reboot"],
  [["run", "-same", "-no-wait", "id"], "flags -same and -no-wait exclude each other"],
  [["patch", "-exclude=a b"], '"a b" is not a valid pattern'],
  [["patch", "-exclude=python3.*,pg-.*"], '"pg-.*" looks like a regular expression'],
  [["chek"], 'unknown command "chek": the nearest known one is check'],
  [["toString"], 'unknown command "toString": "gcheck help" lists the commands'],
  [["convert", "a.yaml"], "after convert: a check file needs the flag -file"],
  [["ls", "web-1"], "after list-members: names of members need the flag -nodes"],
  [["apply", "-file", "f"], 'does not apply to apply: write "gcheck apply FILE"'],
  [["status", "-schedule", "web"], 'write "gcheck status [SCHEDULE[/CHECK]|MEMBER]"'],
  [["ls", "--jsonl"], "unknown flag -jsonl: write -o jsonl"],
  [["ls", "-ojson"], "unknown flag -ojson: write -o json"],
  [["check"], "command check needs checks: give -file FILE"],
  [["fetch", "/a", "b", "-max-size=0"], 'flag -max-size: bad value "0": expected a size'],
  [["copy", "a", "/b", "-mode=u+x"], 'flag -mode: bad value "u+x": expected an octal mode'],
  [["-script=-", "-stdin", "run"], "flags -script and -stdin both read stdin"],
  [["-follow", "-no-wait", "run", "true"], "flags -follow and -no-wait exclude each other"],
  [["check", "-file"], "flag -file needs a value: -file FILE"],
  [["check", "-file", "-output", "json"], "flag -file needs a value"],
  [["check", "-file="], "flag -file: no path"],
  [["check", "-file", "f", "extra"], 'unexpected argument "extra" after check'],
  [["join", "gossipcheck-join-1.e30"], "join takes no argument: it reads the token from stdin"],
  [["-nodes", "web-1", "web-2", "status"], '"web-2" after -nodes: separate the names'],
  [["check", "-nodes=web-1", "web-2", "f.yaml"], '"web-2" after -nodes: separate the names'],
  [["-nodes", "web-1", "stauts"], 'unknown command "stauts"'],
  [["results", "a", "b"], 'unexpected argument "b" after results'],
  [["list-members", "-no-wait"], "flag -no-wait does not apply to list-members"],
  [["results", "-file", "f"], "flag -file does not apply to results"],
  [["list-members", "-output", "xml"], 'bad value "xml": expected text, json, jsonl'],
  [["list-members", "-timeout", "0"], "flag -timeout: 0 is out of range"],
  [["list-members", "-timeout", "soon"], 'flag -timeout: bad duration "soon"'],
  [["list-members", "-server", "https://a"], "unknown scheme: expected ssh://HOST, tls://HOST"],
  [["list-members", "-cluster", "../a"], "flag -cluster: bad name"],
  [
    ["token", "create", "ci"],
    "token create needs -role: expected metrics, view, operator, check, admin",
  ],
  [["token", "revoke"], "token revoke needs the NAME"],
  [["token", "list", "-role=view"], "flag -role does not apply to token list"],
  [["token", "ci"], 'unknown subcommand "ci": expected create, list, revoke'],
  [["list-members", "-server", "5924"], 'flag -server: bad address "5924"'],
  [["list-members", "-sever", "a:1"], "unknown flag -sever: the nearest known one is -server"],
  [["list-members", "-colour"], 'unknown flag -colour: "gcheck help list-members" shows its flags'],
  [["cancel"], "command cancel needs ID: stop a batch on every member"],
  [["cancel", ""], "command cancel needs ID"],
  [["cancel", "a", "b"], 'unexpected argument "b" after cancel'],
  [["check", "-file=f", "-target", "a=b,role"], "flag -target: expected =, !=, <, "],
  [["check", "-file=f", "-target="], "flag -target: expected a condition"],
  [["check", "-file=f", "-target", `role=${"x".repeat(32_768)}`], "flag -target: the target"],
  [["check", "-file=f", "-nodes", "a,,b"], "flag -nodes: the node list"],
  [["check", "-file=f", "-nodes", "a[1-b]"], 'flag -nodes: bad range in "a[1-b]"'],
  [["list-members", "-nodes", "a[1"], 'flag -nodes: bad range in "a[1": expected numbers in'],
  [["check", "-file=f", "-limit", "0"], 'flag -limit: "0" is not an amount'],
  [["check", "-file=f", "-limit", "101%"], 'flag -limit: "101%" is not an amount'],
  [["check", "-file=f", "-batch-size", "half"], 'flag -batch-size: "half" is not an amount'],
  [["check", "-file=f", "-max-failures", "1"], "-max-failures needs -batch-size: give both"],
  [["check", "-file=f", "-batch-size=1", "-max-failures=x%"], '"x%" is not a valid percentage'],
  [["check", "-file=f", "-stage-delay=1s"], "-stage-delay needs -batch-size"],
  [["check", "-file=f", "-expires", "0"], "flag -expires: 0 is out of range"],
  [["check", "-file=f", "-expires", "ever"], 'flag -expires: bad duration "ever"'],
  [["check", "-file=f", "-sign"], "flag -sign needs a value: -sign KEYFILE"],
  [["check", "-file=f", "-sign="], "flag -sign: no path"],
  [["check", "-file=f", "-out", "k"], "flag -out does not apply to check"],
  [["keygen", "-sign", "k"], 'unexpected argument "k" after keygen'],
  [["keygen", "-name", "ada"], "flag -name needs -sign"],
  [["keygen", "-sign", "-name", "ada lovelace"], 'flag -name: bad name "ada lovelace"'],
  [["keygen", "-sign", "-name", "#ada"], 'flag -name: bad name "#ada"'],
  [["keygen", "-file", "f"], "flag -file does not apply to keygen"],
  [["results", "-limit", "1"], "flag -limit does not apply to results"],
  [["local-check", "-file=f", "-target", "a=b"], "flag -target does not apply to local-check"],
  [["check", "-output=json", "--output=text"], 'flag -output is given twice ("json", "text")'],
  [["check", "-file=f", "-format=xml"], 'bad value "xml": expected json, jsonc, yaml, toml'],
  [["check", "-file=f", "-var=a"], 'flag -var: bad variable "a": expected name=value'],
  [["check", "-file=f", "-var=a.b=1"], 'flag -var: bad variable "a.b=1": expected name=value'],
  [["check", "-file=f", "-var=a=1", "-var=a=2"], "flag -var: variable a is given twice"],
  [["check", "-file=-", "-vars=-"], "flags -file and -vars both read stdin"],
  [["keygen", "-sign", "-sign"], "flag -sign is given twice: give it once"],
  [["check", "-file=f", "-nodes=a", "-nodes="], "flag -nodes: the node list"],
  [
    ["check", "-file=f", ...Array.from({ length: 65 }, () => "-target=a=b")],
    "flag -target: the target has over 64 conditions",
  ],
  [
    ["check", "-file=f", ...Array.from({ length: 10_001 }, (_, index) => `-nodes=${index}`)],
    "flag -nodes: the node list has 10001 names; maximum 10000",
  ],
  [["check", "-file=f", "-strict", "-no-wait"], "flag -strict needs results: leave out -no-wait"],
  [["results", "-strict"], "flag -strict needs the results of one batch: give its id"],
  [["local-check", "-file=f", "-strict"], "flag -strict does not apply to local-check"],
  [["status", "-watch", "-quiet"], "flag -watch shows every change: leave out -quiet"],
  [["silence", "add", "-nodes=a"], "silence add needs -for"],
  [["silence", "list", "-check=a"], "flag -check does not apply to silence list"],
  [["schedule"], "command schedule needs a subcommand: expected add, list,"],
  [["schedule", "pause"], "schedule pause needs the NAME of a schedule"],
  [["schedule", "remove", "base", "-nodes=a"], "flag -nodes does not apply to schedule remove"],
  [SCHEDULE_ADD, "schedule add needs either -every DURATION or -cron EXPRESSION"],
  [[...SCHEDULE_ADD, "-every=500ms"], "flag -every: 500ms is out of range"],
  [[...SCHEDULE_ADD, "-every=1m", "-time-zone=CET"], "flag -time-zone needs -cron"],
  [["ls", "-o=json", "-output=text"], "flag -o is short for -output"],
  [["results", "-o=junit"], "needs the results of checks: give the id of a batch"],
  [["schedule", "list", "a"], 'use "schedule show NAME"'],
  [["help", "revoke"], 'it is a subcommand; see "gcheck help token"'],
];

Deno.test("an error in gcheck's command line is one line that names the flag, with status 2", () => {
  for (const [args, expected] of REFUSED) {
    const error = assertThrows(() => parseClientArguments(args), UsageError);
    assertStringIncludes(error.message, expected);
    assertEquals(error.message.split("\n").length, 1);
    assertEquals(error.exitCode, 2);
  }
});

Deno.test("-y and --json are short forms, but not as a value or within a command", () => {
  const parse = (line) => parseClientArguments(line.split(" "));
  assertEquals(parse("deploy -y a --json"), parse("deploy -yes a -output json"));
  assertEquals(parse("--json ls"), parse("ls -o json"));
  assertEquals(parse("run apt -y --json").words, ["apt", "-y", "--json"]);
  assertEquals(parse("deploy a -comment -y"), parse("deploy a -comment=-y"));
  assertThrows(() => parse("deploy a -y=false"), Error, "use -yes");
});

Deno.test("every command accepts -sign and -trusted-keys, so that one alias fits all", () => {
  const lines = Object.entries(COMMANDS).filter(([name]) => takesFlag(name, "server"))
    .flatMap(([name, { steps }]) => Object.keys(steps ?? { "": 0 }).map((step) => [name, step]));
  const outcomeOf = (words) => {
    try {
      return parseClientArguments(words.filter(Boolean));
    } catch (error) {
      return error.message;
    }
  };
  for (const [name, step] of lines) {
    for (const argument of ["", "x"]) {
      const parsed = outcomeOf(["-sign", "key", "-trusted-keys", "list", name, step, argument]);
      if (typeof parsed === "string") assertNotMatch(parsed, /flag -(sign|trusted-keys)/);
      else assertEquals(parsed.signKeyFile, takesFlag(name, "sign") ? "key" : undefined, name);
    }
  }
});
