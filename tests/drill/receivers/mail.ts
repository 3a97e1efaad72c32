/**
 * A mail server that gets the critical alerts, and reads them from the text as a person does.
 * @module
 */
import { Buffer } from "node:buffer";
import { TextLineStream } from "@std/streams/text-line-stream";
import type { Feature } from "../feature.ts";
import type { Notice } from "../judge/evidence.ts";
import type { Lab } from "../lab.ts";
import { addReceiver, isRefusing, namesIn, record, senderAt } from "./receiver.ts";

/** The words by which a line names its kind of alert. */
const KINDS = [
  [/ha(s|ve) failed|lost contact|failed members|answers? again|did not answer/, "member_failed"],
  [/ha(s|ve) left|is missing|missing members|shut down|runs? again|did not run/, "member_left"],
  [/drained|in service again/, "member_drained"],
  [/overdue/, "member_overdue"],
  [/repair without|arbiters/, "no_majority"],
  [/repairs|being repaired|waits for a repair/, "brake"],
  [/alerts to list|unlisted/, "overflow"],
] as const;

/** The states that a label names after the severity. */
const STATES = ["update", "reminder", "flapping"] as const;

/** The server speaks the least of SMTP. */
export function mail(lab: Lab): Feature {
  return {
    prepare() {
      addReceiver(lab, { name: "mail", criticalOnly: true }, () => ({
        email: "ops@drill.test",
        from: "fleet@drill.test",
        smtp: `smtp://${lab.names.of("mail")}`,
      }));
      void (async () => {
        for await (const connection of Deno.listen({ hostname: lab.outside.address, port: 25 })) {
          // A sender may be killed at any point.
          serve(lab, connection).catch(() => {});
        }
      })();
    },
  };
}

async function serve(lab: Lab, connection: Deno.TcpConn): Promise<void> {
  const say = (line: string) => connection.write(new TextEncoder().encode(`${line}\r\n`));
  const text = connection.readable.pipeThrough(new TextDecoderStream());
  let data: string[] | undefined;
  await say("220 mail.drill.test");
  for await (const line of text.pipeThrough(new TextLineStream())) {
    if (data && line !== ".") data.push(line);
    else if (data) {
      const body = bodyOf(data);
      lab.log("mail", `${new Date().toISOString()}\n${body}`);
      const sender = senderAt(lab, connection.remoteAddr);
      record(lab, body.split("\n").flatMap((line) => noticesIn(line, sender)));
      data = undefined;
      await say("250 accepted");
    } else if (/^QUIT/i.test(line)) return void await say("221 bye");
    else if (/^MAIL/i.test(line) && isRefusing(lab)) await say("451 try later");
    else if (/^DATA/i.test(line)) {
      data = [];
      await say("354 go on");
    } else await say("250 ok");
  }
}

function bodyOf(lines: readonly string[]): string {
  const head = lines.slice(0, lines.indexOf("")).join("\n");
  const body = lines.slice(lines.indexOf("") + 1).join("\n");
  if (/^Content-Transfer-Encoding: base64/im.test(head)) return `${Buffer.from(body, "base64")}`;
  if (!/^Content-Transfer-Encoding: quoted-printable/im.test(head)) return body;
  const bytes = body.replaceAll("=\n", "")
    .replace(/=([0-9A-F]{2})/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
  return `${Buffer.from(bytes, "latin1")}`;
}

/** Reads a line such as `[CRITICAL, UPDATE] shop/up fails on host-a, host-b: …` or `[CRITICAL] host-a has left`. */
function noticesIn(line: string, sender: string | undefined): Notice[] {
  const [, label, name, rest] = /^\[([A-Z, ]+)\] (the cluster|\S+) (.*)/.exec(line) ?? [];
  if (label === undefined || name === undefined || rest === undefined) return [];
  const summary = rest.split(":")[0]!;
  const kind = KINDS.find(([words]) => words.test(summary))?.[1] ?? "check";
  const isOfMembers = ["member_failed", "member_left", "member_drained"].includes(kind);
  const about = isOfMembers || name === "the cluster" ? "" : name;
  const isOver = label === "RESOLVED" || label === "ENDED";
  const state = isOver
    ? "resolved"
    : STATES.find((each) => label.endsWith(each.toUpperCase())) ?? "firing";
  // The reason of a blocked repair lists the voters, but the alert is not about them.
  const nodes = isOver ? [] : namesIn(line.replaceAll(/no majority of the arbiters \([^)]*/g, ""));
  const isEnded = label === "ENDED";
  const marks = { isEnded, namesFlapping: rest.includes("is flapping") };
  return [{ atMs: Date.now(), receiver: "mail", sender, kind, about, state, nodes, ...marks }];
}
