/**
 * Asks sshd in which files it looks for the keys of a user (`AuthorizedKeysFile` in sshd_config(5)).
 * @module
 */
import { join } from "@std/path";
import type { User } from "../../../base/platform/accounts.ts";
import type { Outcome } from "../../../model/check.ts";
import type { ProbeContext } from "../../check_type.ts";
import { smallFile } from "../../probes/small_file.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import { type AuthorizedKey, parseKey } from "./authorized_keys.ts";

/**
 * Prints the settings for the user `$1`, and `varies` if they may depend on the connection. `-G` needs a
 * recent sshd, and `-T` needs its directory in /run.
 */
const SETTINGS = `${TOOL_ENVIRONMENT}
  { sshd -G -C "user=$1" || sshd -T -C "user=$1"; } 2>/dev/null | grep -i '^authorizedkeys' || exit
  ! grep -qisE '^[[:space:]]*match[[:space:]].*(address|host|localport)' \\
    /etc/ssh/sshd_config /etc/ssh/sshd_config.d/* || echo varies`;

/**
 * The outcome if the files in `~/.ssh` are as wanted, but sshd uses other ones. It is no failure, because no
 * repair helps. Returns `undefined` also if sshd is not installed or does not answer. Rejects with `HostError`.
 */
export async function judgeKeyFiles(
  user: User,
  { keys, only }: { readonly keys: readonly AuthorizedKey[]; readonly only: boolean },
  context: ProbeContext,
): Promise<Outcome | undefined> {
  const { output } = await context.host.inspect(SETTINGS, { ...context, args: [user.name] });
  const setting = /^authorizedkeysfile (.+)$/im.exec(output)?.[1];
  // Neither a name with a blank nor a pattern can be resolved from this output.
  if (setting === undefined || /["*?[]/.test(setting)) return undefined;
  const tokens: Record<string, string> = { h: user.home, u: user.name, U: `${user.id}`, "%": "%" };
  const paths = setting.split(" ").filter((each) => each !== "none").map((each) => {
    const path = each.replace(/^~\//, "").replace(/%(.)/g, (token, key) => tokens[key] ?? token);
    return join(path.startsWith("/") ? "/" : user.home, path);
  });
  const managed = ["", "2"].map((suffix) => join(user.home, `.ssh/authorized_keys${suffix}`));
  const report = (problem: string, isCertain: boolean): Outcome => {
    const reason =
      `user ${user.name}: ${problem}; manage the files that sshd reads with file_equals`;
    return isCertain ? { status: "error", reason } : { status: "warning", reason, noAction: true };
  };
  const varies = /^varies$/m.test(output);
  if (keys.length > 0 && !paths.includes(managed[0]!)) {
    const hasCommand = /^authorizedkeyscommand (?!none$)/im.test(output);
    const problem = `sshd does not read ${managed[0]}, since its AuthorizedKeysFile is ${setting}`;
    return report(problem, !varies && !hasCommand);
  }
  for (const path of only ? paths.filter((each) => !managed.includes(each)) : []) {
    const lines = new TextDecoder().decode(await smallFile(path, context)).split("\n");
    const isUnwanted = (line: string) => {
      const key = line.trim().startsWith("#") ? undefined : parseKey(line.trim());
      return key !== undefined && !keys.some(({ fingerprint }) => fingerprint === key.fingerprint);
    };
    if (lines.some(isUnwanted)) return report(`sshd also accepts other keys from ${path}`, !varies);
  }
  return undefined;
}
