/**
 * Compares the running kernel with the installed ones.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "./programs.ts";

/**
 * Prints the release and the version of the running kernel, whether its modules are there, the
 * version in the header of its image (only x86 has one), and the files of /boot.
 */
const SCRIPT = `
  release=$(uname -r) && echo "$release" && uname -v || exit
  if [ -d "/lib/modules/$release" ]; then echo modules; else echo none; fi
  image=/boot/vmlinuz-$release header=
  [ ! -r "$image" ] || header=$(head -c 65536 "$image" | tr -c ' -~' '\\n' | grep -F -m 1 "$release (")
  echo "\${header:-none}"
  [ ! -d /boot ] || ls /boot
`;

/** The name of an image: with its release, or without one as on Arch, Alpine and Raspberry Pi. */
const IMAGE = /^(?:vmlinu[xz]-(\d+\.\d.*)|vmlinu[xz]-(?!0-rescue).*|vmlinuz|kernel\w*\.img|Image)$/;

/**
 * Describes the installed kernel that waits for a reboot; `undefined` if none does. Rejects with
 * `HostError`, also if the running kernel is unrelated to the installed ones.
 */
export async function pendingKernel(context: ProbeContext): Promise<string | undefined> {
  const output = await runScript(SCRIPT, [], context);
  if (output.code !== 0) throw programError("the installed kernels cannot be listed", output);
  const [running = "", version = "", modules, header = "", ...files] = nonBlankLines(output.stdout);
  const images = files.map((file) => IMAGE.exec(file)).filter((found) => found !== null);
  const releases = images.flatMap(([, release]) => release ?? []);
  const related = releases.filter((release) => flavourOf(release) === flavourOf(running));
  const newest = related.sort(compareReleases).at(-1);
  if (newest !== undefined && compareReleases(newest, running) > 0) {
    return `kernel ${newest} (running: ${running})`;
  }
  if (header.includes(" #") && !header.includes(version)) return `a new build of kernel ${running}`;
  if (images.length === 0 || releases.includes(running) || modules === "modules") return undefined;
  // Manjaro's vmlinuz-6.6-x86_64 names a series, not a release.
  const unrelated = releases.find((release) => /^\d+\.\d+\./.test(release));
  if (related.length > 0 || unrelated === undefined) return `a kernel that replaced ${running}`;
  throw new HostError(
    `the running kernel ${running} is not of the kind in /boot (${unrelated}), so a reboot may ` +
      "not replace it",
  );
}

/**
 * The variant of a kernel, of which several may be installed: `cloud-amd64` of
 * `6.1.0-18-cloud-amd64`, `rpi-v8` of `6.6.31+rpt-rpi-v8`, `uek` of `5.15.0-200.el9uek.x86_64`.
 */
function flavourOf(release: string): string {
  const [, build = "", name] = /^[^-]*(?:-((?:r|rc|rpi)?\d[^-]*))?(?:-(.*))?$/.exec(release) ?? [];
  return name?.replace(/-r\d+\b/, "") ?? build.match(/uek|elrepo|\brt(?=\d)|\+\w+$/g)?.join() ?? "";
}

/**
 * Orders releases as rpm does: by runs of digits or letters, and digits are newer than letters, so
 * `553.22.el8` follows `553.el8`. A release candidate precedes its release.
 */
function compareReleases(one: string, other: string): number {
  const a = runsOf(one);
  const b = runsOf(other);
  const index = [...a, ""].findIndex((run, index) => run !== (b[index] ?? ""));
  if (index === -1) return 0;
  const [x = "", y = ""] = [a[index], b[index]];
  const rank = (run: string) => run === "rc" ? 0 : run === "" ? 1 : /\d/.test(run) ? 3 : 2;
  if (rank(x) !== rank(y)) return rank(x) - rank(y);
  return /\d/.test(x) ? Number(x) - Number(y) : x < y ? -1 : 1;
}

function runsOf(release: string): string[] {
  return release.match(/\d+|[a-z]+/gi) ?? [];
}
