/** Goss's `http`. @module */
import type { GossType } from "../native.ts";
import { AttributeError, type Placed, type Resource } from "../resource.ts";

/** How long Goss waits for an answer. */
const TIMEOUT_MS = 5_000;

/** The translation of `http`. */
export const HTTP: GossType = {
  name: "http",
  translate(resource) {
    const status = resource.value("status");
    if (status === undefined && !resource.flag("skip")) {
      throw new AttributeError("status", "is missing; Goss fails each http without it");
    }
    return {
      type: "http",
      fields: {
        url: resource.name("url"),
        method: resource.text("method"),
        status,
        header_lines: resource.lines("headers"),
        body: resource.lines("body"),
        request_headers: requestHeaders(resource),
        request_body: resource.text("request-body"),
        username: resource.text("username"),
        password: resource.text("password"),
        ...(resource.flag("no-follow-redirects") && { redirects: false }),
        ...(resource.flag("allow-insecure") && { verify: false }),
        proxy: resource.text("proxy"),
        ca_file: pathOf(resource, "ca-file"),
        cert_file: pathOf(resource, "cert-file"),
        key_file: pathOf(resource, "key-file"),
        within: resource.duration("timeout", { defaultMs: TIMEOUT_MS }),
      },
    };
  },
};

function pathOf(resource: Resource, attribute: string): Placed | undefined {
  const found = resource.text(attribute);
  return found && resource.path(found);
}

/** Lines such as `Accept: text/html`. */
function requestHeaders(resource: Resource): Placed | undefined {
  const found = resource.lines("request-headers");
  if (found === undefined) return undefined;
  const lines = Array.isArray(found.value) ? found.value : [found.value];
  const headers = new Map<string, string>();
  for (const line of lines) {
    const [, name, value] = /^([^:]+): (.*)$/s.exec(String(line)) ?? [];
    if (name === undefined || value === undefined || headers.has(name)) {
      const message = `has ${JSON.stringify(line)}; expected each header once, as "Accept: */*"`;
      throw new AttributeError("request-headers", message);
    }
    headers.set(name, value);
  }
  return { ...found, value: Object.fromEntries(headers) };
}
