/**
 * Shows what `ssh` prints during a login, such as a banner with a link to visit.
 * @module
 */
import type { Timers } from "../../base/platform/runtime.ts";
import { printable } from "../../base/printable.ts";

/** A login that goes on for this long after a message may be waiting for its reader. */
const HOLD_MS = 1_000;
/** The most that all logins of a command show, in characters. */
const SHOWN_MAX_LENGTH = 64 * 1024;

/** What `ssh` says before it logs in by itself, because a shared connection is taken. */
const OWN_LOGIN =
  /^(?:ControlSocket .* already exists|mux_client_request_session: session request failed)/;

/** Where the messages go. */
export interface LoginOutput {
  readonly print: (text: string) => void;
  /** A terminal gets all messages. A script gets only those of a login that waits. */
  readonly isTerminal: boolean;
}

/** The messages of the logins to one host. A later login does not repeat the lines of an earlier one. */
export class LoginMessages {
  readonly #output: LoginOutput;
  readonly #timers: Timers;
  readonly #earlier = new Set<string>();
  #shownLength = 0;

  constructor(output: LoginOutput, timers: Timers) {
    this.#output = output;
    this.#timers = timers;
  }

  /** Begins a login. `add` takes the stderr of `ssh`, until `end` or `discard`. */
  begin(): { add(text: string): void; end(hasFailed: boolean): void; discard(): void } {
    const shown: string[] = [];
    let held = "";
    let cancel: (() => void) | undefined;
    let isOver = false;
    const show = (text: string) => {
      const lines = text.split(/\r?\n/).map(printable).filter((line) =>
        line.trim() !== "" && !OWN_LOGIN.test(line) && !this.#earlier.has(line)
      );
      for (const line of lines) {
        this.#shownLength += line.length;
        if (this.#shownLength > SHOWN_MAX_LENGTH) return;
        shown.push(line);
        this.#output.print(`${line}\n`);
      }
    };
    const discard = () => {
      isOver = true;
      cancel?.();
      for (const line of shown) this.#earlier.add(line);
    };
    return {
      add: (text) => {
        if (isOver || held.length > SHOWN_MAX_LENGTH) return;
        held += text;
        cancel ??= this.#timers.after(HOLD_MS, () => {
          show(held);
          [held, cancel] = ["", undefined];
        });
      },
      end: (hasFailed) => {
        // The error of a failed login quotes the last line.
        const text = hasFailed ? held.trimEnd().split("\n").slice(0, -1).join("\n") : held;
        if (this.#output.isTerminal && !isOver) show(text);
        discard();
      },
      discard,
    };
  }
}
