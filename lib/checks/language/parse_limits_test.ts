/** Check files at their limits, cut off, and with changed bytes. */
import { assertEquals, assertThrows } from "@std/assert";
import { CheckFileError } from "../../base/errors.ts";
import { CHECKS_MAX } from "../../base/limits.ts";
import { formatProblem } from "./problems.ts";
import { parseCheckFile } from "../../../tests/support/samples/check_file.ts";

function parse(text: string): ReturnType<typeof parseCheckFile> {
  return parseCheckFile(new TextEncoder().encode(text));
}

function problems(text: string): string[] {
  const error = assertThrows(() => parse(text), CheckFileError);
  return error.problems.map(formatProblem);
}

Deno.test("of more than 100 problems the first 100 are listed", () => {
  const text = `{${Array.from({ length: 200 }, (_, at) => `"c${at}": 1`).join(",")}}`;
  const error = assertThrows(() => parseCheckFile(new TextEncoder().encode(text)), CheckFileError);
  assertEquals(
    error.message,
    "the check file has over 100 problems; only the first 100 are listed",
  );
  assertEquals(
    error.problems.map(({ check }) => check),
    [...Array(100).keys()].map((n) => `c${n}`),
  );
});

Deno.test("names are limited in length and have no control characters", () => {
  const body = '{"type": "file_exists", "path": "/x"}';
  const where = "line 1, column 2: check";
  assertEquals(problems(`{"a\\u001b[2J": ${body}}`), [
    `${where} "a\\u001b[2J": has a control character in its name`,
  ]);
  const long = "n".repeat(256);
  assertEquals(problems(`{"${long}": ${body}}`), [
    `${where} "${"n".repeat(80)}…": has a name of 256 bytes; maximum 255`,
  ]);
  assertEquals(parse(`{"${"n".repeat(255)}": ${body}}`).length, 1);
  assertEquals(parse(`{"__proto__": ${body}}`)[0]?.name, "__proto__");
});

Deno.test("the number of checks is limited", () => {
  const file = (count: number) =>
    JSON.stringify(Object.fromEntries(
      Array.from({ length: count }, (_, index) => [`c${index}`, {
        type: "file_exists",
        path: "/x",
      }]),
    ));
  assertEquals(parse(file(CHECKS_MAX)).length, CHECKS_MAX);
  assertEquals(problems(file(CHECKS_MAX + 1)), [
    `line 1, column 1: the file has ${CHECKS_MAX + 1} checks; maximum ${CHECKS_MAX}`,
  ]);
});

Deno.test("every truncated file is refused, and no changed byte raises another error", () => {
  const text = '{"a": {"type": "file_contains", "path": "/é", "check": "\\u00e9", "action": "x"}}';
  const bytes = new TextEncoder().encode(text);
  for (let length = 0; length < bytes.length; length++) {
    assertThrows(() => parseCheckFile(bytes.subarray(0, length)), CheckFileError);
  }
  for (let index = 0; index < bytes.length; index++) {
    for (const byte of [0x00, 0x22, 0x5b, 0x7d, 0xff]) {
      const changed = bytes.with(index, byte);
      try {
        assertEquals(parseCheckFile(changed).length, 1);
      } catch (error) {
        if (!(error instanceof CheckFileError)) throw error;
      }
    }
  }
});
