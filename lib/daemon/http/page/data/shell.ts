/**
 * The services that the frame of the web UI provides to all components.
 * @module
 */
import {
  createContext,
  useContext,
  useEffect,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import type { SessionRecord } from "../../api/types.ts";
import type { Connection, ConnectionState } from "./connection.ts";

/** The session, the connection, and the places for dialogs and notices. */
export interface Shell {
  readonly session: SessionRecord;
  readonly connection: Connection;
  /** Shows a dialog, or with `undefined` removes it. */
  showDialog(dialog: VNode | undefined): void;
  /** Shows the result of an action. A problem stays until it is dismissed. */
  notify(text: string, kind: "done" | "problem"): void;
}

/** Provided by `App`. */
export const SHELL: ReturnType<typeof createContext<Shell | undefined>> = createContext<
  Shell | undefined
>(undefined);

/** The shell around a component. */
export function useShell(): Shell {
  return useContext(SHELL)!;
}

/** The state of a connection; the component renders again when it changes. */
export function useConnectionState(connection: Connection): ConnectionState {
  const [, setState] = useState(connection.state);
  useEffect(() => connection.subscribe(() => setState(connection.state)), [connection]);
  return connection.state;
}

/** The time by the daemon's clock; the component renders again at each interval. */
export function useNow(intervalMs: number): number {
  const { connection } = useShell();
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs]);
  return connection.now();
}
