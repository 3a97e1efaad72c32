/**
 * A port with TLS, whose certificate is read again on a reload.
 * @module
 */
import { Buffer } from "node:buffer";
import type { HostPort } from "../base/address.ts";
import { FlagError, inFlag } from "../base/flag_errors.ts";
import { bindListener } from "./network/bind.ts";
import type { StreamListener } from "../base/platform/runtime.ts";
import type { TlsFiles, TlsIdentity, TlsListener, TlsServers } from "../base/platform/tls.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";

export interface TlsPortOptions {
  readonly runtime: DaemonRuntime;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  /** The flag that names the certificate. */
  readonly flag: string;
  /** The first word of its log events. */
  readonly name: string;
}

/** The certificate of one port, and the sockets that present it. */
export class TlsPort {
  readonly #options: TlsPortOptions & TlsFiles;
  readonly #tls: TlsServers;
  /** One for each address family that is bound. */
  readonly #sockets: TlsListener[] = [];

  /** Creates the port; undefined unless both a certificate and a key are given. */
  static of(options: TlsPortOptions): TlsPort | undefined {
    const { certFile, keyFile, runtime: { tls } } = options;
    return certFile && keyFile && tls
      ? new TlsPort({ ...options, certFile, keyFile }, tls)
      : undefined;
  }

  /** Does not read or bind anything. */
  constructor(options: TlsPortOptions & TlsFiles, tls: TlsServers) {
    this.#options = options;
    this.#tls = tls;
  }

  /** Reads the certificate and its key. Raises `UsageError`. */
  read(): TlsIdentity {
    const { flag, name, certFile, runtime: { log } } = this.#options;
    const identity = inFlag(flag, () => this.#tls.readIdentity(this.#options));
    if (name === "http" && usesEd25519(identity.cert)) {
      const message = `${certFile} has an Ed25519 key or signature, which browsers refuse: use a ` +
        "certificate with ECDSA or RSA for the web UI";
      log.write("warn", "http_certificate_ed25519", message);
    }
    return identity;
  }

  /** Binds the address that a flag names. Rejects with `UsageError` and `AddressError`. */
  async listen(bind: HostPort, flag: string): Promise<StreamListener> {
    const identity = this.read();
    return await bindListener(this.#options.runtime.network, {
      bind,
      flag,
      listen: (local) => {
        const socket = this.#tls.listen(local, identity);
        this.#sockets.push(socket);
        return socket;
      },
    });
  }

  /**
   * Reads the certificate again. If it is invalid, the earlier certificate stays in use, and this does not
   * reject.
   */
  async reload(): Promise<void> {
    const { certFile, keyFile, name, runtime: { untilAnswered, log } } = this.#options;
    await Promise.all([certFile, keyFile].map(untilAnswered));
    try {
      const identity = this.read();
      for (const socket of this.#sockets) socket.renew(identity);
      log.write("info", `${name}_certificate_read`, `read ${certFile} again`);
    } catch (error) {
      if (!(error instanceof FlagError)) throw error;
      const message = `${error.problem}; the previous certificate stays in use`;
      log.write("error", `${name}_certificate_failed`, message);
    }
  }
}

/** Whether the first certificate of a PEM file has the algorithm identifier of Ed25519 (RFC 8410). */
function usesEd25519(pem: string): boolean {
  const [, base64 = ""] = /-----BEGIN CERTIFICATE-----([^-]*)/.exec(pem) ?? [];
  return Buffer.from(base64, "base64").includes(Buffer.from("300506032b6570", "hex"));
}

/** The port of `-http`, if that has a certificate. */
export function httpTlsPort(settings: DaemonOptions, runtime: DaemonRuntime): TlsPort | undefined {
  const { httpCertFile: certFile, httpKeyFile: keyFile } = settings;
  return TlsPort.of({ runtime, certFile, keyFile, flag: "-http-tls-cert", name: "http" });
}
