/**
 * Compares the links of an enabled unit with its `[Install]` section. `systemctl is-enabled` is content with any
 * link, also with one that an earlier version of that section has made.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "./programs.ts";

/** The folder in which `systemctl enable` makes its links. */
export const LINK_FOLDER = "/etc/systemd/system";

/** The suffix of the folder in which each setting makes its link. */
const SUFFIXES = { WantedBy: "wants", RequiredBy: "requires", UpheldBy: "upholds" };

/** Prints the links to the unit `$1` in the folders of other units, and those of the further names that exist. */
const LINKS_SCRIPT = `
  unit=$1
  shift
  for folder in ${LINK_FOLDER} /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
    for link in "$folder"/*.wants/"$unit" "$folder"/*.requires/"$unit" "$folder"/*.upholds/"$unit"; do
      [ ! -L "$link" ] || printf '%s\\n' "$link"
    done
    for alias; do
      if [ -L "$folder/$alias" ] || [ -e "$folder/$alias" ]; then printf '%s\\n' "$folder/$alias"; fi
    done
  done
`;

/** How the links of a unit differ from its `[Install]`. The paths are relative to `LINK_FOLDER`. */
export interface LinkDifference {
  readonly missing: readonly string[];
  /** The links in the folders of other units that the section does not ask for. */
  readonly outdated: readonly string[];
}

/** The first missing link that a boot needs. A unit starts without the link of an alias. */
export function findMissingBootLink(links: LinkDifference | undefined): string | undefined {
  return links?.missing.find((link) => link.includes("/"));
}

/** Compares the links of a unit; undefined if none is missing. Rejects with `HostError`. */
export async function compareLinks(
  unit: string,
  context: ProbeContext,
): Promise<LinkDifference | undefined> {
  const { stdout: text } = await runScript('systemctl cat -- "$1"', [unit], context);
  const all = listInstallLinks(unit, text);
  // Only systemd can expand the other specifiers, and choose the instance of a template.
  const wanted = all.filter((link) => !/%|@\./.test(link));
  if (wanted.length === 0) return undefined;
  const aliases = wanted.filter((link) => !link.includes("/"));
  const output = await runScript(LINKS_SCRIPT, [unit, ...aliases], context);
  if (output.code !== 0) throw programError(`the links of ${unit} are not known`, output);
  const paths = nonBlankLines(output.stdout);
  const missing = wanted.filter((link) => !paths.some((path) => path.endsWith(`/${link}`)));
  if (missing.length === 0) return undefined;
  const own = paths.filter((path) => path.startsWith(`${LINK_FOLDER}/`))
    .map((path) => path.slice(LINK_FOLDER.length + 1));
  const isComplete = wanted.length === all.length;
  return { missing, outdated: isComplete ? own.filter((link) => !wanted.includes(link)) : [] };
}

/** The links that `systemctl enable` makes for a unit whose file and drop-ins have this text. */
export function listInstallLinks(unit: string, text: string): string[] {
  const instance = /@(.+)\.\w+$/.exec(unit)?.[1] ?? "%i";
  const readNames = (key: string) =>
    readUnitList(text, "Install", key).flatMap(({ value }) => value.split(/\s+/))
      .map((name) => name.replace(/^(["'])(.*)\1$/, "$2").replaceAll("%i", instance))
      .filter((name) => /^[\w%:.@\\-]+\.[a-z]+$/.test(name));
  const dependencies = Object.entries(SUFFIXES).flatMap(([key, suffix]) =>
    readNames(key).map((name) => `${name}.${suffix}/${unit}`)
  );
  // systemd ignores an alias of another type.
  const type = unit.slice(unit.lastIndexOf("."));
  const aliases = readNames("Alias").filter((name) => name.endsWith(type));
  return [...new Set([...dependencies, ...aliases])];
}

/**
 * Reads the settings of a section that add to one list. `keys` is a regular expression for their names. An empty
 * value clears the list.
 */
export function readUnitList(
  text: string,
  section: string,
  keys: string,
): { readonly key: string; readonly value: string }[] {
  const setting = new RegExp(`^(${keys})\\s*=\\s*(.*)`);
  const lines = text.replace(/^\s*[#;].*\n?/gm, "").replace(/\\\r?\n/g, " ").split("\n");
  let list: { key: string; value: string }[] = [];
  let isInside = false;
  for (const line of lines.map((each) => each.trim())) {
    if (line.startsWith("[")) isInside = line === `[${section}]`;
    const [, key, value = ""] = setting.exec(line) ?? [];
    if (!isInside || key === undefined) continue;
    if (value === "") list = [];
    else list.push({ key, value });
  }
  return list;
}
