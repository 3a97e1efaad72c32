/** The functions of Sprig for random values. All nodes get the same value. @module */
import { randomBytes, randomInt } from "node:crypto";
import { UsageError } from "../../../../base/errors.ts";
import { define, type FunctionTable } from "../define.ts";
import { checkTextLength } from "../limits.ts";

/** The printable characters of ASCII. */
const ASCII = Array.from({ length: 95 }, (_, index) => String.fromCharCode(32 + index));

function randomText(allowed: RegExp) {
  const characters = ASCII.filter((each) => allowed.test(each));
  return define(["count"], (length) => {
    checkTextLength(length);
    return Array.from({ length }, () => characters[randomInt(characters.length)]).join("");
  });
}

function shuffle(text: string): string {
  const keyed = Array.from(text, (character) => ({ character, key: Math.random() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ character }) => character).join("");
}

/** The functions by name. */
export const RANDOM: FunctionTable = {
  randAlpha: randomText(/[a-z]/i),
  randAlphaNum: randomText(/[a-z\d]/i),
  randNumeric: randomText(/\d/),
  randAscii: randomText(/./),
  randInt: define(["count", "count"], (least, limit) => {
    if (least < limit) return BigInt(least + Math.floor(Math.random() * (limit - least)));
    throw new UsageError(`randInt needs a second number above ${least}, not ${limit}`);
  }),
  randBytes: define(["count"], (length) => {
    if (length < 0) throw new UsageError(`cannot make ${length} random bytes`);
    checkTextLength(length);
    return randomBytes(length).toString("base64");
  }),
  shuffle: define(["text"], shuffle),
  uuidv4: define([], () => crypto.randomUUID()),
};
