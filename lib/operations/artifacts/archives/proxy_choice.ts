/**
 * Chooses the proxy of a download by the usual variables, as curl does.
 * @module
 */
import { isIp } from "../../../base/address.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { PROXY_URL } from "../../../checks/probes/http/http_fields.ts";
import { ipaddr } from "../../../base/npm/ipaddr.ts";

/** The proxy for a URL, if there is one. Raises `HostError` if its variable is not valid. */
export function chooseProxy(
  url: URL,
  environment: Readonly<Record<string, string>>,
): URL | undefined {
  const find = (name: string) => [name, name.toUpperCase()].find((each) => environment[each]);
  const variable = find(`${url.protocol.slice(0, -1)}_proxy`);
  const exceptions = environment[find("no_proxy") ?? ""]?.toLowerCase().split(/[\s,]+/) ?? [];
  const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
  if (variable === undefined || exceptions.some((each) => covers(each, host))) return undefined;
  const value = environment[variable]!;
  try {
    return PROXY_URL.read(value.includes("://") ? value : `http://${value}`);
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    throw new HostError(`the variable ${variable} ${cause.message}`, { cause });
  }
}

/** The end of the message about an unreachable server, if `all_proxy` seems to be meant for it. */
export function adviseOnProxy(url: URL, environment: Readonly<Record<string, string>>): string {
  const variable = `${url.protocol.slice(0, -1)}_proxy`;
  const isSet = (name: string) => environment[name] || environment[name.toUpperCase()];
  return isSet("all_proxy") && !isSet(variable) ? `; all_proxy is not read: set ${variable}` : "";
}

/**
 * Whether a `no_proxy` entry covers a host. An entry is `*`, a domain with its subdomains, an address, or a
 * network.
 */
function covers(exception: string, host: string): boolean {
  if (exception === "*" || exception === host) return true;
  if (!isIp(host)) return `.${host}`.endsWith(exception.replace(/^\*?\.?/, "."));
  if (!ipaddr.isValidCIDR(exception)) return false;
  const address = ipaddr.parse(host);
  const [network, bits] = ipaddr.parseCIDR(exception);
  return address.kind() === network.kind() && address.match(network, bits);
}
