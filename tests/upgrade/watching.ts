/**
 * What tests of schedules and alerts need beside a fleet: checks that they can break, receivers, and
 * the routes of `-http`.
 * @module
 */
import { assertEquals } from "@std/assert";
import { bearer, httpUrlOf, type Json } from "../support/http_client.ts";
import { eventually } from "../support/process.ts";
import type { Fleet } from "./fleet.ts";

/** A server for the receivers of a fleet. It answers as a webhook and Alertmanager do. */
export class Inbox implements AsyncDisposable {
  readonly #bodies: Map<string, Json[]>;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;

  /** Listens on `port`, by default on any. `received`: what it has got before. */
  constructor({ port = 0, received = {} as Record<string, Json[]> } = {}) {
    this.#bodies = new Map(Object.entries(received));
    this.#server = Deno.serve({ hostname: "127.0.0.1", port, onListen() {} }, async (request) => {
      if (request.method === "GET") return Response.json([]);
      const receiver = new URL(request.url).pathname.split("/")[1]!;
      const body = await request.json();
      this.#bodies.set(receiver, [...this.bodies(receiver), body]);
      return new Response();
    });
  }

  /** The JSON of all requests, by receiver. */
  get received(): Record<string, Json[]> {
    return Object.fromEntries(this.#bodies);
  }

  /**
   * The flags of a daemon with `-http` and these receivers: each name with its kind. `keys` has further
   * keys of some of them.
   */
  flags(
    receivers: Readonly<Record<string, "webhook" | "alertmanager">>,
    keys: Readonly<Record<string, object>> = {},
  ): string[] {
    const list = Object.entries(receivers)
      .map(([name, kind]) => ({
        name,
        [kind]: `http://127.0.0.1:${this.#server.addr.port}/${name}`,
        ...keys[name],
      }));
    return ["-http=127.0.0.1:0", "-notify-wait=1s", `-notify=${JSON.stringify(list)}`];
  }

  /** The JSON of each request to a receiver. */
  bodies(receiver: string): Json[] {
    return this.#bodies.get(receiver) ?? [];
  }

  /** The states that a webhook has got, in order, by `KIND CHECK`, or by `KIND` for those of members. */
  states(receiver: string): Record<string, string[]> {
    const states: Record<string, string[]> = {};
    for (const { kind, check, state } of this.bodies(receiver).flatMap(({ alerts }) => alerts)) {
      const subject = check === undefined ? kind : `${kind} ${check}`;
      states[subject] ??= [];
      states[subject].push(state);
    }
    return states;
  }

  /** Waits until a webhook has got exactly these `states`. */
  async told(receiver: string, expected: Record<string, string[]>): Promise<void> {
    await eventually(() =>
      assertEquals(this.states(receiver), expected, `notifications of ${receiver}`)
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }
}

/** Checks that pass on each node until the test breaks them there. */
export class Switches {
  readonly #fleet: Fleet;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  /** The check of this name. */
  check(name: string): { readonly type: string; readonly command: string } {
    return { type: "command", command: `test ! -e ${this.path(name, "$GOSSIPCHECK_NODE")}` };
  }

  /** The flag that names a file with the checks of these names. */
  file(name: string, checks: readonly string[]): string {
    return this.#fleet.file(name, Object.fromEntries(checks.map((it) => [it, this.check(it)])));
  }

  /** The file whose existence breaks a check on a node. */
  path(check: string, node: string): string {
    return this.#fleet.path(`broken-${check}-${node}`);
  }

  break(check: string, node: string): void {
    Deno.writeTextFileSync(this.path(check, node), "");
  }

  fix(check: string, node: string): void {
    Deno.removeSync(this.path(check, node));
  }
}

/** What does not pass in the document of `status`, sorted: `NODE SCHEDULE/CHECK OUTCOME`. */
export function findingsOf({ nodes }: Json): string[] {
  return nodes.flatMap(({ node, results }: Json) =>
    results.filter(({ status }: Json) => status !== "pass")
      .map(({ schedule, check, status }: Json) => `${node} ${schedule}/${check} ${status}`)
  ).sort();
}

/**
 * The silences of a node, each with its duration in place of its two times. Those move by the time in
 * which the nodes were down, since that does not count for a silence.
 */
export async function silencesAt(fleet: Fleet, node: string): Promise<Json[]> {
  const { silences } = await fleet.json(node, ["silence", "list"]);
  return silences.map(({ created_at, ends_at, createdAt, endsAt, ...silence }: Json) => ({
    ...silence,
    durationMs: Date.parse(ends_at ?? endsAt) - Date.parse(created_at ?? createdAt),
  }));
}

/** Calls `METHOD PATH` of a node's `-http` with the token in a file, by default the node's own. */
export async function callHttp(
  fleet: Fleet,
  node: string,
  route: string,
  { body = {}, tokenFile = fleet.statePath(node, "token") } = {},
): Promise<{ status: number; body: Json }> {
  const [method, path] = route.split(" ");
  const response = await fetch(httpUrlOf(fleet.node(node)) + path!.slice(1), {
    method,
    headers: { "content-type": "application/json", ...bearer(Deno.readTextFileSync(tokenFile)) },
    body: method === "POST" ? JSON.stringify(body) : null,
  });
  const isJson = response.headers.get("content-type")?.includes("json");
  const text = fleet.withoutFolder(await response.text());
  return { status: response.status, body: isJson ? JSON.parse(text) : text };
}
