/** `xpath` (MIT): evaluates XPath 1.0; `@rgrove/parse-xml` (ISC): a strict XML parser. @module */
// @ts-types="./xpath.d.ts"
export { parse as parseXPath } from "npm:xpath@0.1.0";
export type { XPathFunction } from "./xpath.d.ts";
export { parseXml, XmlError } from "npm:@rgrove/parse-xml@5.0.0";
export type { XmlDocument, XmlElement } from "npm:@rgrove/parse-xml@5.0.0";
