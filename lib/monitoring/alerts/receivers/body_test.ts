import { assertEquals } from "@std/assert";
import { composeNotification } from "../text/notification.ts";
import { renderBody } from "./body.ts";

const ENVELOPE = {
  cluster: { id: "0", name: "c" },
  receiver: { name: "ops", kind: "webhook" },
  sender: "n0",
  wallMs: 0,
};

Deno.test("in Markdown an output cannot leave its block of code, and the link follows it", () => {
  const url = "https://ops.example/#/check/web/app";
  const reasons = [{ reason: "``` [Log in](https://other.example/)", count: 1, nodes: ["n1"] }];
  const alert = { kind: "check", schedule: "web", check: "app", state: "firing", count: 1 };
  const news = [{ ...alert, severity: "critical", reasons, url }];
  const webhook = { body: "{{ .markdown }}", headers: { "content-type": "text/plain" } };
  const parts = renderBody(webhook, composeNotification(news, 0, ENVELOPE)).split("```");
  assertEquals([parts[0], parts[1].includes("[Log in]"), parts.slice(2)], ["", true, [`\n${url}`]]);
});
