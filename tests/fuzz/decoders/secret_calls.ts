/** Decoders of the calls about secrets. @module */
import { TEST_RECEIVER } from "../../../lib/daemon/receivers.ts";
import { GRANT } from "../../../lib/operations/secrets/grant.ts";
import {
  COMPARE_VALUE,
  GIVE,
  HOLDINGS,
  PASS_ON,
  PULL,
} from "../../../lib/operations/secrets/methods.ts";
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
  messages("requests of secret.pass_on", PASS_ON.request, [
    { grant: { content: salted.salt, signature: salted.salt }, key: "db" },
  ]),
  messages("grants of secret send", GRANT, [{
    context: "gossipcheck secret grant 1",
    author: { user: "ada", atMs: 5 },
    members: [{ name: "web-3", address: "192.0.2.3:3505" }],
    versions: [{ collection: "secrets", key: "db", hash: version.hash, to: [0] }],
  }]),
  messages("responses of receiver.test", TEST_RECEIVER.response, [
    { name: "ops", kind: "webhook", error: "HTTP 404" },
  ]),
  messages("requests of secret.compare", COMPARE_VALUE.request, [
    { content: salted.salt, signature: salted.salt },
  ]),
];
