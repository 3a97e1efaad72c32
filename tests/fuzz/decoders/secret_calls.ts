/** Decoders of the calls about secrets. @module */
import { COMPARE_VALUE, GIVE, HOLDINGS, PULL } from "../../../lib/operations/secrets/methods.ts";
import type { Subject } from "../subject.ts";
import { messages } from "./fetch.ts";

const version = { key: "db", removals: 1, counter: 3, hash: "0".repeat(24) };
const salted = { salt: new Uint8Array(32), value: "hunter2" };

export const SECRET_CALL_DECODERS: readonly Subject[] = [
  messages("requests of secret.give", GIVE.request, [{ version, salted }]),
  messages("responses of secret.pull", PULL.response, [salted]),
  messages("responses of secret.holdings", HOLDINGS.response, [
    [{ state: "refused", version: 2, reason: "no", untilMs: 5, hasOwnFile: true }],
  ]),
  messages("requests of secret.compare", COMPARE_VALUE.request, [
    { content: salted.salt, signature: salted.salt },
  ]),
];
