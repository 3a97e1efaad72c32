/** Matcher `xml`: the value of an XPath expression in an XML text. @module */
import type { FieldValue } from "../../../model/check.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { XPATH_MAX_MS } from "../../../base/limits.ts";
import { expressionOf } from "../../../base/regular_expression.ts";
import { parseXPath, type XPathFunction } from "../../../base/npm/xpath.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { kindOf, type MatcherType, shown } from "../matcher.ts";
import { parseXmlTree, type XmlNode } from "../../probes/text/xml_tree.ts";

/** Maximum characters that `string-join` gives. */
const JOINED_MAX_LENGTH = 1024 * 1024;

/** Matches the value of an XPath expression in an XML text. */
export const XML: MatcherType = {
  name: "xml",
  summary: "an XML string for which the XPath 1.0 expression gives this result. Selected nodes " +
    'are compared as XML text. The result "" matches if at least one node is selected',
  example: { xpath: "count(//server[@enabled='true'])", result: "2" },
  compile(value) {
    const { xpath, result } = settingsOf(value);
    const expression = compileXPath(xpath);
    return {
      expected: `XML in which ${xpath} gives ${result.trim() === "" ? "a node" : shown(result)}`,
      matches(actual) {
        if (typeof actual !== "string") {
          throw new HostError(`${shown(actual)} is not an XML string`);
        }
        const found = expression(actual);
        if (typeof found === "string") return found === result;
        if (result.trim() === "") return found.length > 0;
        let rest = result;
        // Stops at the first difference: nodes may contain each other many times over.
        return found.every((node) => {
          const xml = node.toXml();
          const isNext = rest.startsWith(xml);
          rest = rest.slice(xml.length);
          return isNext;
        }) && rest === "";
      },
    };
  },
};

function settingsOf(value: FieldValue): { readonly xpath: string; readonly result: string } {
  const { xpath, result, ...others } = isObject(value) ? value : {};
  const isValid = typeof xpath === "string" && result !== undefined && typeof result !== "object";
  if (isValid && Object.keys(others).length === 0) return { xpath, result: String(result) };
  const found = isObject(value) ? shown(value) : kindOf(value);
  throw new UsageError(`xml needs an object with the strings xpath and result, not ${found}`);
}

/**
 * Compiles an expression to a function of an XML text, which gives nodes or the text of another
 * value, and raises `HostError`. Raises `UsageError`.
 */
function compileXPath(xpath: string): (xml: string) => string | readonly XmlNode[] {
  const invalid = (error: unknown) =>
    `the XPath expression ${shown(xpath)} is not valid: ${(error as Error).message.split("\n")[0]}`;
  let expression: ReturnType<typeof parseXPath>;
  try {
    expression = parseXPath(xpath);
  } catch (error) {
    throw new UsageError(invalid(error));
  }
  return (xml) => {
    const deadlineMs = performance.now() + XPATH_MAX_MS;
    let steps = 0;
    // Each nested condition multiplies the work by the size of the document.
    const node = parseXmlTree(xml, () => {
      if (++steps % 256 !== 0 || performance.now() < deadlineMs) return;
      throw new HostError(`the XPath expression ${shown(xpath)} takes over ${XPATH_MAX_MS} ms`);
    });
    try {
      const value = expression.evaluate({
        node,
        namespaces: (prefix) => prefix,
        functions: (name) => Object.hasOwn(FUNCTIONS, name) ? FUNCTIONS[name] : undefined,
      });
      return value.toArray?.() ??
        (value.num === undefined ? value.stringValue() : numberText(value.num));
    } catch (error) {
      if (error instanceof HostError) throw error;
      throw new HostError(invalid(error));
    }
  };
}

/** The functions that Goss adds to XPath 1.0, and `namespace-uri`, which needs the real namespaces. */
const FUNCTIONS: Readonly<Record<string, XPathFunction<XmlNode>>> = {
  "ends-with": (_, text, end) => text.stringValue().endsWith(end.stringValue()),
  "lower-case": (_, text) => text.stringValue().toLowerCase(),
  "matches": (_, text, pattern) => expressionOf(pattern.stringValue())(text.stringValue()),
  "namespace-uri": ({ contextNode }, nodes) =>
    (nodes === undefined ? contextNode : nodes.toArray?.()[0])?.namespace() ?? "",
  "string-join": (_, items, separator) =>
    joinTexts(
      items.toArray?.().map((node) => node.text()) ?? [items.stringValue()],
      separator.stringValue(),
    ),
};

/** Raises `HostError` for a long result: each nested call multiplies its length. */
function joinTexts(texts: readonly string[], separator: string): string {
  const length = texts.reduce((sum, text) => sum + text.length + separator.length, 0);
  if (length <= JOINED_MAX_LENGTH) return texts.join(separator);
  throw new HostError(`string-join gives over ${JOINED_MAX_LENGTH} characters: select fewer nodes`);
}

/** A number as `%G` of Go writes it: with an exponent from a million on. */
function numberText(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  const [digits, exponent = ""] = value.toExponential().split("e");
  const isPlain = Number(exponent) >= -4 && Number(exponent) < 6;
  return isPlain ? String(value) : `${digits}E${exponent[0]}${exponent.slice(1).padStart(2, "0")}`;
}
