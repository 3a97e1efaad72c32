import { assertEquals } from "@std/assert";
import { close } from "./close.ts";

const step = (schedule, more = {}) => (
  { schedule, to: "new", isChanged: true, secrets: [], ...more }
);
const SECRETS = [{ name: "key", version: 2 }, { name: "token", version: 5 }];
const USERS = [step("db", { secrets: ["key"] }), step("app", { secrets: ["token"] })];

const ROWS = {
  "a running deployment has nothing to close": [{ state: "running" }, ""],
  "the deployment that continues one closes its stages": [{ state: "continued" }, ""],
  "a commit keeps the versions, and promotes the secrets last": [
    { state: "committed", steps: [...USERS, step("old", { to: undefined })], secrets: SECRETS },
    "keep db, keep app, remove old, promote key token",
  ],
  "a fix resets the failures of the version before it": [
    { state: "committed", steps: [step("db"), step("app", { replacesFailure: true })] },
    "reset failures app, keep db, keep app",
  ],
  "an abort ends the halt and drops the secret before it deletes the stage": [
    { state: "aborted", rolledBack: ["app"], steps: USERS, secrets: SECRETS },
    "end halt app, drop token, keep db, restore app, promote key",
  ],
  "an older halt outlasts a failed fix": [
    {
      state: "aborted",
      rolledBack: ["app"],
      steps: [step("app", { wasHalted: true, replacesFailure: true })],
    },
    "name halt app, restore app",
  ],
  "the halt of an unchanged schedule is not that of a withdrawn version": [
    { state: "aborted", rolledBack: ["app"], steps: [step("app", { isChanged: false })] },
    "restore app",
  ],
  "a stop keeps the stages and their secrets": [
    { state: "running", cause: "it fails", turn: 1, steps: USERS, secrets: SECRETS },
    "end halt app, narrow db, narrow app",
  ],
};

for (const [name, [record, expected]] of Object.entries(ROWS)) {
  Deno.test(`close: ${name}`, () => {
    const steps = close({ steps: [step("app")], secrets: [], rolledBack: [], turn: 0, ...record });
    const words = steps.map(({ type, schedule, secrets }) =>
      `${type} ${schedule ?? secrets.map((it) => it.name).join(" ")}`
    );
    assertEquals(words.join(", "), expected);
  });
}
