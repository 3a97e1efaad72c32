/**
 * Replaces a run of `ssh` whose shared connection has gone silent since the last command, as after a change of Wi-Fi.
 * The remote command prints a line first, so a working connection answers within two round trips.
 * @module
 */
import { StreamError } from "../../base/errors.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import type { SshProcess, SshRunOptions } from "../../base/platform/ssh_process.ts";

/** A slower connection only costs a new login. */
const SILENCE_MAX_MS = 2_000;

/**
 * Starts `ssh`, and starts it again without that connection if neither it nor the member says anything. The new run
 * gets all that was written. No request is among that, since a request waits for the daemon's hello.
 */
export function startWatchedSsh(
  start: (options: SshRunOptions) => SshProcess,
  { mayReuse, onMessage }: Omit<SshRunOptions, "onReuse">,
  timers: Timers,
): SshProcess {
  /** What was written; `undefined` once this run is the last one. */
  let written: Uint8Array[] | undefined = [];
  let cancel = () => {};
  const keep = () => {
    written = undefined;
    cancel();
  };
  const replace = () => {
    const [silent, again] = [current, written!];
    keep();
    current = start({ mayReuse: false, onMessage, onReuse() {} });
    silent.stream.close();
    for (const bytes of again) current.stream.write(bytes).catch(() => {});
  };
  const first = start({
    mayReuse,
    onMessage(text) {
      if (current !== first) return;
      // If the master refuses the session, `ssh` says so, and logs in. It may then ask for a password.
      keep();
      onMessage(text);
    },
    onReuse() {
      if (written) cancel = timers.after(SILENCE_MAX_MS, replace);
    },
  });
  let current: SshProcess = first;
  const read = async (buffer: Uint8Array): Promise<number | undefined> => {
    const asked = current;
    try {
      const count = await asked.stream.read(buffer);
      if (asked === current) return count;
    } catch (error) {
      if (asked === current || !(error instanceof StreamError)) throw error;
    } finally {
      keep();
    }
    return await read(buffer);
  };
  return {
    stream: {
      remote: first.stream.remote,
      read,
      write(bytes) {
        written?.push(bytes.slice());
        return current.stream.write(bytes);
      },
      close() {
        keep();
        current.stream.close();
      },
    },
    get ending() {
      return current.ending;
    },
    onLoggedIn: () => current.onLoggedIn(),
  };
}
