/**
 * The digest that identifies the fields of a check.
 * @module
 */
import { createHash } from "node:crypto";
import { memoize } from "../../base/memoize.ts";

/** The SHA-256 of fields as JSON, in hexadecimal. It must not be stored if they contain a secret. */
export const digestFields: (fields: object) => string = memoize((fields) =>
  createHash("sha256").update(JSON.stringify(fields)).digest("hex")
);
