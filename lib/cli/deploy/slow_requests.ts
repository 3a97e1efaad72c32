/**
 * Says what a deploy waits for when a request keeps it silent. A poll of the members explains its own waits.
 * @module
 */
import type { RequestSource } from "../../daemon/api/client.ts";
import { REQUESTS } from "../../daemon/api/requests.ts";
import type { CommandContext } from "../commands/context.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { showProgress, type WaitingLine } from "./deploy_output.ts";
import { EXPLAIN_MS, REPEAT_MS } from "./member_poll.ts";

const SILENT_MS = 9_000;
/** A request that has taken less is not the cause of a silence. */
const SLOW_MS = 1_000;

/** A context whose slow requests print a line, once in each silence. A terminal shows it only meanwhile. */
export function explainSlowRequests<Context extends CommandContext>(context: Context): Context {
  const { client, clock, timers } = context;
  let printedAtMs = clock.nowMs();
  let isExplained = false;
  let line: WaitingLine | undefined;
  const noting = (print: (text: string) => void) => (text: string) => {
    [printedAtMs, isExplained] = [clock.nowMs(), false];
    line?.[Symbol.dispose]();
    print(text);
  };
  const watch = (what: string): Disposable => {
    let own: WaitingLine | undefined;
    const explain = () => {
      if (!context.live) return context.printError(`  waiting for the members ${what}\n`);
      own = showProgress(context, () => `waiting for the members ${what}`);
      line = own;
    };
    const longAtMs = clock.nowMs() + (context.live ? 0 : EXPLAIN_MS);
    const review = () => {
      const dueAtMs = Math.min(
        printedAtMs + REPEAT_MS,
        Math.max(printedAtMs + SILENT_MS, longAtMs),
      );
      const leftMs = dueAtMs - clock.nowMs();
      if (leftMs <= 0 && !isExplained) explain();
      isExplained ||= leftMs <= 0;
      cancel = timers.after(Math.max(SLOW_MS, leftMs), review);
    };
    let cancel = timers.after(SLOW_MS, review);
    return {
      [Symbol.dispose]() {
        cancel();
        own?.[Symbol.dispose]();
        // The next slow request takes the place of the erased line.
        if (own) isExplained = false;
      },
    };
  };
  return deriveContext(context, {
    print: noting(context.print),
    printError: noting(context.printError),
    client: {
      async *request(request, options) {
        const what = describeAwaitedReply(request);
        using _watch = what === undefined ? undefined : watch(what);
        yield* client.request(request, options);
      },
    },
  });
}

function describeAwaitedReply(request: RequestSource): string | undefined {
  const type = typeof request === "function" ? undefined : request.type;
  if (type === "deployment_reports" || type === "renew_deployment") return undefined;
  const isWrite = type !== undefined && REQUESTS[type].writes;
  return isWrite ? "to confirm that they have the change" : "to report their state";
}
