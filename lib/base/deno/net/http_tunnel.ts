/**
 * Asks an HTTP proxy for a connection to a service (RFC 9110, section 9.3.6).
 * @module
 */
import { formatAddress, type HostPort } from "../../address.ts";
import { HTTP_HEAD_MAX_BYTES } from "../../limits.ts";
import { quote } from "../../quote.ts";
import type { Proxy } from "../../platform/services.ts";
import type { CallEnd } from "./call_end.ts";
import { sendAll } from "./service_socket.ts";

/**
 * Turns an open connection to a proxy into a tunnel to a service. If the proxy refuses, or the call ends
 * before it answers, closes the connection and rejects.
 */
export async function openTunnel(
  connection: Deno.TcpConn,
  to: HostPort,
  proxy: Proxy,
  end: CallEnd,
): Promise<void> {
  try {
    await end.race(connect(connection, formatAddress(to), proxy));
  } catch (error) {
    connection.close();
    throw error;
  }
}

async function connect(connection: Deno.TcpConn, address: string, proxy: Proxy): Promise<void> {
  const user = proxy.authorization ? `Proxy-Authorization: ${proxy.authorization}\r\n` : "";
  const request = `CONNECT ${address} HTTP/1.1\r\nHost: ${address}\r\n${user}\r\n`;
  await sendAll(connection, new TextEncoder().encode(request));
  let head = "";
  // One byte at a time: what follows the head belongs to the service.
  for (const byte = new Uint8Array(1); !/\n\r?\n$/.test(head.slice(-3));) {
    if (head.length === HTTP_HEAD_MAX_BYTES || await connection.read(byte) === null) {
      throw new Error("the proxy sent no HTTP answer");
    }
    head += String.fromCharCode(byte[0]!);
  }
  if (/^HTTP\/1\.[01] 2\d\d\b/.test(head)) return;
  throw new Error(`the proxy does not connect: ${quote(head.split(/\r?\n/)[0]!)}`);
}
