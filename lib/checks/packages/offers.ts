/**
 * The versions of packages that the lists of apt, dnf and zypper offer.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import type { InstalledPackage } from "../probes/package_managers.ts";
import { nonBlankLines, runScript } from "../probes/programs.ts";
import { ask, captures, runQuery } from "./manager.ts";
import { queryZypper } from "./zypper.ts";

/** A version that can be installed, written as it would appear once installed. */
export interface PackageOffer extends InstalledPackage {
  /** Set if the manager says that it would take this one. */
  readonly isCandidate?: boolean;
}

/** How to find a package with one manager, and how to name it to `PACKAGE_SCRIPT`. */
export interface PackageCatalog {
  /**
   * The available versions of these names, possibly with other packages. Empty if there is no package index.
   * Rejects with `HostError`.
   */
  offers(names: readonly string[], context: ProbeContext): Promise<readonly PackageOffer[]>;
  /** The packages that provide a name. Rejects with `HostError`. */
  providers(name: string, context: ProbeContext): Promise<readonly string[]>;
  /** The operand for a package, in a version and an architecture if these are given. */
  operand(name: string, only: { version?: string; architecture?: string }): string;
}

const APT_SCRIPT = 'apt-cache -o APT::Cmd::Pattern-Only=true policy -- "$@"';
const DNF_SCRIPT = `dnf -q -C --setopt='*.skip_if_unavailable=1' repoquery --available \\
  --qf '%{name} %{epoch}:%{version}-%{release} %{arch}\\n' "$@"`;
const ZYPPER_SCRIPT =
  'zypper --xmlout --non-interactive --no-refresh search --details --match-exact -t package "$@"';

const joined = (separator: string, ...parts: (string | undefined)[]) =>
  parts.filter((part) => part !== undefined).join(separator);

/** By the name of the manager. */
export const CATALOGS: Readonly<Record<string, PackageCatalog>> = {
  apt: {
    async offers(names, context) {
      const blocks = (await ask("apt", APT_SCRIPT, names, context)).split(/^(?=\S)/m);
      return names.flatMap((text) => {
        const [name = "", architecture = ""] = text.split(":");
        // apt prints the name of a native package without its architecture.
        const [policy = ""] = [text, name]
          .flatMap((each) => blocks.filter((block) => block.startsWith(`${each}:\n`)));
        const candidate = /^ {2}Candidate: (\S+)/m.exec(policy)?.[1];
        // A negative priority forbids a version, and one without a repository is only in dpkg's status.
        const entries = policy.matchAll(
          /^ (?:\*\*\*| {3}) (\S+) \d+(?: \(phased \d+%\))?\n((?: {6,}.*\n)*)/gm,
        );
        return [...entries].filter(([, , sources]) => / Packages$/m.test(sources!))
          .map(([, version = ""]) => ({
            name,
            version,
            architecture,
            isCandidate: version === candidate,
          }));
      });
    },
    async providers(name, context) {
      const script = 'apt-cache -o APT::Cmd::Pattern-Only=true showpkg -- "$1"';
      const { stdout } = await runQuery(script, [name], context);
      const [, list = ""] = stdout.startsWith(`Package: ${name}\n`)
        ? stdout.split("Reverse Provides:")
        : [];
      return captures(list, /^([^\s:]+)\S* \d/gm);
    },
    operand: (name, { version, architecture }) =>
      joined("=", joined(":", name, architecture), version),
  },
  dnf: {
    async offers(names, context) {
      const labels = names.map((name) => name.replace(":", "."));
      // dnf fails if there is no package index, which gives an empty result.
      const { stdout } = await runScript(DNF_SCRIPT, labels, context);
      return nonBlankLines(stdout).flatMap((line) => {
        const [, name, version = "", architecture = ""] = /^(\S+) (?:0:)?(\S+) (\S+)$/.exec(line) ??
          [];
        return name === undefined || architecture === "src" ? [] : { name, version, architecture };
      });
    },
    async providers(name, context) {
      const script = `dnf -q -C --setopt='*.skip_if_unavailable=1' repoquery --available \\
        --whatprovides "$1" --qf '%{name}\\n'`;
      return captures((await runScript(script, [name], context)).stdout, /^(\S+)$/gm);
    },
    operand: (name, { version, architecture }) =>
      joined(".", joined("=", name, version), architecture),
  },
  zypper: {
    async offers(texts, context) {
      const names = [...new Set(texts.flatMap((text) => [text, text.replace(/[.:]\w+$/, "")]))];
      const { stdout } = await queryZypper(ZYPPER_SCRIPT, names, context);
      const entries = stdout.matchAll(
        /<solvable .*?name="([^"]+)".*? edition="([^"]+)" arch="([^"]+)" repository="(?!\(System)/g,
      );
      return Array.from(entries, ([, name = "", version = "", architecture = ""]) => ({
        name,
        version,
        architecture,
      }));
    },
    async providers(name, context) {
      const { stdout } = await queryZypper(ZYPPER_SCRIPT, ["--provides", name], context);
      return captures(stdout, /<solvable .*?name="([^"]+)"/g);
    },
    operand: (name, { version, architecture }) =>
      joined("=", joined(".", name, architecture), version),
  },
};
