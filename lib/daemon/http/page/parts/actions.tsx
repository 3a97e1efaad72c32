/**
 * The buttons and dialogs that change something.
 * @module
 */
import {
  type ComponentChildren,
  h,
  useLayoutEffect,
  useRef,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import type { Ability } from "../../api/types.ts";
import { ApiError, describeError, type Write } from "../data/request.ts";
import { type Shell, useConnectionState, useShell } from "../data/shell.ts";
import { groupsOf, listText } from "../model/words.ts";
import { Caution } from "./layout.tsx";
import { formatCommand } from "../model/commands.ts";

/** The response to a change. For a replicated change, `members` says whether each member has received it. */
interface Changed {
  readonly members?: readonly { node: string; state: string; reason?: string }[];
  /** After the end of a maintenance: each change that it has made. */
  readonly silences?: readonly Changed[];
  readonly warnings?: readonly string[];
}

/**
 * Sends a change. Shows the message `done`, and lists any members that did not receive the change. Rejects
 * with `ApiError`.
 */
export async function send(
  shell: Shell,
  path: string,
  write: Write & { done: string },
): Promise<void> {
  const changed = await shell.connection.request<Changed>(path, write)
    .catch((error) => {
      if (error.status !== 0) throw error;
      throw new ApiError(0, "the daemon did not answer: the change may or may not have been made");
    });
  const { silences: changes = [changed], warnings = [] } = changed;
  if (changes.length === 0) {
    return shell.notify(`Nothing was changed: ${warnings.join("; ")}.`, "problem");
  }
  const lacking = changes.flatMap(({ members = [] }) => members).filter(({ state }) =>
    state !== "held"
  );
  const notes = groupsOf(lacking, ({ state, reason }) => [state, reason]).map((same) => {
    const { state, reason } = same[0];
    const why = [state.replace("_", " "), reason].filter((part) => part).join(": ");
    return `Not on ${listText([...new Set(same.map(({ node }) => node))])} (${why}).`;
  });
  notes.push(...warnings.map((warning) => `But ${warning}.`));
  shell.notify([write.done, ...notes].join(" "), notes.length === 0 ? "done" : "problem");
}

/** Whether a change needs a signature, so that the web UI can only show its command. */
export function needsSignature({ session }: Shell, right: Ability): boolean {
  return session.needs_signature?.includes(right) ?? false;
}

/**
 * A button that needs a permission and a live connection. If either is missing, or `refusal` says why the daemon
 * would refuse the request, a click explains why nothing happens.
 */
export function Guarded(
  { right, label, refusal: given, onClick }: {
    right: Ability;
    label: string;
    refusal?: string | undefined;
    onClick: () => void;
  },
): VNode {
  const shell = useShell();
  const { session, connection, notify } = shell;
  const isLive = useConnectionState(connection) === "live";
  const refusal = needsSignature(shell, right)
    ? given
    : session.may[right]
    ? isLive ? given : "The daemon is unreachable."
    : describeError(session.why_not[right] ?? "this token may not do that");
  return (
    <button
      type="button"
      aria-disabled={refusal !== undefined}
      title={refusal}
      onClick={() => refusal === undefined ? onClick() : notify(refusal, "problem")}
    >
      {label}
    </button>
  );
}

/** A button that sends one request. With `question`, a dialog asks first. */
export function Action(
  { right, label, submit = label, path, method = "POST", body, done, question, refusal }: {
    right: Ability;
    label: string;
    /** The title and the button of the dialog, if they differ from `label`. */
    submit?: string;
    path: string;
    method?: Write["method"];
    body?: object;
    done: string;
    question?: string | undefined;
    refusal?: string | undefined;
  },
): VNode {
  const shell = useShell();
  const isSending = useRef(false);
  const act = () => send(shell, path, { method, body, done });
  const actAtOnce = async () => {
    if (isSending.current) return;
    isSending.current = true;
    await act().catch((error) => shell.notify(describeError(error), "problem"));
    isSending.current = false;
  };
  const ask = () =>
    shell.showDialog(
      <Dialog title={`${submit}?`} submit={submit} onSubmit={act}>
        <p>{question}</p>
      </Dialog>,
    );
  const showCommand = () =>
    shell.showDialog(
      <CommandDialog title={submit} format={() => formatCommand(path, body)}>
        {question && <p>{question}</p>}
      </CommandDialog>,
    );
  const onClick = needsSignature(shell, right) ? showCommand : question ? ask : actAtOnce;
  return <Guarded right={right} label={label} refusal={refusal} onClick={onClick} />;
}

/** A modal form that shows the command for its fields, to be copied. `format` may throw what is missing. */
export function CommandDialog(
  { title, format, children }: {
    title: string;
    format: (form: FormData) => string;
    children?: ComponentChildren;
  },
): VNode {
  const { notify } = useShell();
  const fields = useRef<HTMLDivElement>(null);
  const [command, setCommand] = useState("");
  const update = () => {
    try {
      setCommand(format(new FormData(fields.current!.closest("form")!)));
    } catch (error) {
      setCommand(`# ${describeError(error)}`);
    }
  };
  useLayoutEffect(update, []);
  const copy = async (form: FormData) => {
    const text = format(form);
    // Browsers offer the clipboard only over HTTPS and on loopback.
    if (!navigator.clipboard) throw new Error("select the command, and copy it");
    await navigator.clipboard.writeText(text);
    notify("The command is copied.", "done");
  };
  return (
    <Dialog title={title} submit="Copy command" onSubmit={copy}>
      <div ref={fields} onInput={update}>{children}</div>
      <p>This change needs a signature. Run this command where your key is:</p>
      <pre>{command}</pre>
    </Dialog>
  );
}

/** A modal form. If `onSubmit` fails, it shows the error, in a notice if it was closed meanwhile. */
export function Dialog(
  { title, submit, onSubmit, children }: {
    title: string;
    submit: string;
    onSubmit: (form: FormData) => Promise<void>;
    children?: ComponentChildren;
  },
): VNode {
  const { showDialog, notify } = useShell();
  const dialog = useRef<HTMLDialogElement>(null);
  const [isSending, setSending] = useState(false);
  const [problem, setProblem] = useState("");
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const close = () => dialog.current?.close();
  const trySubmit = async (event: Event) => {
    event.preventDefault();
    setSending(true);
    try {
      await onSubmit(new FormData(event.target as HTMLFormElement));
      close();
    } catch (error) {
      if (!dialog.current?.open) notify(`${submit} failed. ${describeError(error)}`, "problem");
      setProblem(describeError(error));
      setSending(false);
    }
  };
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={() => showDialog(undefined)}>
      <form onSubmit={trySubmit}>
        <h2 id="dialog-title">{title}</h2>
        {children}
        <div role="alert">{problem && <Caution>{problem}</Caution>}</div>
        <div class="controls">
          <button type="button" onClick={close}>Close</button>
          <button type="submit" class="primary" disabled={isSending}>{submit}</button>
        </div>
      </form>
    </dialog>
  );
}
