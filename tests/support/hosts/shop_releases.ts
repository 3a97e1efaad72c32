/**
 * Releases of a small web application, which keeps its orders in PostgreSQL.
 * @module
 */
import { quoteWord, writeFile } from "./docker_host.ts";
import { POSTGRES_PATH } from "./server_images.ts";

/** A POST stores its host and its query. `?quick` and `?slow`, which takes two seconds, need no database. */
const PAGE = String.raw`#!/bin/sh
case $REQUEST_METHOD:$QUERY_STRING in
  *:quick) ;;
  *:slow) sleep 2 ;;
  POST:*) psql -Xqc "INSERT INTO orders VALUES ('$HTTP_HOST', '$QUERY_STRING')" </dev/null ;;
  *) psql -Xqc 'SELECT FROM orders LIMIT 0' >/dev/null ;;
esac && [ -z "$FAULT" ] && status=200 || status=500
printf 'Status: %s Answer\r\n\r\n%s\n' $status "$RELEASE"`;

/** Opens its port at once, and finishes its open requests after SIGTERM. */
const SERVE = `#!/bin/sh
[ "$FAULT" = unhealthy ] && echo 'no such column: price' >&2 || echo ok >/www/up
httpd -f -p 8000 -h /www & server=$!
trap 'kill $server; while pidof httpd >/dev/null; do usleep 100000; done; exit 0' TERM
printf '\\033[32mlistening\\033[0m\\n'; wait`;

const FILES = {
  "www/cgi-bin/index.cgi": PAGE,
  "usr/bin/serve": SERVE,
  "usr/bin/migrate": `#!/bin/sh
    eval "$BEFORE_MIGRATION"
    psql -Xqc 'CREATE TABLE IF NOT EXISTS orders (host text, id text)'`,
  "usr/bin/send-invoices": `#!/bin/sh\npsql -XAtc "SELECT 'sent ' || count(*) FROM orders"`,
};

/** How a release differs from a good one. */
export interface ReleaseFault {
  /** Both answer the page with 500. `unhealthy` also fails `/up`. */
  readonly fault?: "unhealthy" | "500";
  /** Shell code that the migration runs first. */
  readonly migration?: string;
}

/** Shell commands that push `REGISTRY/NAME:TAG`, whose page is `NAME TAG`. They keep no such image on their host. */
export function pushRelease(
  folder: string,
  image: string,
  { fault, migration = "" }: ReleaseFault = {},
): string {
  const page = image.split("/").at(-1)!.replace(":", " ");
  const variables = Object.entries({
    RELEASE: page,
    FAULT: fault ?? "",
    BEFORE_MIGRATION: migration,
  })
    .map(([name, value]) => `-e ${quoteWord(`${name}=${value}`)}`);
  return `
    if [ ! -d /var/tmp/release ]; then
      mkdir /var/tmp/release; tar xf ${folder}/psql.tar -C /var/tmp/release
      ${
        Object.entries(FILES).map(([path, text]) => writeFile(`/var/tmp/release/${path}`, text))
          .join("")
      }
      (cd /var/tmp/release; chmod +x ${Object.keys(FILES).join(" ")})
      tar c -C /var/tmp/release . |
        docker import -c '${POSTGRES_PATH} PGUSER=postgres PGCONNECT_TIMEOUT=3' -c 'CMD ["serve"]' - release
    fi
    docker create --name release ${variables.join(" ")} release
    docker commit release ${image}; docker rm release
    docker --config /var/tmp/ci push -q ${image}; docker rmi ${image}
  `;
}
