import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { HostError } from "../../../base/errors.ts";
import { findNews } from "../../../model/log_reason.ts";
import { logBench, PATH } from "../../../../tests/support/log_bench.ts";

const countOf = ({ performance }) => Number(performance?.split("=")[1]);

/** The steps of one rotation as logrotate takes them. */
function* rotation(disk, { isCopied, compression, kept }, reopen) {
  const { files } = disk;
  function* compress(path) {
    const source = files.get(path);
    if (source === undefined) return;
    const target = disk.create(`${path}.gz`, "", { isDamaged: true });
    yield;
    Object.assign(target, { text: source.text, modifiedMs: source.modifiedMs, isDamaged: false });
    yield;
    files.delete(path);
  }
  if (compression === "delayed") yield* compress(`${PATH}.1`);
  const extension = compression === "none" ? "" : ".gz";
  for (let number = kept; number >= 1; number--) {
    if (disk.rename(`${PATH}.${number}${extension}`, `${PATH}.${number + 1}${extension}`)) yield;
  }
  if (isCopied) {
    const [original, copy] = [files.get(PATH), disk.create(`${PATH}.1`)];
    yield;
    disk.write(original.text.slice(0, original.text.length >> 1), copy);
    yield;
    disk.write(original.text.slice(copy.text.length), copy);
    // logrotate itself loses what is written between the copy and the truncation.
    yield "pause";
    disk.write("", Object.assign(original, { text: "" }));
  } else {
    disk.rename(PATH, `${PATH}.1`);
    yield;
    disk.create(PATH);
    yield;
    reopen();
  }
  yield;
  if (compression === "at once") yield* compress(`${PATH}.1`);
  files.delete(`${PATH}.${kept + 1}${extension}`);
}

async function story(seed) {
  let state = Math.imul(seed, 0x9e3779b1) | 1;
  const below = (bound) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % bound;
  };
  const disk = logBench({ within: "24h" });
  const compression = ["none", "delayed", "at once"][below(3)];
  const options = { isCopied: below(2) === 0, compression, kept: below(4) === 0 ? 2 : 30 };
  disk.write("ERROR of last year\n".repeat(below(2) * 90));
  await disk.run();
  let [open, written, rest, steps, isPaused] = [disk.files.get(PATH), 0, "", undefined, false];
  const finish = () => {
    rest && disk.write(rest, open);
    rest = "";
    return rest;
  };
  const reopen = () => {
    finish();
    open = disk.files.get(PATH);
    return open;
  };
  let rotations = 0;
  const act = () => {
    const choice = below(10);
    if (choice < 4 && steps) {
      const { done, value } = steps.next();
      isPaused = value === "pause";
      if (done) steps = undefined;
    } else if (choice === 4 && rotations++ < 25) steps ??= rotation(disk, options, reopen);
    else if (choice === 5) disk.wallMs += below(3) * 1_500;
    else if (choice > 5 && !isPaused) {
      const line = `${rest}ERROR ${++written} ${"x".repeat(below(4) === 0 ? 900 : 3)}\n`;
      const cut = below(3) === 0 ? rest.length + below(12) : line.length;
      if (cut > 0) disk.write(line.slice(0, cut), open);
      rest = line.slice(cut);
    }
  };
  disk.between = () => below(12) === 0 && act();
  for (let round = 0; round < 20; round++) {
    for (let count = below(below(5) === 0 ? 80 : 10); count > 0; count--) act();
    const outcome = await disk.run({}, { isKilled: below(5) === 0 }).catch((error) => {
      if (!/is being/.test(error.message)) throw error;
    });
    assert(!outcome || !(countOf(outcome) > written), `seed ${seed} repeats a line`);
  }
  disk.between = () => {};
  while (steps && !steps.next().done);
  finish();
  const outcome = await disk.run();
  const isReported = /may be lost/.test(outcome.reason);
  const about = `seed ${seed}, ${JSON.stringify(options)}, ${written} lines: ${
    outcome.reason?.replace(/: ".*"/, "")
  }`;
  assert(countOf(outcome) === written || (isReported && countOf(outcome) < written), about);
  // Two rotations of an empty log without older files look like any greater number.
  assert(!isReported || options.kept === 2 || /more often/.test(outcome.reason), about);
}

