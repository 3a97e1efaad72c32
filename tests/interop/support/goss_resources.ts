/**
 * Random resources of Goss about this machine, each with one attribute beside the one that it needs.
 * @module
 */
import type { FieldValue } from "../../../lib/model/check.ts";
import { randomMatcher } from "./goss_matchers.ts";
import type { SeededRandom } from "../../sim/simulator/time.ts";

type Fields = Readonly<Record<string, FieldValue>>;

/** One resource of a Goss file. */
export interface GossResource {
  /** The section: `file`. */
  readonly type: string;
  /** Its key there. */
  readonly key: string;
  readonly attributes: Fields;
}

/** Something on this machine, and what Goss finds there. */
export interface Thing {
  readonly type: string;
  /** The attributes that name it, and the one that Goss needs. */
  readonly named: Fields;
  /** The others. */
  readonly found: Fields;
}

/** Files under `folder`, which it writes, and what every Linux has. */
export async function thingsHere(folder: string): Promise<readonly Thing[]> {
  const text = "listen 80\nserver_name a;\n\n# nginx 1.24.0\n";
  await Deno.writeTextFile(`${folder}/web.conf`, text, { mode: 0o640 });
  await Deno.chmod(`${folder}/web.conf`, 0o640);
  await Deno.symlink("web.conf", `${folder}/link`);
  const owner = { owner: "root", group: "root", uid: 0, gid: 0 };
  const file = (path: string, found: Fields) => ({
    type: "file",
    named: { path, exists: true },
    found,
  });
  return [
    file(`${folder}/web.conf`, { ...owner, mode: "0640", size: text.length, filetype: "file" }),
    file(`${folder}/web.conf`, { contents: text }),
    file(`${folder}/link`, { "linked-to": "web.conf", filetype: "symlink" }),
    file(folder, { ...owner, mode: "0700", filetype: "directory" }),
    file(`${folder}/none`, { ...owner, mode: "0640", contents: "" }),
    {
      type: "user",
      named: { username: "root", exists: true },
      found: { uid: 0, gid: 0, home: "/root", groups: ["root"] },
    },
    { type: "user", named: { username: "nobody-here", exists: true }, found: { uid: 0 } },
    { type: "group", named: { groupname: "root", exists: true }, found: { gid: 0 } },
    {
      type: "command",
      named: { exec: "printf 'foo 1\\n15\\n'; printf warn >&2; exit 3", "exit-status": 3 },
      found: { "exit-status": 3, stdout: "foo 1\n15\n", stderr: "warn" },
    },
    { type: "command", named: { exec: "echo 15", "exit-status": 0 }, found: { stdout: "15" } },
    { type: "kernel-param", named: { name: "kernel.ostype" }, found: { value: "Linux" } },
    {
      type: "kernel-param",
      named: { name: "net.ipv4.ip_local_port_range" },
      found: { value: "32768\t60999" },
    },
    {
      type: "mount",
      named: { mountpoint: "/proc", exists: true },
      found: { source: "proc", filesystem: "proc", opts: ["rw", "nosuid"], "vfs-opts": ["rw"] },
    },
    { type: "mount", named: { mountpoint: "/nothing", exists: true }, found: { source: "a" } },
    { type: "process", named: { comm: "nothing-runs" }, found: { running: false } },
    { type: "package", named: { name: "bash", installed: true }, found: { versions: ["5.2"] } },
    { type: "package", named: { name: "no-such" }, found: { installed: false } },
  ];
}

/** Matchers of attributes that take few values; others are refused when the file is loaded. */
const CHOICES: Readonly<Record<string, readonly FieldValue[]>> = {
  mode: ["0640", "0700", 640, { not: "0640" }, { or: ["0600", "0640"] }, { "have-prefix": "06" }],
  running: [true, false, { not: true }, { equal: false }],
  installed: [true, false, { not: true }, { equal: false }],
};

/** A random resource about one of `things`; it has no key yet. */
export function randomResource(
  random: SeededRandom,
  things: readonly Thing[],
): Omit<GossResource, "key"> {
  const { type, named, found } = random.pick(things);
  // Goss fails to look for a mount that is not there.
  if ("exists" in named && type !== "mount" && random.chance(0.1)) {
    return { type, attributes: { ...named, exists: random.chance(0.5) } };
  }
  const attribute = random.pick(Object.keys(found));
  const choices = CHOICES[attribute];
  const matcher = choices ? random.pick(choices) : matcherOf(random, found[attribute]!);
  return { type, attributes: { ...named, [attribute]: matcher } };
}

function matcherOf(random: SeededRandom, value: FieldValue): FieldValue {
  for (;;) {
    const matcher = randomMatcher(random, value);
    // The real Goss crashes if a text stands for a number, and finds no list of texts equal.
    const isKnownFault = (typeof value === "number" && typeof matcher === "string") ||
      JSON.stringify(matcher).includes('"equal":[');
    if (!isKnownFault) return matcher;
  }
}
