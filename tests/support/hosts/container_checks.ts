/**
 * Differential tests in a container: the outcomes of `gcheck local-check` beside the answers of the
 * container's own tools.
 * @module
 */
import { assertEquals } from "@std/assert";
import type { FieldValues } from "../../../lib/checks/check_type.ts";
import { Container, type ContainerOptions, missingForContainer } from "./container.ts";
import { unpack } from "./debian_root.ts";
import type { CommandLine } from "../process.ts";
import { commandOf } from "../programs.ts";

const missing = await missingForContainer();

/** Defines a test that gets a new container. */
export function containerTest(
  name: string,
  body: (container: Container, test: Deno.TestContext) => Promise<void>,
  options: ContainerOptions = {},
): void {
  Deno.test({
    name: missing === undefined ? name : `${name} (needs ${missing})`,
    ignore: missing !== undefined,
    async fn(test) {
      await using container = await Container.start(options);
      await body(container, test);
    },
  });
}

/** A check, and its outcome: `pass`, `fail`, `error`, or an expression for `OUTCOME: REASON`. A line of its output may follow. */
export type Row = readonly [FieldValues, string | RegExp, string?];

/** The outcome of a check that passes if the tool says yes. */
export function passIf(yes: boolean): string {
  return yes ? "pass" : "fail";
}

/** Whether a shell command exits with 0 in the container. */
export async function succeeds(container: Container, command: string): Promise<boolean> {
  return (await container.run({ program: "/bin/sh", args: ["-c", command] })).code === 0;
}

/** Runs checks as one batch and asserts their outcomes. `wrap` changes how gcheck is started. */
export async function assertRows(
  container: Container,
  rows: readonly Row[],
  wrap: (line: CommandLine) => CommandLine = (line) => line,
): Promise<void> {
  const checks = rows.map(([fields], index) => [`row ${index}`, { timeout: "2m", ...fields }]);
  const flags = ["-file", "-", "-format", "json", "-output", "jsonl", "local-check"];
  const input = JSON.stringify(Object.fromEntries(checks));
  const { stdout, stderr } = await container.run(wrap(commandOf("gcheck", flags)), input);
  const results = stdout.split("\n").filter((line) => line !== "").map((line) => JSON.parse(line));
  assertEquals(results.filter(({ check }) => check).length, rows.length, stderr + stdout);
  const wrong = rows.flatMap(([fields, expected, line], index) => {
    const result = results.find(({ check }) => check === `row ${index}`);
    if (line !== undefined && !result?.output?.split("\n").includes(line)) {
      return [`${JSON.stringify(fields)} prints ${result?.output}; expected ${line}`];
    }
    const found = `${result?.status}: ${result?.reason ?? ""}`;
    const isRight = expected instanceof RegExp ? expected.test(found) : expected === result?.status;
    return isRight ? [] : [`${JSON.stringify(fields)} is ${found}; expected ${expected}`];
  });
  assertEquals(wrong, []);
}

/** Shell functions that build packages of rpm and pacman in /repos. */
export const MAKE_PACKAGES = `
  mkdir -p /repos && cd /repos
  # make_rpm NAME [EPOCH:]VERSION-RELEASE [ARCH]: prints the path of the package.
  make_rpm() {
    version=\${2#*:}
    {
      case $2 in *:*) echo "Epoch: \${2%%:*}" ;; esac
      printf '%s\\n' "Name: $1" "Version: \${version%-*}" "Release: \${version##*-}" "Summary: x" \\
        "License: MIT" "Provides: virtual-$1" %description x %files
    } >spec
    rpmbuild -bb --target "\${3:-noarch}" --define '_rpmdir /repos' spec | sed -n 's/^Wrote: //p'
  }
  # make_pacman NAME VERSION: prints the path of the package.
  make_pacman() {
    printf '%s\\n' "pkgname = $1" "pkgver = $2" "arch = any" "provides = virtual-$1" >.PKGINFO
    tar czf "/repos/$1-$2-any.pkg.tar.gz" .PKGINFO && echo "/repos/$1-$2-any.pkg.tar.gz"
  }
`;

/** Shell commands that make rpm the package manager of a container. */
export const USE_RPM = `
  rm /var/lib/dpkg/status
  mkdir -p /etc/rpm
  echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros
  rpm --initdb
`;

/** Shell commands that make pacman the package manager of a container. */
export const USE_PACMAN = `
  ${unpack("makepkg")}
  rm /var/lib/dpkg/status
  mkdir -p /var/lib/pacman
  printf '%s\\n' '[options]' 'SigLevel = Never' >/etc/pacman.conf
`;
