/**
 * Check type `http`: sends a request to a web server and checks the response.
 * @module
 */
import type { FieldValue, Outcome } from "../../../model/check.ts";
import { hasQueryPassword } from "../../../model/passwords.ts";
import { HostError } from "../../../base/errors.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  required,
  withDefault,
} from "../../check_type.ts";
import { headerList, type HttpRequest } from "../../probes/http/http_exchange.ts";
import {
  authorizationOf,
  HEADERS,
  HTTP_URL,
  PROXY_URL,
  withoutUser,
} from "../../probes/http/http_fields.ts";
import { answerTo, type HttpAnswer } from "../../probes/http/http_redirects.ts";
import {
  BOOLEAN,
  choice,
  FILE_PATH,
  LINES_MATCHER,
  mapOf,
  MATCHER,
  TEXT,
} from "../../fields/kinds.ts";
import { judge } from "../../matching/observed.ts";
import { withClause } from "../../outcomes.ts";
import { clientFiles, requiredCertificates } from "../../probes/tls/pem_files.ts";
import { bodyText } from "../../probes/http/http_body.ts";
import { HttpSender } from "../../probes/http/http_sender.ts";
import { HOST, judgeService, LATENCY, latency, sharedCalls, WITHIN } from "../../probes/service.ts";

/** The safe methods of HTTP (RFC 9110 section 9.2.1). */
const SAFE_METHODS: readonly unknown[] = ["GET", "HEAD", "OPTIONS"];

/** The definition of `http`. */
export const HTTP: CheckType = defineCheckType({
  name: "http",
  seesOtherHosts: true,
  summary: "Passes if a URL returns the expected response in time. The check fails if the " +
    "server is unreachable or its certificate is invalid. The outcome is error if no " +
    "name server responds, or if the server supports no cipher suite that combines ECDHE " +
    "with GCM or ChaCha20.",
  fields: {
    url: required(
      HTTP_URL,
      "The URL to request, with http:// or https://. It may contain user:password@ before " +
        "the host.",
    ),
    status: withDefault(MATCHER, { default: 200, summary: "Expected status code." }),
    body: optional(
      LINES_MATCHER,
      "Expected response body. The body may be up to 1 MiB in size after decompression " +
        "(gzip, deflate or br). It is read only if you set `body` or `latency`, so without " +
        "these fields you can check an endless stream.",
    ),
    headers: optional(mapOf(MATCHER), "Expected response headers, by name."),
    header_lines: optional(
      LINES_MATCHER,
      "Like `body`, but matched against all response headers, written as sorted lines " +
        'such as "Content-Type: text/html".',
    ),
    latency: optional(LATENCY, "Response time, from the DNS lookup to the last byte."),
    within: WITHIN,
    redirects: withDefault(BOOLEAN, {
      default: true,
      summary:
        "Whether to follow up to 10 redirects, with the cookies that they set. If false, the " +
        "first response is checked.",
    }),
    method: withDefault(choice("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"), {
      default: "GET",
      summary: "Method of the request.",
    }),
    request_headers: optional(
      HEADERS,
      "Request headers, by name. They are not sent on after a redirect to another host.",
    ),
    request_body: optional({ ...TEXT, isBody: true }, "Body of the request."),
    username: optional(
      TEXT,
      "User name for basic authentication. It is not sent on after a redirect to another " +
        "host or port.",
    ),
    password: optional(TEXT, "Password for basic authentication."),
    address: optional(
      HOST,
      "Name or IP address to connect to instead of the host in the URL, for example to " +
        "test one server behind a load balancer. With `proxy`, the check asks the proxy for " +
        "a tunnel to this address.",
    ),
    proxy: optional(
      PROXY_URL,
      "HTTP proxy for the request: http://proxy:3128, or http://user:password@proxy:3128.",
    ),
    verify: withDefault(BOOLEAN, {
      default: true,
      summary: "If false, the server's certificate is not verified.",
    }),
    ca_file: optional(
      FILE_PATH,
      "PEM file with certificates to trust in addition to the host's CAs. It may contain " +
        "CA certificates, or the server's own certificate.",
    ),
    cert_file: optional(FILE_PATH, "PEM file with a client certificate."),
    key_file: optional(
      FILE_PATH,
      "PEM file with the private key of the client certificate. Default: the key is read " +
        "from `cert_file`.",
    ),
  },
  readsFiles: () => false,
  addition: { fieldsOf: (url) => ({ url }), observed: ["status"] },
  comparedWith: {
    tools: ["curl 7.88", "nginx 1.22", "tinyproxy 1.11", "the server of Python 3"],
    notTried: ["proxies other than tinyproxy"],
  },
  example: { url: "https://example.com/", body: ["Example Domain"], latency: "<2s" },
  runs: {
    program: "none",
    findEffect: ({ method = "GET" }) =>
      SAFE_METHODS.includes(method)
        ? undefined
        : `sends a request with the method ${JSON.stringify(method)}`,
  },
  async probe(fields, context) {
    const { services } = context.host;
    const { clock } = services;
    const { address, proxy, verify, ca_file, cert_file, key_file } = fields;
    if (cert_file === undefined && key_file !== undefined) {
      throw new HostError("key_file needs cert_file, the certificate of the client");
    }
    const url = withoutUser(fields.url);
    const { method, request_body: body } = fields;
    const first = { url, method, body, headers: requestHeaders(fields) };
    const further = ca_file === undefined ? [] : await requiredCertificates(ca_file, context);
    const client = cert_file === undefined
      ? undefined
      : await clientFiles(cert_file, key_file ?? cert_file, context);
    await context.awaitTurn?.();
    const sender = new HttpSender({
      services,
      first,
      isUrlSecret: context.hasSecret?.("url") || hasQueryPassword(url),
      address,
      proxy,
      verify,
      further,
      client,
      call: sharedCalls(context, fields.within),
    });
    return await judgeService(async () => {
      const startMs = clock.nowMs();
      const answer = await answerTo(first, {
        follow: fields.redirects,
        needsBody: fields.body !== undefined || fields.latency !== undefined,
        clock,
        send: (request) => sender.send(request),
      });
      const tookMs = clock.nowMs() - startMs - sender.verificationMs;
      const outcome = await judge({
        subject: answer.url.href === url.href ? url.href : `${url} (redirected to ${answer.url})`,
        exists: true,
        attributes: [
          {
            name: "status",
            expected: fields.status,
            read: () => answer.status,
            code: (status) => status === 500 ? { type: "server_error" } : undefined,
          },
          latency(fields.latency, tookMs),
          ...Object.entries(fields.headers ?? {}).map(([name, expected]) => ({
            name: `header ${name}`,
            expected,
            isHidden: context.hasSecret?.("headers", name),
            read: () => headerValue(answer, name),
          })),
          { name: "header_lines", expected: fields.header_lines, read: () => headerLines(answer) },
          { name: "body", expected: fields.body, read: () => textOf(answer) },
        ],
      });
      return withOtherHost(outcome, { asked: url, answered: answer.url });
    });
  },
});

