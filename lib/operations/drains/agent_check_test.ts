import { assertEquals } from "@std/assert";
import { serveAgentCheck } from "./agent_check.ts";

/** Serves connections in turn. Each is a request and its delay. Returns `ANSWER at MILLISECONDS` for each. */
async function ask(...connections: (readonly [string, number])[]): Promise<string[]> {
  const answers: string[] = [];
  const due = new Set<{ atMs: number; run: () => void }>();
  let [nowMs, isOpen] = [0, false];
  const after = (ms, run) => {
    const timer = { atMs: nowMs + ms, run };
    due.add(timer);
    return () => due.delete(timer);
  };
  const accept = async () => {
    for (; isOpen && nowMs < 2_000; nowMs++) {
      for (const timer of due) if (timer.atMs === nowMs) timer.run();
      for (let turn = 0; turn < 20; turn++) await undefined;
    }
    if (connections.length === 0) return undefined;
    const [request, delayMs] = connections.shift()!;
    [nowMs, isOpen] = [0, true];
    due.clear();
    return {
      remote: { host: "192.0.2.1", port: 1 },
      read: (buffer) =>
        new Promise((resolve) =>
          after(delayMs, () => resolve(new TextEncoder().encodeInto(request, buffer).written))
        ),
      write: (bytes) => answers.push(`${new TextDecoder().decode(bytes).trim()} at ${nowMs}`),
      close: () => {
        isOpen = false;
      },
    };
  };
  await serveAgentCheck({ accept }, () => false, { after });
  return answers;
}

const SILENT = ["", Infinity];
const LATE = ["weight\n", 300];

Deno.test("a load balancer that never asks for the weight soon gets the state", async () => {
  assertEquals(
    await ask(SILENT, ["hello\n", 1], SILENT, SILENT),
    ["ready at 700", "ready at 1", "ready at 700", "ready at 50"],
  );
});

Deno.test("a late request for the weight gets it, also as the first one and after a port check", async () => {
  for (const before of [[], [LATE], [LATE, ["", 1]], [SILENT, SILENT, SILENT, ["weight\n", 1]]]) {
    assertEquals((await ask(...before, LATE)).at(-1), "100% at 300", JSON.stringify(before));
  }
});
