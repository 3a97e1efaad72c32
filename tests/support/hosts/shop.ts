/**
 * What examples/fleet needs and does not have.
 * @module
 */
import type { Container } from "./container.ts";

const REQUEST = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop " +
  "-keyout -";

/** Writes a new certificate for the name `shop`, and its key, to one file of a container. */
export async function writeShopPem(host: Container, path: string): Promise<void> {
  const made = await new Deno.Command("openssl", { args: REQUEST.split(" ") }).output();
  if (!made.success) throw new Error(new TextDecoder().decode(made.stderr));
  await host.sh(`umask 077; printf %s '${new TextDecoder().decode(made.stdout)}' >${path}`);
}
