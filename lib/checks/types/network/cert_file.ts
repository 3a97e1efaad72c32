/**
 * Check type `cert_file`: checks the certificates in a file.
 * @module
 */
import {
  type CheckType,
  defineCheckType,
  optional,
  required,
  withDefault,
} from "../../check_type.ts";
import { FILE_PATH, quantity } from "../../fields/kinds.ts";
import { NAMES_MATCHER } from "../../matching/name_matchers.ts";
import { judge } from "../../matching/observed.ts";
import { daysLeft, names, readCertificates } from "../../probes/tls/pem_files.ts";

/** The definition of `cert_file`. */
export const CERT_FILE: CheckType = defineCheckType({
  name: "cert_file",
  summary: "Passes if the certificates in a file are valid now, and do not expire too soon. " +
    "The check does not verify who issued them; use the type `tls` for that. The " +
    "outcome is error if the file contains no certificate.",
  fields: {
    path: required(
      FILE_PATH,
      "Absolute path of the file. It may contain one or more certificates in PEM format, " +
        "or one certificate in DER format.",
    ),
    days_left: withDefault(quantity("number"), {
      default: ">=0",
      summary: "Whole days until the earliest expiry of any certificate in the file, such as " +
        '">=14".',
    }),
    names: optional(
      NAMES_MATCHER,
      "DNS names and IP addresses that the first certificate in the file must contain. If " +
        "you give a list, the certificate may contain other names too.",
    ),
  },
  runs: { program: "none" },
  readsFiles: () => false,
  addition: { fieldsOf: (path) => ({ path }), observed: ["names"] },
  comparedWith: { tools: ["OpenSSL 3.0"] },
  example: { path: "/etc/ssl/private/web.pem", days_left: ">=14", names: ["www.example.com"] },
  async probe({ path, ...expected }, context) {
    const certificates = await readCertificates(path, context);
    if (certificates === undefined) return { status: "fail", reason: `${path} does not exist` };
    const nowMs = context.host.services.clock.wallMs();
    const validFromMs = Math.max(...certificates.map((each) => each.validFromMs));
    if (validFromMs > nowMs) {
      const time = new Date(validFromMs).toISOString();
      return { status: "fail", reason: `${path} has a certificate that is valid from ${time}` };
    }
    return await judge({
      subject: path,
      exists: true,
      attributes: [
        daysLeft(expected.days_left, certificates, nowMs),
        names(expected.names, certificates[0]),
      ],
    });
  },
});
