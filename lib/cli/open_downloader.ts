/**
 * Gives the downloader of `gcheck` the real network, cache and terminal.
 * @module
 */
import { withSource } from "../base/flag_errors.ts";
import { Downloader } from "../operations/artifacts/archives/downloader.ts";
import { getUrl } from "../operations/artifacts/archives/get_url.ts";
import { DenoServices } from "../base/deno/net/services.ts";
import { readCertificateFolders, readCertificates } from "../base/deno/net/tls_identity.ts";
import { openDownloadCache } from "../base/deno/storage/download_cache.ts";
import { RedrawnLines, type RedrawnLinesOptions } from "./redrawn_lines.ts";
import { warn } from "./safety_checks.ts";

/** `caches` is the user's directory for the caches of `gcheck`. */
export function openDownloader(
  { caches, environment, ...terminal }: Omit<RedrawnLinesOptions, "lines"> & {
    readonly caches: string | undefined;
    readonly environment: Readonly<Record<string, string>>;
  },
): Downloader {
  const services = new DenoServices();
  const readTrusted = async () => {
    const path = environment.SSL_CERT_FILE;
    const first = path
      ? withSource("the variable SSL_CERT_FILE", () => readCertificates(path))
      : await services.trustedCertificates();
    return [first, ...readCertificateFolders(environment.SSL_CERT_DIR ?? "")].join("\n");
  };
  const network = { services, timers: terminal.timers, environment, readTrusted };
  return new Downloader({
    cache: openDownloadCache(caches && `${caches}/downloads`),
    get: (request, sink) => getUrl(request, sink, network),
    warn: (message) => warn({ printError: terminal.write }, message),
    showProgress(line) {
      const lines = new RedrawnLines({ ...terminal, lines: () => [line()] });
      lines.start();
      return () => lines.stop();
    },
  });
}