Deno.test("log counts each line once amid rotations and kills, or reports the loss", async () => {
  const seeds = Number(Deno.env.get("LOG_SEEDS") ?? 40);
  for (let seed = 1; seed <= seeds; seed++) await story(seed);
  // Races of a copy with a reused inode, a short file and a loss.
  for (const seed of [96, 102, 251, 252, 1_200, 1_821, 2_123, 2_503, 3_847]) await story(seed);
});

Deno.test("log begins at the end, shows new words first, and forgets", async () => {
  const disk = logBench({ except: "favicon" });
  disk.write("ERROR old\n");
  assertEquals((await disk.run()).status, "pass");
  disk.write('12:00 ERROR disk\nERROR favicon\nfine\n12:01 ERROR "\x1b[2J" card\n');
  const { reason } = await disk.run();
  assertEquals(
    reason,
    String.raw`2 lines within 15m in ${PATH}: "12:00 ERROR disk", "12:01 ERROR \"\u001b[2J\" card"`,
  );
  disk.write("12:02 ERROR disk\n");
  assertEquals(findNews(await disk.run()), findNews({ reason }));
  disk.write("12:03 ERROR queue\n");
  assertEquals(findNews(await disk.run()), "ERROR queue");
  assertEquals((await disk.run({ count: 4 })).status, "pass");
  assertEquals((await disk.run({ secret: true })).reason, `4 lines within 15m in ${PATH}`);
  disk.wallMs += 15 * 60_000;
  disk.opened = 0;
  assertEquals([(await disk.run()).status, disk.opened], ["pass", 0]);
});

Deno.test("log ends its failure after an action, and with a filter that rejects the lines", async () => {
  const disk = logBench();
  await disk.run();
  disk.write("ERROR a\n");
  assertEquals((await disk.run({ regex: "ERROR|FATAL" })).status, "fail");
  assertEquals((await disk.run({ except: " a" })).status, "pass");
  disk.write("ERROR b\n");
  assertEquals((await disk.run({}, { followsAction: true })).status, "pass");
  assertEquals((await disk.run()).status, "pass");
});

Deno.test("log does not pass after a truncation without a copy, or while it is behind", async () => {
  const disk = logBench();
  disk.write("fine\n");
  await disk.run();
  disk.files.get(PATH).text = "";
  assertMatch((await disk.run()).reason, /^lines may be lost: .* was truncated/);
  assertEquals((await disk.run()).status, "error");
  disk.wallMs += 15 * 60_000;
  disk.callMs = 20_000;
  disk.write(`${"x".repeat(99)}\n`.repeat(25_000) + "ERROR late\n");
  assertMatch((await disk.run()).reason, /more new lines than one run can read/);
  assertMatch((await disk.run()).reason, /^1 line .*"ERROR late"$/);
});

Deno.test("log tells a rotated file from its successor, although both begin with a long banner", async () => {
  const banner = "# a line of the banner\n".repeat(100);
  const disk = logBench();
  disk.write(`${banner}all is fine\n`);
  await disk.run();
  disk.create(`${PATH}.1`, disk.files.get(PATH).text);
  disk.write(`${banner}ERROR early\nfine\n`, Object.assign(disk.files.get(PATH), { text: "" }));
  assertMatch((await disk.run()).reason ?? "", /^1 line .*"ERROR early"$/);
});

Deno.test("log counts a last line without its end after a minute, once", async () => {
  const disk = logBench();
  await disk.run();
  disk.write("ERROR crash");
  assertEquals((await disk.run()).status, "pass");
  disk.wallMs += 60_000;
  assertEquals([countOf(await disk.run()), countOf(await disk.run())], [1, 1]);
});

