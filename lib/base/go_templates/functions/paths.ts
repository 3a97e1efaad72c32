/** The functions of Sprig for paths and URLs. @module */
import { UsageError } from "../../errors.ts";
import { quote } from "../../quote.ts";
import { encodeUtf8 } from "../../utf8.ts";
import { define, type FunctionTable } from "../define.ts";
import { typeOf, type Value } from "../values.ts";

/** Scheme, authority, path, query and fragment: RFC 3986, appendix B. */
const URL_PARTS = /^(?:([A-Za-z][\w+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;

/** The shortest path of the same meaning, without looking at the disk. */
function clean(path: string): string {
  const isAbsolute = path.startsWith("/");
  const parts: string[] = [];
  for (const part of path.split("/").filter((each) => each !== "" && each !== ".")) {
    if (part !== "..") parts.push(part);
    else if (parts.length > 0 && parts.at(-1) !== "..") parts.pop();
    else if (!isAbsolute) parts.push(part);
  }
  return (isAbsolute ? "/" : "") + parts.join("/") || ".";
}

/** Writes the characters that match `escaped` as `%XX`. */
export function percentEncoded(text: string, escaped: RegExp): string {
  const encode = (each: string) => encodeUtf8(each).toHex().toUpperCase().replaceAll(/../g, "%$&");
  return text.replaceAll(escaped, encode);
}

/** The parts of a URL as they are written, unlike those of `URL`, which normalizes them. */
function parseUrl(url: string): Value {
  const [, scheme = "", authority = "", path = "", query = "", fragment = ""] = URL_PARTS.exec(
    url,
  )!;
  const host = authority.slice(authority.lastIndexOf("@") + 1);
  const [, address, name] = /^(?:\[(.*)\]|([^\s\\^`{|}]*?))(?::\d*)?$/.exec(host) ?? [];
  const hostname = address ?? name;
  const invalid = new UsageError(`${quote(url)} is not a valid URL`);
  if (hostname === undefined || name?.includes(":") || /\p{Cc}/u.test(url)) throw invalid;
  const isOpaque = scheme !== "" && !path.startsWith("/");
  try {
    return new Map(Object.entries({
      scheme: scheme.toLowerCase(),
      userinfo: authority.slice(0, Math.max(0, authority.lastIndexOf("@"))),
      host,
      hostname,
      path: isOpaque ? "" : decodeURIComponent(path),
      opaque: isOpaque ? path : "",
      query,
      fragment: decodeURIComponent(fragment),
    }));
  } catch {
    throw invalid;
  }
}

function joinUrl(parts: ReadonlyMap<string, Value>): string {
  const part = (name: string, before = "", after = "") => {
    const value = parts.get(name) ?? "";
    if (typeof value === "string") return value && before + value + after;
    throw new UsageError(`urlJoin needs a string as ${name}, not ${typeOf(value)}`);
  };
  const authority = part("userinfo", "", "@") + part("host");
  const path = percentEncoded(part("path"), /[^\w.~$&+,/:;=@-]/gu);
  const slashes = authority !== "" || (part("scheme") !== "" && path !== "") ? "//" : "";
  const slash = authority !== "" && /^[^/]/.test(path) ? "/" : "";
  const fragment = percentEncoded(part("fragment"), /[^\w.~$&+,/:;=?@!()*-]/gu);
  return part("scheme", "", ":") + (part("opaque") || slashes + authority + slash + path) +
    part("query", "?") + (fragment && `#${fragment}`);
}

const OF_PATHS = {
  base: define(["text"], (path) => path.split("/").findLast(Boolean) ?? (path ? "/" : ".")),
  dir: define(["text"], (path) => clean(path.slice(0, path.lastIndexOf("/") + 1))),
  clean: define(["text"], clean),
  ext: define(["text"], (path) => /\.[^./]*$/.exec(path)?.[0] ?? ""),
  isAbs: define(["text"], (path) => path.startsWith("/")),
};

/** The functions by name. */
export const PATHS: FunctionTable = {
  ...OF_PATHS,
  osBase: OF_PATHS.base,
  osDir: OF_PATHS.dir,
  osClean: OF_PATHS.clean,
  osExt: OF_PATHS.ext,
  osIsAbs: OF_PATHS.isAbs,
  urlParse: define(["text"], parseUrl),
  urlJoin: define(["map"], joinUrl),
};
