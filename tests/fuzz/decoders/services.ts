/** Decoders of what the services answer that checks look at. @module */
import { concat } from "@std/bytes";
import {
  decodeCertificate,
  decodePemCertificates,
} from "../../../lib/checks/probes/tls/certificate.ts";
import { decodeAnswer, RECORD_TYPES } from "../../../lib/checks/probes/dns_messages.ts";
import {
  decodeCertificateList,
  decodeServerHello,
  TLS_1_3,
  vector,
} from "../../../lib/checks/probes/tls/tls_messages.ts";
import { WireError } from "../../../lib/base/errors.ts";
import { type Answer, encode } from "../../../lib/base/npm/dns_packet.ts";
import { TestCa } from "../../support/samples/certificates.ts";
import { type Subject, subject } from "../subject.ts";

const ISSUED = new TestCa().issue({ names: ["web.test", "10.0.0.1", "::1"] });
const DER = Uint8Array.fromBase64(ISSUED.certificate.replaceAll(/-----.*?-----/g, ""));
const encoder = new TextEncoder();

const ANSWERS: Answer[] = [
  { type: "A", name: "web.test", data: "10.0.0.1" },
  { type: "AAAA", name: "web.test", data: "::1" },
  { type: "CNAME", name: "www.web.test", data: "web.test" },
  { type: "MX", name: "web.test", data: { preference: 10, exchange: "mx.test" } },
  { type: "TXT", name: "web.test", data: ["v=spf1 ", "-all"] },
  { type: "SRV", name: "_a.test", data: { priority: 1, weight: 2, port: 3, target: "a.test" } },
  { type: "CAA", name: "web.test", data: { flags: 0, tag: "issue", value: "ca.test" } },
];

/** All of them. */
export const SERVICE_DECODERS: readonly Subject[] = [
  subject({
    name: "certificates",
    form: "bytes",
    samples: [DER],
    decode: decodeCertificate,
    errors: [WireError],
  }),
  subject({
    name: "files of certificates",
    form: "text",
    samples: [encoder.encode(ISSUED.key + ISSUED.certificate)],
    decode: (bytes) => decodePemCertificates(new TextDecoder().decode(bytes)),
    errors: [WireError],
    costly: {
      "empty blocks": (bytes) => encoder.encode("-----BEGIN CERTIFICATE-----".repeat(bytes / 27)),
    },
  }),
  subject({
    name: "handshake messages of TLS servers",
    form: "bytes",
    samples: [
      Uint8Array.fromHex(`0303${"07".repeat(32)}00130100000f002b0002030400330005001d000109`),
      concat([vector(1), vector(3, vector(3, DER), vector(2))]),
    ],
    decode: (bytes) =>
      bytes[0] === 3 ? decodeServerHello(bytes) : decodeCertificateList(bytes, TLS_1_3),
    errors: [WireError],
  }),
  subject({
    name: "answers of name servers",
    form: "bytes",
    samples: [ANSWERS, ...ANSWERS.map((answer) => [answer])].map((answers) =>
      // Mutations change a copy, and slice() copies no Buffer.
      new Uint8Array(encode({ id: 1, type: "response", answers }))
    ),
    decode: (bytes) =>
      RECORD_TYPES.map((type) => decodeAnswer(bytes, { name: "web.test", type }).records),
    errors: [WireError],
  }),
];
