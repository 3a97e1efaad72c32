/**
 * The world outside the company's servers, run in the container of the laptop: a pager and a chat that
 * append their messages to /pager and /chat, and a customer whose answers go to /answers.
 * @module
 */
import { setTimeout as delay } from "node:timers/promises";

const append = (path: string, line: string) =>
  Deno.writeTextFileSync(path, `${line}\n`, { append: true });

Deno.serve({ port: 9000 }, async (request) => {
  const receiver = new URL(request.url).pathname === "/pager" ? "/pager" : "/chat";
  append(receiver, JSON.stringify(await request.json()));
  return new Response();
});

// The customer comes once the shop is open, and stays for an hour at most.
while (!await Deno.stat("/open").catch(() => false)) await delay(200);
for (let sent = 0; sent < 36_000; sent++) {
  fetch("http://lb-1/", { headers: { connection: "close" }, signal: AbortSignal.timeout(30_000) })
    .then(async (answer) => `${answer.status} ${(await answer.text()).trim()}`)
    .catch((error) => `lost ${error.message}`)
    .then((line) => append("/answers", line.replaceAll("\n", " ")));
  await delay(100);
}
