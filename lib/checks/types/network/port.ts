/**
 * Check type `port`: opens a TCP connection.
 * @module
 */
import { formatAddress, splitHostPort } from "../../../base/address.ts";
import type { Outcome } from "../../../model/check.ts";
import { ServiceError } from "../../../base/errors.ts";
import type { ServiceStream } from "../../../base/platform/services.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  required,
  withDefault,
} from "../../check_type.ts";
import { BOOLEAN, MATCHER } from "../../fields/kinds.ts";
import { judge } from "../../matching/observed.ts";
import {
  HOST,
  judgeService,
  LATENCY,
  latency,
  PORT_NUMBER,
  serviceCall,
  WITHIN,
} from "../../probes/service.ts";

/** Longer first lines are cut. */
const BANNER_MAX_BYTES = 1_024;

/** The definition of `port`. */
export const PORT: CheckType = defineCheckType({
  name: "port",
  seesOtherHosts: true,
  summary: "Passes if the member can open a TCP connection to the port. The check fails if the " +
    "connection is refused, nothing answers in time, or the host name does not exist. " +
    "The outcome is error if no name server answers.",
  fields: {
    host: withDefault(HOST, {
      default: "localhost",
      summary: "Name or IP address of the service.",
    }),
    port: required(PORT_NUMBER, "TCP port of the service."),
    open: withDefault(BOOLEAN, {
      default: true,
      summary: "If false, the check passes only if no connection can be opened.",
    }),
    banner: optional(
      MATCHER,
      "Expected first line from the service, for protocols that begin with a greeting, " +
        "such as SSH, SMTP and FTP.",
    ),
    latency: optional(LATENCY, "How long it takes to look up the name and to connect: <50ms."),
    within: WITHIN,
  },
  runs: { program: "none" },
  readsFiles: () => false,
  addition: {
    fieldsOf(named) {
      const { hostname: host, port } = splitHostPort(/^\d+$/.test(named) ? `:${named}` : named);
      return { ...(host !== "" && { host }), port };
    },
    observed: [],
    missing: { open: false },
  },
  comparedWith: { tools: ["the connections of bash 5.2"] },
  example: { host: "db-1.example.com", port: 22, banner: { "have-prefix": "SSH-2.0-" } },
  whyIgnored: (field, { open }) =>
    open === false && ["banner", "latency"].includes(field) ? 'with "open: false"' : undefined,
  async probe({ host, port, open, banner, within, ...expected }, context) {
    const { services } = context.host;
    const to = { hostname: host, port };
    const connect = () => services.connect(to, serviceCall(context, within));
    const subject = formatAddress(to);
    if (!open) return await judgeClosed(subject, connect);
    await context.awaitTurn?.();
    return await judgeService(async () => {
      const startMs = services.clock.nowMs();
      const stream = await connect();
      const tookMs = services.clock.nowMs() - startMs;
      try {
        return await judge({
          subject,
          exists: true,
          attributes: [
            latency(expected.latency, tookMs),
            { name: "banner", expected: banner, read: () => readBanner(stream) },
          ],
        });
      } finally {
        stream.close();
      }
    });
  },
});

/** Checks that a port is closed. An unknown host name is an error, because it may be a typo in the check. */
async function judgeClosed(
  subject: string,
  connect: () => Promise<ServiceStream>,
): Promise<Outcome> {
  try {
    (await connect()).close();
    return { status: "fail", reason: `${subject} is open` };
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error;
    return error.failure === "unreached"
      ? { status: "pass" }
      : { status: "error", reason: error.message };
  }
}

/**
 * Reads the first line without its line ending, or whatever arrives before the connection ends or times out.
 */
async function readBanner(stream: ServiceStream): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  try {
    while (text.length < BANNER_MAX_BYTES && !text.includes("\n")) {
      const bytes = await stream.read();
      if (bytes === undefined) break;
      text += decoder.decode(bytes, { stream: true });
    }
  } catch (error) {
    if (!(error instanceof ServiceError) || text === "") throw error;
  }
  return text.slice(0, BANNER_MAX_BYTES).replace(/\r?\n.*$/s, "");
}
