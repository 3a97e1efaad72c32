/** The recipes of the manual, sent by a real daemon to mocks with the rules of each service. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { PATIENCE_MS, TestCluster } from "../../support/cluster.ts";
import { ApiClient, type Json, ownToken } from "../../support/http_client.ts";
import { eventually } from "../../support/process.ts";

const patience = { timeoutMs: PATIENCE_MS };
const MANUAL = new URL("../../../docs/reference/receivers.md", import.meta.url);
const bytes = (text: string) => new TextEncoder().encode(text).length;
const isText = (value: unknown, max: number) =>
  typeof value === "string" && value.length > 0 && value.length <= max;

/** The text of a service that reads markup: outside one block of code it has only links to the page. */
function inCode(text: string): string {
  const [before, , after, ...more] = text.split("```");
  assertEquals([before, more], ["", []]);
  assertMatch(after, /^(\nhttps:\/\/ops\.example\/\S*)*$/);
  return text;
}

/** By the host of each service: throws if it would refuse a request, and else returns what people read. */
const SERVICES: Record<string, (body: string, json: Json, request: Request) => string> = {
  "hooks.slack.com": (_, { text }) => {
    assert(isText(text, 4_000) && !/[<>]/.test(text));
    return inCode(text).replaceAll("&lt;", "<").replaceAll("&gt;", ">").replaceAll("&amp;", "&");
  },
  "MATTERMOST.example.com": (_, { text }) => inCode(text),
  "discord.com": (_, { content, allowed_mentions }, { url }) => {
    assertStringIncludes(url, "/api/v10/");
    assert(isText(content, 2_000));
    assertEquals(allowed_mentions, { parse: [] });
    return inCode(content);
  },
  "WORKFLOW.example.com": (body, { type, attachments: [{ contentType, content }] }) => {
    assert(bytes(body) <= 28_000);
    assertEquals([type, contentType], ["message", "application/vnd.microsoft.card.adaptive"]);
    assertEquals([content.type, content.version], ["AdaptiveCard", "1.2"]);
    for (const { url } of content.actions ?? []) assert(URL.canParse(url));
    return content.body.map(({ inlines }: Json) => inlines[0].text).join("\n");
  },
  "chat.googleapis.com": (body, json) => {
    assertEquals(Object.keys(json), ["text"]);
    assert(bytes(body) <= 32_000 && !json.text.includes("<users/"));
    return inCode(json.text).replaceAll("‹", "<");
  },
  "api.telegram.org": (_, { chat_id, text, parse_mode }) => {
    assert(chat_id && isText(text, 4_096) && parse_mode === undefined);
    return text;
  },
  "ntfy.sh": (_, { topic, message, priority }) => {
    assert(topic === "TOPIC" && bytes(message) <= 4_096);
    assertEquals(priority, /^\[CRITICAL/m.test(message) ? 4 : 3);
    return message;
  },
  "events.pagerduty.com": (body, { routing_key, event_action, dedup_key, payload, links = [] }) => {
    assert(bytes(body) <= 512_000 && routing_key.length === 32 && isText(dedup_key, 255));
    assertMatch(event_action, /^(trigger|acknowledge|resolve)$/);
    assertMatch(payload.severity, /^(critical|error|warning|info)$/);
    assert(isText(payload.summary, 1_024) && payload.source && Date.parse(payload.timestamp));
    const { description } = payload.custom_details;
    return [payload.summary, description, ...links.map(({ href }: Json) => href)].join("\n");
  },
};

Deno.test("each recipe brings cause, advice and link to its service", async (t) => {
  const read = new Map(Object.keys(SERVICES).map((host) => [host, [] as string[]]));
  const refused: string[] = [];
  const incidents = new Set<string>();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const host = new URL(request.url).pathname.split("/")[1]!;
      const body = await request.text();
      try {
        const isJson = request.headers.get("content-type") === "application/json";
        const json = isJson ? JSON.parse(body) : undefined;
        read.get(host)!.push(SERVICES[host]!(body, json, request));
        if (json?.event_action === "trigger") incidents.add(json.dedup_key);
        if (json?.event_action === "resolve") assert(incidents.delete(json.dedup_key));
        return new Response(null, { status: 202 });
      } catch (error) {
        refused.push(`${host}: ${error}: ${body}`);
        return new Response(null, { status: 400 });
      }
    },
  );
  const recipes = Deno.readTextFileSync(MANUAL).split("## Recipes\n")[1]!
    .match(/(?<=```yaml\nnotify:\n)[^`]+/g)!.join("")
    .replaceAll("webhook: https://", `webhook: http://127.0.0.1:${server.addr.port}/`);
  assertEquals(recipes.match(/webhook: http:\/\/127\.0\.0\.1:/g)!.length, read.size);
  assertEquals(recipes.match(/https:/g), null);

  await using cluster = new TestCluster();
  const config = cluster.path("config.yaml");
  const page = "https://ops.example/fleet/";
  const settings = `notify-wait: 1s\nhttp: 127.0.0.1:0\nhttp-url: ${page}\nnotify:\n${recipes}`;
  Deno.writeTextFileSync(config, settings, { mode: 0o600 });
  const node = await cluster.add("a", { flags: [`-config=${config}`] });
  const allRead = (text: string) =>
    eventually(() => {
      assertEquals(refused, []);
      for (const [host, texts] of read) assertStringIncludes(texts.join("\n"), text, host);
    }, patience);
  const add = (name: string, checks: Record<string, object>) => {
    const file = `-file=${cluster.writeChecks(`${name}.json`, checks)}`;
    return node.gcheck(["schedule", "add", name, "-every=2s", "-alert-after=1", file]);
  };

  await t.step("a test", async () => {
    assertEquals((await node.gcheck(["notify", "test"])).code, 0, refused.join("\n"));
    await allRead("nothing is wrong");
  });

  const up = cluster.path("up");
  await t.step("a failure, whose words stay text", async () => {
    const command =
      `test -e ${up} || { echo 'said \`\`\` "a" & <users/all> \\'; echo more; exit 1; }`;
    await add("web", { "nginx (€)": { type: "command", command, description: "Read\nthe log." } });
    await allRead("& <users/all>");
    await allRead("Read");
    await allRead(`${page}#/check/web/nginx%20%28%E2%82%AC%29`);
    assertMatch(
      read.get("ntfy.sh")!.at(-1)!,
      /\n {2}since [\d :-]+ UTC: Read the log\.\n {2}https/,
    );
    assertStringIncludes((await node.gcheck(["status", "-v"])).stdout, "  | Read\n  | the log.");
  });

  await t.step("the API has its whole output", async () => {
    const { bind } = node.events.all.find(({ event }) => event === "http_started")!.fields;
    const api = new ApiClient(node, ownToken(node, cluster.path("state")));
    Object.assign(api, { url: `http://${bind}/api/v1` });
    const { nodes } = await api.ok("GET", "/status?schedule=web&check=nginx%20(%E2%82%AC)");
    const [{ output, exit_status, description }] = nodes[0].results;
    assertMatch(output, /^said .*\nmore$/);
    assertEquals([exit_status, description], [1, "Read\nthe log."]);
  });

  await t.step("more than fits, and all recoveries", async () => {
    const rule = { type: "file_exists", path: up, description: '"é<'.repeat(500) };
    await add("audit", Object.fromEntries(Array.from({ length: 40 }, (_, n) => [`r${n}`, rule])));
    await allRead(`${page}#/check/audit/r0`);
    await eventually(() => assertEquals(incidents.size, 42), patience);
    Deno.writeTextFileSync(up, "");
    await allRead("[RESOLVED]");
    await eventually(() => assertEquals([incidents.size, refused], [1, []]), patience);
  });
});