Deno.test("log searches old lines outside a schedule, and replaces secrets before it cuts", async () => {
  const disk = logBench();
  disk.write(`ERROR ${"x".repeat(290)}hunter2-hunter2`);
  const redactor = { output: (text) => text.replace("hunter2-hunter2", "{{s}}") };
  const { reason } = await disk.run({}, { memory: undefined, redactor });
  assertMatch(reason, /^1 line in the last 10M of .*x\{\{s\}"$/);
  const confined = await disk.run({}, { memory: undefined, isConfined: true });
  assertEquals(confined.reason, `1 line in the last 10M of ${PATH}`);
  assertEquals((await disk.run({ path: "/log/typo" })).reason, "/log/typo does not exist");
});

Deno.test("log reads UTF-16, in chunks of any length and after a truncation", async () => {
  for (const isSwapped of [false, true]) {
    const encode = (text) => {
      const bytes = Buffer.from(text, "utf16le");
      return (isSwapped ? bytes.swap16() : bytes).toString("latin1");
    };
    const disk = logBench({ regex: "ERROR.*a$" });
    disk.write(encode("\ufeffERROR old a\r\n"));
    await disk.run();
    // These characters have the byte of a line feed.
    for (const byte of encode("ERROR \u0a0a\u0100\u0a0a a\r\nfine\r\n")) {
      disk.write(byte);
      await disk.run();
    }
    assertMatch((await disk.run()).reason, /^1 line .*: "ERROR \u0a0a\u0100\u0a0a a"$/);
    assertEquals(countOf(await disk.run({}, { memory: undefined })), 2);
    disk.create(`${PATH}.1`, disk.files.get(PATH).text);
    disk.write(encode("错误 ERROR a\r\n"), Object.assign(disk.files.get(PATH), { text: "" }));
    assertMatch((await disk.run()).reason, /^2 lines .*: "错误 ERROR a", [^;]*$/);
  }
  const other = logBench();
  other.write("\xff\xfe\0\0");
  await assertRejects(() => other.run(), HostError, "is in UTF-32LE");
});

Deno.test("log finds ASCII in Latin-1, and is an error if a line may match", async () => {
  const cases = [
    [{ regex: "ERROR" }, "fail"],
    [{ regex: "Störung|ERROR" }, "fail"],
    [{ regex: "Störung" }, "error"],
    [{ regex: "ERROR", except: "Störung" }, "error"],
    [{ regex: "ERROR", except: "rung" }, "pass"],
    [{ regex: "Prüfung|错误" }, "pass"],
  ];
  for (const [fields, status] of cases) {
    const disk = logBench(fields);
    await disk.run();
    disk.write("ERROR St\xf6rung\n");
    // The line counts for the whole window, and not only in the run that reads it.
    const statuses = [(await disk.run()).status, (await disk.run()).status];
    assertEquals(statuses, [status, status], JSON.stringify(fields));
  }
});

Deno.test("log reads a file again that a job has rewritten with the same words", async () => {
  const countAfter = async (text, change) => {
    const disk = logBench();
    await disk.run();
    disk.write(text);
    await disk.run();
    disk.wallMs += 10_000;
    change(disk, Object.assign(disk.files.get(PATH), { modifiedMs: disk.wallMs }));
    await disk.run();
    disk.wallMs += 10_000;
    await disk.run();
    return countOf(await disk.run());
  };
  const text = "backup started\nERROR no space\n";
  assertEquals(await countAfter(text, () => {}), 2);
  assertEquals(await countAfter(text, (disk) => disk.create(PATH, text)), 2);
  assertEquals(
    await countAfter(text, (_, file) => {
      file.isTouched = true;
    }),
    1,
  );
  assertEquals(await countAfter(`03:00 ${text}`, () => {}), 1);
  // The size follows the time of an append.
  const append = (disk) => {
    const startMs = disk.wallMs;
    disk.between = () => {
      if (disk.wallMs <= startMs) return;
      disk.between = () => {};
      disk.write("fine\n");
    };
  };
  assertEquals(await countAfter(text, append), 1);
});

Deno.test("log quotes the match of a long line, but no part of a secret", async () => {
  const secret = "s".repeat(2_000);
  const redactor = { output: (text) => text.replace(secret, "{{s}}") };
  const quoted = async (line) => {
    const disk = logBench({ regex: ["FATAL", "ERROR \\d+"] });
    disk.write(`${line}\n`);
    return JSON.parse((await disk.run({}, { memory: undefined, redactor })).reason.match(/".*/)[0]);
  };
  for (const words of [57, 1_000]) {
    const shown = await quoted(`12:00 ${"word ".repeat(words)}db.ERROR 7 ${secret} late`);
    assertMatch(shown, /^12:00 (word ){15}[a-z ]*…db\.ERROR 7 \{\{s\}\} late$/);
  }
  assertMatch(await quoted(`${"word ".repeat(3_200)}ERROR 7 ${secret}`), /^(word ){60}$/);
});

Deno.test("log with rewritten counts all lines after each change, and loses none", async () => {
  const disk = logBench({ rewritten: true, within: "1s" });
  const night = async (text) => {
    disk.wallMs += 60_000;
    if (text) disk.write(text, Object.assign(disk.files.get(PATH), { text: "" }));
    const outcome = await disk.run();
    return `${outcome.status} ${countOf(outcome)}`;
  };
  assertEquals(await night("start\nERROR old\n"), "pass 0");
  assertEquals(await night("start\nERROR old\nmore\n"), "fail 1");
  assertEquals(await night(), "pass 0");
  assertEquals(await night("fine\n"), "pass 0");
});

/** The count and the loss after an edit of a log that has grown, and a further line. */
async function afterEdit(lines, edit, { isGrowing = true } = {}) {
  const disk = logBench({ within: "1s" });
  for (const line of isGrowing ? lines : [lines.join("\n")]) {
    disk.write(`${line}\n`);
    await disk.run();
  }
  disk.wallMs += 10_000;
  disk.create(PATH, edit(disk.files.get(PATH).text));
  const outcomes = [];
  for (const more of ["", "", "ERROR new\n"]) {
    if (more) disk.write(more);
    outcomes.push(await disk.run());
    disk.wallMs += 10_000;
  }
  const count = outcomes.reduce((sum, each) => sum + countOf(each), 0);
  return `${count - 1}${outcomes.some(({ reason }) => /lost/.test(reason)) ? ", lost" : ""}`;
}

Deno.test("log counts no old line after sed -i, and every new one", async () => {
  const plain = ["start", "ERROR key=abc", "noise", "ERROR disk", "noise"];
  const stamped = plain.map((line, index) => `2026-01-31 12:00:0${index} ${line}`);
  for (const lines of [plain, stamped]) {
    for (
      const [from, to] of [["abc", "a longer one"], [/.*noise\n/g, ""], [/.*\n/, ""], ["-x-", ""]]
    ) {
      const edit = (text) => text.replace(from, to);
      assertEquals(await afterEdit(lines, edit), "0", `${from}`);
      assertEquals(
        await afterEdit(lines, (text) => `${edit(text)}ERROR at once\n`),
        "1",
        `${from}`,
      );
    }
  }
  const all = (text) => text.replace(/[a-z]+$/gm, "x");
  assertEquals(await afterEdit(stamped, all, { isGrowing: false }), "0");
  const noisy = [...stamped, ...Array(9).fill("2026-01-31 13:00:00 junk")];
  assertEquals(await afterEdit(noisy, (text) => text.replace(/.*junk\n/g, "")), "0, lost");
});

Deno.test("log takes neither the new file of a job nor that of a rotation for an edit", async () => {
  const job = () => "start\nERROR disk\ndone\n";
  assertEquals(await afterEdit(["start", "done"], job, { isGrowing: false }), "1, lost");
  const lines = ["Jan 31 12:00:00 start", "Jan 31 12:00:01 fine"];
  assertEquals(await afterEdit(lines, () => "Jan 31 12:00:01 ERROR disk\n"), "1, lost");
});
