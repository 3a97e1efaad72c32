/**
 * Guesses whether a command of `run` needs a terminal. A console without one reads the end of its input, and exits
 * with 0.
 * @module
 */

/** The options of a client that only say where and how it connects, and the name of a database. */
const CONNECTION = String
  .raw`(?: (?:-[UuhpPdD]\S*|--(?:user|username|host|port|dbname|database|password)\S*|[^-\s]\S*))*`;

/** Consoles without a script or a query, and programs that fill the screen. */
const INTERACTIVE = new RegExp(`^(?:${
  [
    String
      .raw`(?:(?:ba|da|z|a|fi)?sh|python[\d.]*|node|irb|redis-cli|mongosh)(?: -[il]+| --login)*`,
    String.raw`(?:psql|mysql|mariadb)${CONNECTION}`,
    String.raw`rails (?:c|console|db|dbconsole)(?: -.*)?`,
    String.raw`(?:python[\d.]* )?(?:\S*/)?manage\.py (?:db)?shell`,
    String.raw`php (?:\S*/)?artisan tinker`,
    String.raw`top|htop|(?:vim?|nano)(?: [^-+\s]\S*)*`,
  ].join("|")
})$`);

/** What runs the rest of its arguments as a command. `#` stands for a quoted word. */
const WRAPPER = new RegExp(`^(?:${
  [
    String.raw`\w+=\S*|exec|bundle exec|sudo(?: -[a-zA-Z]*[ug] \S+| -[a-zA-Z]*[^ug\s])*`,
    String.raw`(?:docker|docker-compose|podman)(?: \S+)*? (?:exec|run)` +
    String.raw`(?: (?:-[euvw]|--(?:env|env-file|index|name|network|user|volume|workdir)) \S+` +
    String.raw`| --[a-z-]+=\S+| -[it]+| --(?:rm|no-deps|interactive|tty))* [^-\s]\S*`,
  ].join("|")
}) `);

/** The name of the first program of a command line that would wait for a person; undefined if there is none. */
export function findTerminalProgram(words: readonly string[]): string | undefined {
  const line = words.length === 1
    ? words[0]!.replace(/\\\n|(?<=\|)\s+/g, " ").replace(/'[^']*'|"(?:[^"\\]|\\.)*"/gs, "#")
    : words.map((word) => word.replace(/[\s;&|<]/g, "#")).join(" ");
  // The lines of a here-document are no commands.
  if (line.includes("<<")) return undefined;
  return line.split(/&&|\|\||[;\n]/).filter((command) => !/[|<]/.test(command))
    .map((command) => unwrap(command.trim().replace(/\s+/g, " ")))
    .find((command) => INTERACTIVE.test(command))?.split(" ")[0];
}

/** Removes the wrappers of a command, and the folder of its program. */
function unwrap(command: string): string {
  const bare = command.replace(/^[^\s=]*\//, "");
  const inner = bare.replace(WRAPPER, "");
  return inner === bare ? bare : unwrap(inner);
}
