/**
 * Finds passwords in the arguments of a program when the flag's name does not reveal them. For example, `-p`
 * may be a port, a priority or a password, and only a user name next to it shows which.
 * @module
 */

/** Returns the replacement for a password. */
type Replace = (password: string) => string;

/** How deep a command may be quoted within others. */
const NESTING_MAX = 2;
/** A word of the shell with its quotes and templates, or what ends a command. */
const TOKEN = /(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|\{\{[^{}]*\}\}|[^\s;&|'"\\])+|\\\n|[;&|\n]/g;
const USER_FLAG = /^(?:-[uU]|--(?:[a-z]+-)?(?:user|username|login))/;
const PASSWORD_FLAG = /^--(?:[a-z]+-)?(?:pass|pwd?)$/;
/** Programs, and the flag by which each takes a password. */
const OWN_FLAGS: readonly (readonly [RegExp, string])[] = [
  [/(?:^|\/)(?:redis|valkey|keydb)-(?:cli|benchmark)$/, "-a"],
  [/(?:^|\/)ldap(?:search|whoami|compare|add|modify|delete)$/, "-w"],
  [/(?:^|\/)(?:ipmitool|sqlcmd|mosquitto_[ps]ub)$/, "-P"],
];
/** The flags that take `user:password`. */
const CREDENTIALS_FLAG = /^(?:-[uUa]|-auth|--(?:[a-z]+-)?(?:user|auth|authorization|credentials))$/;
const CREDENTIALS = /^(['"]?)([\w.@-]+):(.+)\1$/s;
/** `user:password@host`, if it is not a URL, a mail address or a container image. */
const DATA_SOURCE = /^(['"]?(?!mailto:|sip:)[\w.-]+:)([^\s/]+)(@(?!sha\d+:)[^@]+)$/;
/** A port, a range or a mapping of ports, a flag, a path or an expansion. */
const NO_PASSWORD =
  /^['"]?(?:\d{1,5}|[\d.]*\d[,:-][\d,:-]*)(?:\/\w+)?['"]?$|^(?:[-/(<>]|"?[$`]|\{\{(?!secrets|env))/;
/** The programs whose `-u` and `-p` are something else; `docker login` is not among them. */
const OTHER_MEANING =
  /(?:^|\/)(?:sudo|doas|runuser|su|env|journalctl|systemctl|systemd-run|ps|top|ss|lsof|nc|diff|rsync|cp|chpst|run|exec|create)$/;

/** The arguments of a program, with their passwords replaced. */
export function inArguments(words: readonly string[], replace: Replace): string[] {
  // A word that is neither a flag nor the value of one begins the arguments of another program.
  const result: string[] = [];
  let start = 0;
  for (let end = 1; end <= words.length; end++) {
    if (end < words.length && [words[end]!, words[end - 1]!].some(isFlag)) continue;
    for (const word of ofProgram(words.slice(start, end), replace)) result.push(word);
    start = end;
  }
  return result;
}

/** A shell command, with the passwords among the arguments of its programs replaced. */
export function inShellArguments(command: string, replace: Replace, depth = 0): string {
  const commands: string[][] = [[]];
  for (const [token] of command.matchAll(TOKEN)) {
    if (/^[;&|\n]$/.test(token)) commands.push([]);
    else if (token !== "\\\n") commands.at(-1)!.push(token);
  }
  const words = commands.flatMap((each) => inArguments(each, replace)).values();
  return command.replace(TOKEN, (token) => {
    if (/^(?:[;&|]|\\?\n)$/.test(token)) return token;
    const word = words.next().value!;
    if (depth === NESTING_MAX) return word;
    // The command of `sh -c` or `ssh`.
    const [, quote, inner] = /^(['"])(\S+ .*)\1$/s.exec(word) ?? [];
    return inner === undefined ? word : quote + inShellArguments(inner, replace, depth + 1) + quote;
  });
}

function isFlag(word: string): boolean {
  return /^--?\w/.test(word);
}

/** `words` are a program or a subcommand, and its flags. */
function ofProgram(words: readonly string[], replace: Replace): string[] {
  const isOther = OTHER_MEANING.test(words[0]!);
  const takesPassword = /(?:^|\/)sshpass$/.test(words[0]!) ||
    (!isOther && words.some((word) => USER_FLAG.test(word)));
  const ownFlag = OWN_FLAGS.find(([program]) => words.some((word) => program.test(word)))?.[1];
  const hidden = (text: string) => NO_PASSWORD.test(text) ? text : replace(text);
  return words.map((word, index) => {
    const [, own, ownValue] = /^(--[\w-]+)=(.+)$/s.exec(word) ?? [];
    const [flag, value] = own ? [own, ownValue!] : [words[index - 1] ?? "", word];
    const head = own ? `${own}=` : "";
    const isPassword = PASSWORD_FLAG.test(flag) || flag === ownFlag ||
      (flag === "-p" && takesPassword);
    if (isPassword) return head + hidden(value);
    const [, before, password, after] = DATA_SOURCE.exec(value) ?? [];
    if (password !== undefined) return head + before + hidden(password) + after;
    const [, quote, user, second] = CREDENTIALS.exec(value) ?? [];
    if (second === undefined || isOther || !CREDENTIALS_FLAG.test(flag)) return word;
    return `${head}${quote}${user}:${hidden(second)}${quote}`;
  });
}
