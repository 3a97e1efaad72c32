/**
 * Servers on loopback, for the checks of network services.
 * @module
 */
import { DenoHost } from "../../../lib/base/deno/host/host.ts";
import type { FieldValues } from "../../../lib/checks/check_type.ts";
import { fieldProblems } from "../../../lib/checks/fields/fields.ts";
import { checkType } from "../../../lib/checks/registry.ts";
import type { FieldValue, Outcome } from "../../../lib/model/check.ts";
import type { TestCertificate } from "../samples/certificates.ts";

/** A server on a free port of loopback. */
export interface LoopbackServer extends AsyncDisposable {
  readonly port: number;
}

/** Serves every connection, with TLS if there is a certificate, and closes it afterwards. */
export function serveConnections(
  serve: (connection: Deno.Conn) => Promise<unknown>,
  { certificate }: { readonly certificate?: TestCertificate } = {},
): LoopbackServer {
  const at = { hostname: "127.0.0.1", port: 0 };
  const listener = certificate === undefined
    ? Deno.listen(at)
    : Deno.listenTls({ ...at, cert: certificate.certificate, key: certificate.key });
  const open = new Set<Deno.Conn>();
  const served: Promise<unknown>[] = [];
  const one = async (connection: Deno.Conn) => {
    open.add(connection);
    try {
      await serve(connection);
    } catch {
      // The client has closed it.
    }
    if (open.delete(connection)) connection.close();
  };
  const accepting = (async () => {
    for await (const connection of listener) served.push(one(connection));
  })().catch(() => {});
  return {
    port: (listener.addr as Deno.NetAddr).port,
    async [Symbol.asyncDispose]() {
      listener.close();
      for (const connection of open) {
        open.delete(connection);
        connection.close();
      }
      await Promise.all([accepting, ...served]);
    },
  };
}

/** Runs a check of this machine. Throws if its fields are not valid. */
export async function probeHere(
  { type: name, ...fields }: FieldValues & { readonly type: string },
): Promise<Outcome> {
  const type = checkType(name);
  if (type === undefined) throw new Error(`there is no type ${name}`);
  const [problem] = fieldProblems(type, fields);
  if (problem !== undefined) throw new Error(`${problem.field} ${problem.message}`);
  const ended = new AbortController();
  try {
    const host = new DenoHost({ environment: {} });
    const { performance: _, ...outcome } = await type.probe(fields, { host, signal: ended.signal });
    return outcome;
  } finally {
    ended.abort();
  }
}

/** What is wrong with a value of a field; `undefined` if it is valid. */
export function problemOf(
  { type: name, ...fields }: FieldValues & { readonly type: string },
): string | undefined {
  const type = checkType(name);
  if (type === undefined) throw new Error(`there is no type ${name}`);
  const [problem] = fieldProblems(type, fields as Record<string, FieldValue>);
  return problem && `${problem.field} ${problem.message}`;
}

/** Whether all these programs are installed. */
export function hasPrograms(...names: readonly string[]): boolean {
  const args = ["-c", 'for name; do command -v "$name" >/dev/null || exit 1; done', "sh", ...names];
  return new Deno.Command("/bin/sh", { args }).outputSync().success;
}

/** A TLS server of OpenSSL with an own page about each connection; `flags` are further ones. */
export async function serveOpenssl(flags: readonly string[]): Promise<LoopbackServer> {
  const server = new Deno.Command("/bin/sh", {
    args: ["-c", 'exec openssl s_server -accept 127.0.0.1:0 -www "$@"', "openssl", ...flags],
    stdin: "null",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  let text = "";
  let port: string | undefined;
  const reader = server.stdout.pipeThrough(new TextDecoderStream()).getReader();
  while (port === undefined) {
    const { value, done } = await reader.read();
    if (done) throw new Error(`openssl has ended: ${text}`);
    text += value;
    port = /ACCEPT .*:(\d+)\n/.exec(text)?.[1];
  }
  return {
    port: Number(port),
    async [Symbol.asyncDispose]() {
      server.kill("SIGKILL");
      await reader.cancel();
      await server.status;
    },
  };
}