/** Names the host that has answered, if it is another one: a login page passes for a dead application. */
function withOtherHost(
  outcome: Outcome,
  { asked, answered }: { readonly asked: URL; readonly answered: URL },
): Outcome {
  const host = answered.hostname;
  if (host === asked.hostname) return outcome;
  const text = `the response came from another host, ${host}`;
  return withClause(outcome, { type: "other_host", text, host });
}

/** As with curl, an Authorization header overrides `username` and `password`, which override the URL. */
function requestHeaders(
  { url, request_headers: given = {}, username, password }: {
    readonly url: URL;
    readonly request_headers: HttpRequest["headers"] | undefined;
    readonly username: string | undefined;
    readonly password: string | undefined;
  },
): HttpRequest["headers"] {
  const authorization = authorizationOf(url, username, password);
  const headers = Object.entries(given).map(([name, value]) => [name.toLowerCase(), value]);
  return { ...authorization && { authorization }, ...Object.fromEntries(headers) };
}

/** A header that is not there is empty. */
function headerValue({ headers }: HttpAnswer, name: string): FieldValue {
  const values = headers.get(name.toLowerCase()) ?? [];
  return values.length > 1 ? values : values[0] ?? "";
}

function headerLines({ headers }: HttpAnswer): string {
  const lines = [...headers].flatMap(([name, values]) => {
    const shown = name.replaceAll(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase());
    return values.map((value) => `${shown}: ${value}`);
  });
  return lines.toSorted().join("\n");
}

function textOf(answer: HttpAnswer): Promise<string> {
  const format = {
    codings: ["content-encoding", "transfer-encoding"].flatMap((name) => headerList(answer, name)),
    contentType: answer.headers.get("content-type")?.at(-1) ?? "",
  };
  return bodyText(answer.body, format, `the body of ${answer.url}`);
}
