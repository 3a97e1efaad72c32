import { assertEquals, assertThrows } from "@std/assert";
import { HostError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import type { AppendFile } from "../../base/platform/runtime.ts";
import { AuditLog } from "./audit.ts";

class MemoryFile implements AppendFile {
  readonly files: string[] = [""];
  freeBytes = Infinity;
  append(line: string): number {
    if (line.length > this.freeBytes) throw new HostError("no space");
    this.files[0] += line;
    return this.files[0]!.length;
  }
  rotate(): void {
    this.files.unshift("");
  }
  reopen(): void {}
  close(): void {}
}

const CLOCK = { nowMs: () => 0, wallMs: () => Date.UTC(2026, 0, 2, 3, 4, 5, 6) };

Deno.test("a record is one JSON line with its time first", () => {
  const file = new MemoryFile();
  new AuditLog({ file, clock: CLOCK, maxBytes: 1000 }).record({
    event: "action_ended",
    batch: "B",
    origin: "o",
    signer: "s",
    check: "c",
    command: "echo 'a\nb'",
    outcome: "exit 0",
  });
  assertEquals(
    file.files[0],
    '{"when":"2026-01-02T03:04:05.006Z","event":"action_ended","batch":"B","origin":"o","signer":"s","check":"c",' +
      '"command":"echo \'a\\nb\'","outcome":"exit 0"}\n',
  );
});

Deno.test("a record shown on a terminal cannot control it, and a parser reads it unchanged", () => {
  const file = new MemoryFile();
  const reason = "a\x1b[2Jb\x9b31mc\u202ed\u2028e";
  new AuditLog({ file, clock: CLOCK, maxBytes: 1000 })
    .record({ event: "batch_refused", batch: "B", origin: "o", reason });
  const line = file.files[0]?.trimEnd() ?? "";
  assertEquals(line, printable(line));
  assertEquals(JSON.parse(line).reason, reason);
});

Deno.test("a file past its bound is rotated before the next record, never in the middle of one", () => {
  const file = new MemoryFile();
  const log = new AuditLog({ file, clock: CLOCK, maxBytes: 200 });
  for (let count = 0; count < 10; count++) {
    log.record({ event: "batch_refused", batch: `B${count}`, origin: "o", reason: "why" });
  }
  const lines = file.files.toReversed().join("").trimEnd().split("\n");
  assertEquals(
    lines.map((line) => JSON.parse(line).batch),
    [...Array(10).keys()].map((n) => `B${n}`),
  );
  assertEquals(file.files.length, 5);
});

Deno.test("a log on a full disk is rotated only once, and records its recovery once", () => {
  const file = new MemoryFile();
  const log = new AuditLog({ file, clock: CLOCK, maxBytes: 100 });
  const record = () => log.record({ event: "batches_refused", count: 1, reason: "x".repeat(200) });
  record();
  file.freeBytes = 200;
  assertThrows(record, HostError);
  assertEquals(log.testWritable(), false);
  file.freeBytes = Infinity;
  assertEquals([log.testWritable(), log.testWritable()], [true, true]);
  assertEquals(file.files.map((it) => JSON.parse(it).event), ["log_resumed", "batches_refused"]);
});
