/**
 * A steady stream of HTTPS requests from a container. The client repeats none.
 * @module
 */
import { assertEquals } from "@std/assert";
import { eventually } from "../process.ts";
import type { Container } from "./container.ts";
import { writeFile } from "./docker_host.ts";

/** Sends the requests of `/traffic/plan` in turn, and logs each at its start and at its end. */
const CLIENT = `
import http.client, itertools, json, os, ssl, threading, time
context = ssl.create_default_context(cafile="/etc/ssl/certs/ca-certificates.crt")
# The CA of the tests has no key usage.
context.verify_flags &= ~ssl.VERIFY_X509_STRICT
log = os.open("/traffic/log", os.O_WRONLY | os.O_APPEND)
def ask(id, host, method, query, pause_ms):
    try:
        connection = http.client.HTTPSConnection(host, context=context, timeout=30)
        connection.connect()
        time.sleep(pause_ms / 1000)
        connection.request(method, "/cgi-bin/index.cgi?%s" % (query or id))
        answer = connection.getresponse()
        status, body = answer.status, answer.read().decode().strip()
    except Exception as error:
        status, body = 0, repr(error)
    os.write(log, json.dumps(dict(id=id, host=host, method=method, status=status, body=body)).encode() + b"\\n")
ids = itertools.count()
while True:
    plan = json.load(open("/traffic/plan"))
    for request in plan:
        id = next(ids)
        os.write(log, b"%d\\n" % id)
        threading.Thread(target=ask, args=[id, request["host"], request["method"], request.get("query"), request.get("pauseMs", 0)]).start()
        time.sleep(1 / len(plan))
    if not plan: time.sleep(0.2)
`;

/** A request that is sent once a second. Without a `query`, it has its id there. */
export interface PlannedRequest {
  readonly host: string;
  readonly method: "GET" | "POST";
  readonly query?: string;
  /** The time between the connection and the request, as for a distant client. */
  readonly pauseMs?: number;
}

/** How a request has ended. The status is 0 without an answer. */
export interface TrafficAnswer extends PlannedRequest {
  readonly id: number;
  readonly status: number;
  readonly body: string;
}

/** The client, which ends with its container. */
export class Traffic {
  readonly #host: Container;
  #taken = 0;

  /** Use `Traffic.start`. */
  constructor(host: Container) {
    this.#host = host;
  }

  /** Starts a client that sends nothing yet. */
  static async start(host: Container): Promise<Traffic> {
    await host.sh(`${writeFile("/traffic/client.py", CLIENT)}
      echo [] >/traffic/plan; touch /traffic/log; systemd-run --quiet python3 /traffic/client.py`);
    return new Traffic(host);
  }

  /** Sets the requests of each second. */
  async send(plan: readonly PlannedRequest[]): Promise<void> {
    await this.#host.sh(`${writeFile("/traffic/new", JSON.stringify(plan))}
      mv /traffic/new /traffic/plan; sleep 1.5`);
  }

  /** Awaits the requests that have begun since the last call, and returns their answers. */
  async take(): Promise<TrafficAnswer[]> {
    const read = async () =>
      (await this.#host.sh("cat /traffic/log")).split("\n").filter(Boolean).map((it) =>
        JSON.parse(it)
      );
    const first = this.#taken;
    const end = (await read()).filter(Number.isInteger).length;
    this.#taken = end;
    return await eventually(async () => {
      const answers = (await read()).filter(({ id }) => id >= first && id < end);
      assertEquals(answers.length, end - first);
      return answers;
    }, { timeoutMs: 120_000, intervalMs: 1_000 });
  }
}
