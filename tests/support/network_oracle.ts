/**
 * Runs network checks and real tools side by side. Servers, checks and tools share network, mount and
 * PID namespaces of their own: they use fixed ports, reach nothing else, and end together.
 * @module
 */
import { assertEquals } from "@std/assert";
import { join } from "@std/path";
import type { FieldValues } from "../../lib/checks/check_type.ts";
import { runCommand } from "./process.ts";
import { commandOf, elsewhere, PROJECT } from "./programs.ts";
import { hasPrograms } from "./hosts/service_servers.ts";
import { inTemporaryFolder } from "./temporary_folder.ts";

/** One state, with a check and a tool that look at it. */
export interface Row {
  readonly name: string;
  /** `$PWD` in a text stands for the folder of the scene. */
  readonly check: FieldValues;
  /** The outcome, perhaps with a part of the reason: `pass`, `fail: expired`. */
  readonly outcome: string;
  /** A shell command that succeeds if and only if the check should pass. */
  readonly tool?: string | undefined;
  /** Set if the tool succeeds although the outcome is not pass, or the reverse. */
  readonly differs?: boolean;
}

/** The servers of a table. */
export interface Scene {
  /** Files of the folder, by name; `$PWD` in them stands for the folder. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  /** A shell script that starts the servers; it has the functions of `FUNCTIONS`. */
  readonly setup: string;
  /** Whether the tools run at the same time as the checks; by default they follow them. */
  readonly isConcurrent?: boolean;
}

const SCENE_TIMEOUT_MS = 240_000;

/** Names from the source code of the runtime, which no reason may show. */
const INTERNALS =
  /[A-Z][a-z]+[A-Z]\w+\(|Error\b|os error|internal error:|UNKNOWN|\bERR_|rustls|ext:/;

const FUNCTIONS = String.raw`
# Waits until a command succeeds.
await() {
  for _ in $(seq 600); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done
  echo "no success: $*" >&2; exit 1
}
listens() { ss -Hlntu "sport = :$1" | grep -q .; }
# Replaces a file of the machine by the standard input.
replace() { cat >"replaced.$(basename "$1")"; mount --bind "replaced.$(basename "$1")" "$1"; }
# Starts the servers of network_servers.py.
servers() { /usr/bin/python3 "$SUPPORT/network_servers.py" "$@" & }
P256='ec -pkeyopt ec_paramgen_curve:P-256'
CA='basicConstraints=critical,CA:TRUE'
WEB='subjectAltName=DNS:web.test'
# cert NAME ISSUER EXTENSIONS [FLAGS]: writes NAME.key, NAME.crt, and NAME.chain with its issuers
# below the root. The issuer - is the certificate itself. KEY and CN may be set.
cert() (
  name=$1 issuer=$2 extensions=$3; shift 3
  [ -e $name.key ] && key="-key $name.key" || key="-newkey ${"$"}{KEY:-$P256} -keyout $name.key"
  openssl req -new $key -nodes -subj "/CN=${"$"}{CN:-$name}" -out $name.csr
  [ $issuer = - ] && by="-signkey $name.key" || by="-CA $issuer.crt -CAkey $issuer.key"
  [ -z "$extensions" ] || { printf "$extensions\n" >$name.ext; by="$by -extfile $name.ext"; }
  openssl x509 -req -in $name.csr $by -days 400 "$@" -out $name.crt
  if [ $issuer = - ]; then : >$name.chain; else cat $name.crt $issuer.chain >$name.chain; fi
)
# Runs a program with a shifted clock: shifted +2d date.
shifted() (
  export FAKETIME=$1 LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1); shift; "$@"
)
`;

/** Registers a test that compares the rows of a scene; it is skipped without root or a program. */
export function oracleTest(
  name: string,
  programs: readonly string[],
  scene: Scene,
  rows: readonly Row[],
): void {
  const needed = ["unshare", "ip", "ss", ...programs];
  const canRun = Deno.uid() === 0 && hasPrograms(...needed) && hasLibraries();
  Deno.test({
    name: canRun
      ? name
      : `${name} (needs root and ${needed.join(", ")}, python3-aiosmtpd, libfaketime)`,
    ignore: !canRun,
    fn: () => inTemporaryFolder((folder) => compare(folder, scene, rows)),
  });
}

function hasLibraries(): boolean {
  const script = "ls /usr/lib/*/faketime/libfaketime.so.1 /usr/lib/python3/*/aiosmtpd";
  return new Deno.Command("/bin/sh", { args: ["-c", script] }).outputSync().success;
}

async function compare(folder: string, scene: Scene, rows: readonly Row[]): Promise<void> {
  const checks = Object.fromEntries(rows.map(({ check }, at) => [at, { timeout: "2m", ...check }]));
  const files = { ...scene.files, "checks.json": JSON.stringify(checks) };
  for (const [name, content] of Object.entries(files)) {
    const path = join(folder, name);
    if (typeof content !== "string") await Deno.writeFile(path, content);
    else await Deno.writeTextFile(path, content.replaceAll("$PWD", folder));
  }
  const tools = rows.map(({ tool }, at) =>
    tool === undefined
      ? ""
      : `if (${tool}) >${at}.log 2>&1 </dev/null; then echo ${at}; fi >>good &`
  );
  const script = [
    FUNCTIONS,
    "set -e; ip link set lo up; : >good",
    `{\n${scene.setup}\n} >&2`,
    `"$@" >results & checks=$!; ${scene.isConcurrent ? "" : "wait $checks || :"}`,
    `(\n${tools.join("\n")}\nwait)`,
    "wait $checks || :",
  ].join("\n");
  const flags = ["-file", "checks.json", "-output", "jsonl", "local-check"];
  const gcheck = elsewhere(commandOf("gcheck", flags), folder);
  const namespaces = ["--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"];
  const { code, stderr } = await runCommand(
    {
      program: "unshare",
      args: [...namespaces, "sh", "-c", script, "sh", gcheck.program, ...gcheck.args],
      directory: folder,
      environment: { ...gcheck.environment, SUPPORT: `${PROJECT}tests/support`, no_proxy: "" },
    },
    { timeoutMs: SCENE_TIMEOUT_MS },
  );
  assertEquals(code, 0, stderr.slice(-3_000));
  const lines = (name: string) => Deno.readTextFileSync(join(folder, name)).match(/.+/g) ?? [];
  const results = lines("results").map((line) => JSON.parse(line)).filter(({ check }) => check);
  assertEquals(results.length, rows.length, `${lines("results")[0]}\n${stderr.slice(-3_000)}`);
  const good = lines("good").map(Number);
  const wrong = rows.flatMap((row, at) => {
    const { status, reason = "" } = results.find(({ check }) => check === String(at));
    const [wanted, part = ""] = row.outcome.split(/: (.*)/);
    const problems: string[] = [];
    if (status !== wanted || !reason.includes(part) || INTERNALS.test(reason)) {
      problems.push(`${row.name}: ${status}: ${reason}; expected ${row.outcome}`);
    }
    const isGood = good.includes(at);
    if (row.tool !== undefined && (isGood !== (wanted === "pass")) !== (row.differs ?? false)) {
      const last = lines(`${at}.log`).at(-1) ?? "";
      problems.push(`${row.name}: the tool ${isGood ? "succeeds" : `fails: ${last}`}`);
    }
    return problems;
  });
  if (wrong.length > 0) throw new Error(`${wrong.length} differences:\n${wrong.join("\n")}`);
}
