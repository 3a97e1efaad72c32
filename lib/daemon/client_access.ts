/**
 * The ways in which other users and hosts reach a daemon: the token of `-token-group`, and the port
 * with TLS.
 * @module
 */
import type { GroupToken } from "../api/credentials.ts";
import { formatAddress } from "../base/address.ts";
import { UsageError } from "../base/errors.ts";
import { inFlag } from "../base/flag_errors.ts";
import { bindListener } from "../cluster/node/bind.ts";
import { DualListener } from "../cluster/node/dual_sockets.ts";
import type { StreamListener } from "../runtime/runtime.ts";
import type { TlsFiles, TlsIdentity, TlsListener } from "../runtime/tls.ts";
import { newTokenText, parseToken } from "../trust/token.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";

/** What `ClientAccess` is opened with. */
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
  /** One for each address family that is bound. */
  readonly #sockets: TlsListener[] = [];
  #listener: StreamListener | undefined;
  #group: GroupToken | undefined;

  /** Binds the port and writes the token. Rejects with `UsageError` and `AddressError`. */
  static async open(parts: AccessParts): Promise<ClientAccess> {
    const { settings, hasToken } = parts;
    const flag = settings.tokenGroup ? "-token-group" : settings.clientCertFile && "-cli-tls-cert";
    if (flag && !hasToken) {
      throw new UsageError(
        `flag ${flag}: this daemon has no token, so it would accept every client: keep state ` +
          "(-state-dir) or give -token-file",
      );
    }
    const access = new ClientAccess(parts);
    access.#group = groupToken(parts);
    await access.#listen();
    return access;
  }

  /** Opens nothing. */
  constructor(parts: AccessParts) {
    this.#parts = parts;
  }

  /** The token of `-token-group`. */
  get group(): GroupToken | undefined {
    return this.#group;
  }

  /** One listener for the port with TLS and the one without; closing it closes both. */
  beside(plain: StreamListener): StreamListener {
    return this.#listener ? new DualListener({ ipv6: plain, ipv4: this.#listener }) : plain;
  }

  /** Reads the certificate again; if it is bad, the earlier one stays. Never rejects on that. */
  async reload(): Promise<void> {
    const { settings, runtime } = this.#parts;
    const files = tlsFilesOf(settings);
    if (files === undefined) return;
    await Promise.all([files.certFile, files.keyFile].map(runtime.untilAnswered));
    try {
      const identity = identityOf(settings, runtime);
      for (const socket of this.#sockets) if (identity) socket.renew(identity);
      runtime.log.write("info", "client_certificate_read", `read ${files.certFile} again`);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const message = `${error.message}; the previous certificate stays in use`;
      runtime.log.write("error", "client_certificate_failed", message);
    }
  }

  /** Closes the port. */
  close(): void {
    this.#listener?.close();
  }

  async #listen(): Promise<void> {
    const { settings, runtime } = this.#parts;
    const { tls, network, log } = runtime;
    const identity = identityOf(settings, runtime);
    if (identity === undefined || tls === undefined) return;
    this.#listener = await bindListener(network, {
      bind: settings.clientTlsBind,
      flag: "-cli-tls-bind",
      listen: (local) => {
        const socket = tls.listen(local, identity);
        this.#sockets.push(socket);
        return socket;
      },
    });
    const address = formatAddress(this.#listener.local);
    log.write("info", "client_tls_started", "listening for gcheck with TLS", { address });
  }
}

/** Looks up the group and reads the certificate as a start does, and writes nothing. Raises `UsageError`. */
export function checkClientAccess(settings: DaemonOptions, runtime: DaemonRuntime): void {
  const { tokenGroup } = settings;
  if (tokenGroup) inFlag("-token-group", () => runtime.groupFiles?.idOf(tokenGroup));
  identityOf(settings, runtime);
}

/** New at each start, so that a restart ends the access of those who have left the group. */
function groupToken({ settings, runtime, name }: AccessParts): GroupToken | undefined {
  const { tokenGroup: group } = settings;
  const { groupFiles, random } = runtime;
  if (group === undefined || groupFiles === undefined) return undefined;
  const text = newTokenText(random);
  const file = inFlag(
    "-token-group",
    () => groupFiles.write({ name, groupId: groupFiles.idOf(group), text }),
  );
  // No named token has a colon.
  return { name: `group:${group}`, token: parseToken(text, { source: file }), file };
}

function tlsFilesOf({ clientCertFile, clientKeyFile }: DaemonOptions): TlsFiles | undefined {
  if (clientCertFile === undefined || clientKeyFile === undefined) return undefined;
  return { certFile: clientCertFile, keyFile: clientKeyFile };
}

function identityOf(settings: DaemonOptions, { tls }: DaemonRuntime): TlsIdentity | undefined {
  const files = tlsFilesOf(settings);
  return files && inFlag("-cli-tls-cert", () => tls?.readIdentity(files));
}
