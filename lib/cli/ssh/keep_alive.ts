/**
 * Notices a tunnel whose network has gone silent, as after a change of Wi-Fi. `ServerAliveInterval` would not do:
 * it has no effect on a connection that the user's own `ssh` shares.
 * @module
 */
import type { Timers } from "../../base/platform/runtime.ts";
import type { Tunnel } from "./tunnel.ts";

const TICK_MS = 2_500;
/** Ticks are counted in place of time, so that a suspend or a busy laptop is not taken for silence. */
const SILENT_TICKS_MAX = 7;

/** Pings an idle tunnel until it ends. Calls `onSilent` after at most 20 s without any frame. */
export function watchTunnel(tunnel: Tunnel, timers: Timers, onSilent: () => void): void {
  let received = tunnel.receivedFrames;
  let silentTicks = 0;
  const tick = () => {
    silentTicks = tunnel.receivedFrames === received ? silentTicks + 1 : 0;
    received = tunnel.receivedFrames;
    if (silentTicks === SILENT_TICKS_MAX) return onSilent();
    // Each relay answers the end of a channel with its own.
    if (silentTicks === 1) tunnel.open().close();
    cancel = timers.after(TICK_MS, tick);
  };
  let cancel = timers.after(TICK_MS, tick);
  void tunnel.ended.then(() => cancel());
}
