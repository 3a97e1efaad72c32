/**
 * Opens the stored state of a starting daemon, for the cluster that its node now belongs to.
 *
 * Two unrelated things can have moved:
 * - The node, to another cluster (`move`, `wasMoved`). The state of the former cluster is then set aside.
 * - The state directory, from another machine (`stateMoved`). The operator allows that with `-state-moved`.
 * @module
 */
import { openState } from "./journal/node_state.ts";
import { chooseState, type ChosenState } from "./cluster.ts";
import type { Resources } from "./core.ts";

/** Returns the open state, and how its cluster was chosen. Raises `StoreError` and `UsageError`. */
export function openClusterState(
  options: Pick<Resources, "settings" | "runtime" | "move" | "name" | "bound">,
): Pick<Resources, "state" | "chosen"> {
  const { settings, runtime, move, name, bound } = options;
  const place = {
    listen: bound.sockets.datagrams.local,
    address: bound.address,
    stateMoved: settings.stateMoved ?? false,
  };
  // The choice needs the open database, but must precede the reading of the state. So `openState` calls back
  // between the two. Without a state directory it does not call back, and this first value stays.
  let chosen: ChosenState = move ? { claim: move.to, wasMoved: true } : {};
  const state = openState({
    name,
    place,
    runtime,
    failedKeptMs: settings.forgetAfterMs ?? Infinity,
    choose: (choice) => {
      chosen = chooseState(choice, options);
    },
  });
  return { state, chosen };
}
