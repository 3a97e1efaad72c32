/**
 * Logs in to a member with `ssh`, waits for its relay, and explains each way in which that fails.
 * @module
 */
import { StreamError, UnreachableError, type UnreachableReason } from "../../base/errors.ts";
import type { ByteStream } from "../../base/platform/runtime.ts";
import type { SshProcess } from "../../base/platform/ssh_process.ts";
import { printable } from "../../base/printable.ts";
import { RELAY_MESSAGE_MAX_BYTES, type RelayStatus, STATUS_MARK } from "./relay_protocol.ts";
import { OLDEST_PEER } from "../../base/features.ts";

/** The exit codes of the shell if it finds no `ssh`, and of `ssh` for its own errors. */
const [NOT_FOUND, SSH_FAILED] = [127, 255];
const QUOTED_MAX_LENGTH = 300;
const LINE_FEED = 0x0a;

/**
 * The stream of a tunnel whose relay may not run yet. `ssh` holds what is written until then. `ready` is as from
 * `awaitRelay`. If it rejects, the stream ends.
 */
export function openRelayStream({ stream }: SshProcess, ready: Promise<Uint8Array>): ByteStream {
  let unread: Uint8Array | undefined;
  const first = ready.catch(() => undefined);
  return {
    remote: stream.remote,
    async read(buffer) {
      unread ??= await first;
      if (unread === undefined) return undefined;
      if (unread.length === 0) return await stream.read(buffer);
      const part = unread.subarray(0, buffer.length);
      buffer.set(part);
      unread = unread.subarray(part.length);
      return part.length;
    },
    write(bytes) {
      const writing = stream.write(bytes);
      // If `ssh` has ended, its output says why. If it was replaced, its successor has the bytes.
      return unread === undefined ? writing.catch(() => {}) : writing;
    },
    close: () => stream.close(),
  };
}

/**
 * Waits until the streams of `ssh` carry a tunnel, and resolves with those of its bytes that have been read. Rejects
 * with `UnreachableError`, which names `host`.
 */
export async function awaitRelay(ssh: SshProcess, host: string): Promise<Uint8Array> {
  const { status, detail, rest } = await readStatus(ssh.stream);
  if (status === "ready") return rest!;
  const ending = await ssh.ending;
  const fail = (reason: UnreachableReason, problem: string, advice: string) =>
    new UnreachableError(problem, { reason, advice });
  const withoutSudo =
    "log in as root, add the account to the daemon's token-group, or give -token-file";
  switch (status as RelayStatus | undefined) {
    case "failed": {
      const [, reason, problem] = /^(\S*) ?(.*)/s.exec(detail)!;
      throw makeRelayError(host, { reason, problem });
    }
    case "missing":
      throw fail(
        "no_daemon",
        `${host} has no gcheck in its PATH or in /usr/local/bin`,
        "install it with scripts/install-ssh.sh, or name a member",
      );
    case "old":
      throw fail(
        "version",
        `${host} has ${quoteRemote(detail)}, and ssh:// needs ${OLDEST_PEER} or later`,
        "upgrade it",
      );
    case "no-sudo":
      throw fail(
        "unauthorised",
        `the account on ${host} may not use the daemon, and there is no sudo`,
        withoutSudo,
      );
    case "sudo":
      throw fail(
        "unauthorised",
        `sudo on ${host} does not run gcheck without a password (${findLastLine(ending.errors)})`,
        `allow that with NOPASSWD, ${withoutSudo}`,
      );
    default:
      throw explainEnding(host, ending, detail);
  }
}

/** The error for a problem that the relay reports. */
export function makeRelayError(
  host: string,
  { problem = "", reason }: { problem?: string | undefined; reason?: string | undefined },
): UnreachableError {
  const reasons: UnreachableReason[] = ["no_daemon", "not_gossipcheck", "version", "unauthorised"];
  const known = reasons.find((each) => each === reason) ?? "lost";
  return new UnreachableError(`on ${host}, ${quoteRemote(problem)}`, {
    reason: known,
    ...known === "no_daemon" && { advice: 'see "systemctl status gossipcheck" there' },
  });
}

/** The error for an `ssh` that has ended without a status line. `output` is the last line of its stdout. */
function explainEnding(
  host: string,
  { code, errors }: Awaited<SshProcess["ending"]>,
  output: string,
): UnreachableError {
  if (code === NOT_FOUND && errors === "" && output === "") {
    return new UnreachableError("there is no ssh in the PATH", {
      advice: "install the OpenSSH client, or use -server tls://HOST",
    });
  }
  const said = findLastLine(errors) || quoteRemote(output) || `exit code ${code}`;
  if (code !== SSH_FAILED) {
    return new UnreachableError(`the login on ${host} has not run gcheck (${said})`, {
      advice: "the account needs a shell that runs commands",
    });
  }
  // OpenSSH has one exit code for all its errors. The words decide only whether a deploy tries again.
  const isRefused = /Permission denied|Host key verification failed|authentication failures/
    .test(errors);
  return new UnreachableError(`ssh cannot log in to ${host} (${said})`, {
    reason: isRefused ? "unauthorised" : "no_daemon",
    advice: "try the same login with ssh alone",
  });
}

/** Reads the status line, and the `rest` that came with it. Without one, `detail` is the last line of the greeting. */
async function readStatus(
  stream: ByteStream,
): Promise<{ status?: string; detail: string; rest?: Uint8Array }> {
  const buffer = new Uint8Array(RELAY_MESSAGE_MAX_BYTES);
  const decoder = new TextDecoder();
  let line = "";
  let last = "";
  while (true) {
    const count = await stream.read(buffer).catch((error) => {
      if (!(error instanceof StreamError)) throw error;
      return undefined;
    });
    if (count === undefined) return { detail: line || last };
    let rest = buffer.subarray(0, count);
    for (let end = rest.indexOf(LINE_FEED); end >= 0; end = rest.indexOf(LINE_FEED)) {
      const whole = line + decoder.decode(rest.subarray(0, end));
      [line, rest] = ["", rest.subarray(end + 1)];
      if (whole.includes(STATUS_MARK)) {
        const text = whole.slice(whole.indexOf(STATUS_MARK) + STATUS_MARK.length);
        const [, status, detail] = /^(\S*) ?(.*)/s.exec(text)!;
        return { status: status!, detail: detail!, rest };
      }
      if (whole.trim() !== "") last = whole;
    }
    line = (line + decoder.decode(rest, { stream: true })).slice(-RELAY_MESSAGE_MAX_BYTES);
  }
}

function findLastLine(text: string): string {
  return quoteRemote(text.trim().split("\n").at(-1)!);
}

function quoteRemote(text: string): string {
  return printable(text.trim().slice(0, QUOTED_MAX_LENGTH).replace(/\.$/, ""));
}
