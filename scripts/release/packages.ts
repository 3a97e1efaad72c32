/**
 * Writes the .deb and the .rpm of a target with nfpm.
 * @module
 */
import { dirname, join } from "@std/path";
import { gzipSync } from "node:zlib";
import { VERSION } from "../../lib/base/version.ts";
import { NEEDRESTART_FILE, NEEDRESTART_TEXT } from "../../lib/cli/service_unit.ts";
import { outputOf } from "../build/steps.ts";
import { DOCUMENTS } from "./installed_files.ts";
import type { Target } from "./targets.ts";

// 2.49.2 requires an untagged commit of github.com/anchore/ar, which not every module proxy serves.
const NFPM = "github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1";
const REVISION = "1";
/** The runtime links to symbols of this version. */
const GLIBC_MIN = "2.27";
const SUMMARY = "checks and repairs on every machine of a cluster, without a server";
const DESCRIPTION = `Gossip carries a file of checks from any node to all others. Each node runs
the checks, repairs what fails, and reports. Schedules repeat the checks, and
send alerts.

The package has the daemon gossipcheckd and the client gcheck.`;

/** What the packages of a target are made of. */
export interface PackageSource {
  readonly target: Target;
  /** The folder that `writeTree` has filled, and the paths in it. */
  readonly tree: string;
  readonly paths: readonly string[];
  /** The path of nfpm. */
  readonly nfpm: string;
}

/** Builds nfpm into a folder and returns its path. Raises `BuildError`. */
export async function installNfpm(folder: string): Promise<string> {
  await outputOf("go", ["install", NFPM], { GOBIN: folder });
  return join(folder, "nfpm");
}

/** Both formats demand a maintainer with an address. */
function maintainer(): string {
  return Deno.env.get("GOSSIPCHECK_MAINTAINER") ||
    "the gossipcheck authors <no-address@gossipcheck.invalid>";
}

function debianChangelog(): string {
  const date = new Date().toUTCString().replace("GMT", "+0000");
  return `gossipcheck (${VERSION}-${REVISION}) stable; urgency=medium\n\n` +
    `  * Release ${VERSION}; see CHANGELOG.md.\n\n -- ${maintainer()}  ${date}\n`;
}

/** The entries of nfpm's `contents` for the files of the tree, and for the folders that are its own. */
function contentsOf({ tree, paths }: PackageSource): object[] {
  const ownFolders = (path: string): string[] =>
    dirname(path).includes("gossipcheck") ? [...ownFolders(dirname(path)), dirname(path)] : [];
  const folders = [...new Set(paths.flatMap(ownFolders))];
  const files = paths.flatMap((path): object[] => {
    const [src, dst] = [join(tree, path), `/usr/${path}`];
    if (Deno.lstatSync(src).isSymlink) {
      return [{ src: Deno.readLinkSync(src), dst, type: "symlink" }];
    }
    if (!path.startsWith("share/zsh/")) return [{ src, dst }];
    const ofDebian = dst.replace("site-functions", "vendor-completions");
    return [{ src, dst, packager: "rpm" }, { src, dst: ofDebian, packager: "deb" }];
  });
  return [
    ...[...folders.map((path) => `/usr/${path}`), "/etc/gossipcheck", "/etc/gossipcheck/config.d"]
      .map((dst) => ({ dst, type: "dir", file_info: { mode: 0o755 } })),
    ...files,
  ];
}

/** Writes both packages to a folder, and returns their names. Raises `BuildError`. */
export async function writePackages(folder: string, source: PackageSource): Promise<string[]> {
  const { target, tree, nfpm } = source;
  const [configuration, changelog] = [`${tree}.json`, `${tree}.changelog.gz`];
  await Deno.writeFile(changelog, gzipSync(debianChangelog(), { level: 9 }));
  const ofDebian = [
    { src: changelog, dst: `/usr/${DOCUMENTS}/changelog.Debian.gz` },
    { src: "packaging/lintian-overrides", dst: "/usr/share/lintian/overrides/gossipcheck" },
  ].map((entry) => ({ ...entry, packager: "deb", file_info: { mode: 0o644 } }));
  const needrestart = {
    src: `${tree}.needrestart`,
    dst: NEEDRESTART_FILE,
    type: "config|noreplace",
  };
  await Deno.writeTextFile(needrestart.src, NEEDRESTART_TEXT);
  const scripts = ["postinstall", "preremove", "postremove"];
  const settings = {
    name: "gossipcheck",
    version: VERSION,
    release: REVISION,
    arch: target.deb,
    section: "admin",
    priority: "optional",
    license: "MIT",
    maintainer: maintainer(),
    description: `${SUMMARY}\n${DESCRIPTION}`,
    contents: [...contentsOf(source), ...ofDebian, { ...needrestart, file_info: { mode: 0o644 } }],
    scripts: Object.fromEntries(scripts.map((name) => [name, `packaging/${name}.sh`])),
    rpm: { buildhost: "localhost" },
    overrides: {
      deb: { depends: [`libc6 (>= ${GLIBC_MIN})`, "libgcc-s1 | libgcc1"] },
      rpm: { depends: ["/bin/sh", `glibc >= ${GLIBC_MIN}`, "libgcc_s.so.1()(64bit)"] },
    },
  };
  await Deno.writeTextFile(configuration, JSON.stringify(settings));
  const names = [
    `gossipcheck_${VERSION}-${REVISION}_${target.deb}.deb`,
    `gossipcheck-${VERSION}-${REVISION}.${target.rpm}.rpm`,
  ];
  for (const name of names) {
    await outputOf(nfpm, [
      "package",
      `--config=${configuration}`,
      `--target=${join(folder, name)}`,
    ]);
  }
  return names;
}
