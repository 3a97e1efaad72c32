/**
 * A client of a daemon's HTTP API, which holds every answer against the daemon's OpenAPI document.
 * @module
 */
import { assert } from "@std/assert";
import { TextLineStream } from "@std/streams/text-line-stream";
import { Ajv2020 } from "../../lib/base/npm/ajv.ts";
import type { GossipcheckNode } from "./gossipcheck_node.ts";
import { EventLog } from "./process_events.ts";

/** A JSON value, for tests that know its shape. */
// deno-lint-ignore no-explicit-any -- each answer is validated against its schema instead
export type Json = any;

/** What a request has besides its method and path. */
export interface CallOptions {
  /** Added to those of the client. */
  readonly headers?: Readonly<Record<string, string>>;
  /** A text is sent as it is, anything else as JSON. */
  readonly body?: unknown;
}

/** The URL of a daemon's HTTP server, by its log. */
export function httpUrlOf(node: GossipcheckNode): string {
  return String(node.events.all.find(({ event }) => event === "http_started")!.fields["url"]);
}

/** The header with the token that a daemon keeps in a state directory. */
export function ownToken(node: GossipcheckNode, stateDirectory: string): Record<string, string> {
  return bearer(Deno.readTextFileSync(`${stateDirectory}/${node.name}/token`));
}

/** The header with a token. */
export function bearer(token: string): Record<string, string> {
  return { authorization: `Bearer ${token.trim()}` };
}

/** The API of one daemon, as one user. */
export class ApiClient {
  readonly #headers: Readonly<Record<string, string>>;
  #schemas: Promise<{ paths: Json; ajv: Ajv2020 }> | undefined;
  readonly url: string;
  /** The operations that have had a successful answer. */
  readonly succeeded = new Set<string>();

  constructor(node: GossipcheckNode, headers: Readonly<Record<string, string>> = {}) {
    this.url = `${httpUrlOf(node)}api/v1`;
    this.#headers = headers;
  }

  /** The body of a successful answer. */
  async ok(method: string, path: string, body?: unknown): Promise<Json> {
    const answer = await this.call(method, path, { body });
    assert(answer.status < 300, `${method} ${path}: ${answer.status} ${answer.body.error}`);
    return answer.body;
  }

  /** Any answer. Rejects if it has a property that the OpenAPI document lacks, or the reverse. */
  async call(
    method: string,
    path: string,
    { headers, body }: CallOptions = {},
  ): Promise<{ status: number; headers: Headers; body: Json }> {
    const response = await fetch(this.url + path, {
      method,
      headers: { "content-type": "application/json", ...this.#headers, ...headers },
      body: typeof body === "string" ? body : JSON.stringify(body),
    });
    const answer = {
      status: response.status,
      headers: response.headers,
      body: await response.json(),
    };
    this.#schemas ??= this.#readDocument();
    const { paths, ajv } = await this.#schemas;
    const template = Object.keys(paths).find((each) =>
      new RegExp(`^${each.replace(/\{\w+\}/, "[^/]+")}(\\?|$)`).test(path)
    );
    const operation = paths[template ?? ""]?.[method.toLowerCase()];
    const { $ref } = response.ok
      ? operation.responses[response.status].content["application/json"].schema
      : { $ref: "#/components/schemas/Error" };
    const isValid = $ref === undefined || ajv.validate(`api${$ref}`, answer.body);
    assert(isValid, `${method} ${path}: ${JSON.stringify([ajv.errors, answer.body])}`);
    if (response.ok) this.succeeded.add(operation.operationId);
    return answer;
  }

  /** Opens the event stream; each event is its data with its name as `event`. */
  async follow(): Promise<EventLog<Json> & AsyncDisposable> {
    const closing = new AbortController();
    const response = await fetch(`${this.url}/events`, {
      headers: this.#headers,
      signal: closing.signal,
    });
    assert(response.ok, `the event stream has the status ${response.status}`);
    this.succeeded.add("followEvents");
    const events = new EventLog<Json>();
    const read = (async () => {
      let event = "";
      const text = response.body!.pipeThrough(new TextDecoderStream());
      for await (const line of text.pipeThrough(new TextLineStream())) {
        if (line.startsWith("event: ")) event = line.slice(7);
        if (line.startsWith("data: ")) events.push({ event, ...JSON.parse(line.slice(6)) });
      }
    })().catch(() => {}).then(() => events.close("the event stream has ended"));
    return Object.assign(events, {
      [Symbol.asyncDispose]: () => {
        closing.abort();
        return read;
      },
    });
  }

  async #readDocument(): Promise<{ paths: Json; ajv: Ajv2020 }> {
    const text = await (await fetch(`${this.url}/openapi.json`)).text();
    const close = (_: string, value: Json) =>
      value?.properties ? { ...value, additionalProperties: false } : value;
    const { paths, components } = JSON.parse(text, close);
    const formats = { "date-time": /^\d{4}-\d\d-\d\dT[\d:.]+Z$/ };
    const ajv = new Ajv2020({ keywords: ["components"], formats, allowUnionTypes: true });
    return { paths, ajv: ajv.addSchema({ components }, "api") };
  }
}

/** Sends bytes as they are to a daemon's HTTP port, and returns all of the answer. */
export async function rawRequest(node: GossipcheckNode, head: readonly string[]): Promise<string> {
  const connection = await connectHttp(node);
  await connection.write(
    new TextEncoder().encode([...head, "Connection: close", "", ""].join("\r\n")),
  );
  return await new Response(connection.readable).text();
}

/** Opens a TCP connection to a daemon's HTTP port on loopback. */
export function connectHttp(node: GossipcheckNode): Promise<Deno.TcpConn> {
  const { fields } = node.events.all.find(({ event }) => event === "http_started")!;
  const port = Number(String(fields["bind"]).split(":").at(-1));
  return Deno.connect({ hostname: "127.0.0.1", port });
}
