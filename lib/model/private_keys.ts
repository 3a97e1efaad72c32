/**
 * Recognizes private keys in what `gcheck` is about to send.
 * @module
 */
import type { Check, FieldValue } from "./check.ts";

/** What a warning says after the name of the thing that has a key. */
export const PRIVATE_KEY_WARNING =
  "has a private key, which members outside the target would get " +
  'and store too; send it with "gcheck secret set NAME -target CONDITIONS", and write ' +
  "{{secrets.NAME}} in a check";

/**
 * A private key in PEM (RFC 7468), or in the format of OpenPGP, PuTTY or age. The label alone does not match,
 * because a check may search for it. In JSON, as in the key of a service account, the line ends are escaped.
 */
const PRIVATE_KEY = new RegExp(
  String.raw`-----BEGIN [A-Z0-9 ]{0,30}PRIVATE KEY(?: BLOCK)?-----(?:\s|\\+[rn])+` +
    String.raw`(?:[A-Za-z0-9+/]{40}|Proc-Type:|Version:|Comment:)|` +
    String.raw`PuTTY-User-Key-File-\d: \S+(?:\s|\\+[rn])+Encryption:|AGE-SECRET-KEY-1[A-Z0-9]{58}`,
);

/** Whether a string or the content of a file contains a private key. */
export function hasPrivateKey(content: string | Uint8Array): boolean {
  return PRIVATE_KEY.test(
    typeof content === "string" ? content : new TextDecoder().decode(content),
  );
}

/** A warning for each check with a private key, about its first such field. */
export function privateKeyWarnings(
  checks: readonly Check[],
): { check: string; field: string; message: string }[] {
  return checks.flatMap(({ name, fields, action = null, onlyIf }) => {
    const condition = onlyIf?.type === "check" ? onlyIf.check.fields : null;
    const [field] = Object.entries({ ...fields, action, only_if: condition })
      .find(([, value]) => holdsKey(value)) ?? [];
    return field === undefined ? [] : { check: name, field, message: PRIVATE_KEY_WARNING };
  });
}

/** Binary content and the template of a file travel in base64. */
function holdsKey(value: FieldValue, key = ""): boolean {
  if (value === null || (typeof value !== "object" && typeof value !== "string")) return false;
  if (typeof value === "object") {
    return Object.entries(value).some(([key, each]) => holdsKey(each, key));
  }
  if (key !== "base64" && key !== "template") return hasPrivateKey(value);
  try {
    return hasPrivateKey(Uint8Array.fromBase64(value));
  } catch {
    return hasPrivateKey(value);
  }
}
