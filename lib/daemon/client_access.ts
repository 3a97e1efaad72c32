/**
 * The ways in which other users and hosts reach a daemon: the token of `-token-group`, and the port
 * with TLS.
 * @module
 */
import type { GroupToken } from "./api/credentials.ts";
import { formatAddress } from "../base/address.ts";
import { FlagError, inFlag } from "../base/flag_errors.ts";
import { DualListener } from "./network/dual_sockets.ts";
import type { StreamListener } from "../base/platform/runtime.ts";
import { newTokenText, parseToken } from "../operations/security/tokens/token.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";
import { TlsPort } from "./tls_port.ts";

/** The arguments of `ClientAccess.open`. */
export interface AccessParts {
  readonly settings: DaemonOptions;
  readonly runtime: DaemonRuntime;
  /** The name of the node. */
  readonly name: string;
  /** Whether the daemon has a token of its own; without one it accepts every client. */
  readonly hasToken: boolean;
}

/** The group's token and the TLS port of one daemon. */
export class ClientAccess {
  readonly #parts: AccessParts;
  readonly #tls: TlsPort | undefined;
  #listener: StreamListener | undefined;
  #group: GroupToken | undefined;

  /** Binds the port and writes the token. Rejects with `UsageError` and `AddressError`. */
  static async open(parts: AccessParts): Promise<ClientAccess> {
    const { settings, hasToken } = parts;
    const flag = settings.tokenGroup ? "-token-group" : settings.clientCertFile && "-cli-tls-cert";
    if (flag && !hasToken) {
      throw new FlagError(
        flag,
        "this daemon has no token, so it would accept every client: keep state " +
          "(-state-dir) or give -token-file",
      );
    }
    const access = new ClientAccess(parts);
    access.#group = groupToken(parts);
    await access.#listen();
    return access;
  }

  /** Does not bind or write anything. Use `open`. */
  constructor(parts: AccessParts) {
    this.#parts = parts;
    this.#tls = tlsPortOf(parts.settings, parts.runtime);
  }

  /** The token of `-token-group`. */
  get group(): GroupToken | undefined {
    return this.#group;
  }

  /** One listener for the port with TLS and the one without; closing it closes both. */
  beside(plain: StreamListener): StreamListener {
    return this.#listener ? new DualListener({ ipv6: plain, ipv4: this.#listener }) : plain;
  }

  /**
   * Reads the certificate again. If it is invalid, the earlier certificate stays in use, and this does not
   * reject.
   */
  async reload(): Promise<void> {
    await this.#tls?.reload();
  }

  /** Closes the port. */
  close(): void {
    this.#listener?.close();
  }

  async #listen(): Promise<void> {
    const { settings, runtime: { log } } = this.#parts;
    if (this.#tls === undefined) return;
    this.#listener = await this.#tls.listen(settings.clientTlsBind, "-cli-tls-bind");
    const address = formatAddress(this.#listener.local);
    log.write("info", "client_tls_started", "listening for gcheck with TLS", { address });
  }
}

/** Looks up the group and reads the certificate as a start does, and writes nothing. Raises `UsageError`. */
export function checkClientAccess(settings: DaemonOptions, runtime: DaemonRuntime): void {
  const { tokenGroup } = settings;
  if (tokenGroup) inFlag("-token-group", () => runtime.groupFiles?.idOf(tokenGroup));
  tlsPortOf(settings, runtime)?.read();
}

/**
 * Creates the group's token. It is new at each start, so that a restart locks out users who have left the
 * group.
 */
function groupToken({ settings, runtime, name }: AccessParts): GroupToken | undefined {
  const { tokenGroup: group } = settings;
  const { groupFiles, random } = runtime;
  if (group === undefined || groupFiles === undefined) return undefined;
  const text = newTokenText(random);
  const file = inFlag(
    "-token-group",
    () => groupFiles.write({ name, groupId: groupFiles.idOf(group), text }),
  );
  // The colon prevents a collision with the name of a named token.
  return { name: `group:${group}`, token: parseToken(text, { source: file }), file };
}

function tlsPortOf(settings: DaemonOptions, runtime: DaemonRuntime): TlsPort | undefined {
  const { clientCertFile: certFile, clientKeyFile: keyFile } = settings;
  return TlsPort.of({ runtime, certFile, keyFile, flag: "-cli-tls-cert", name: "client" });
}
