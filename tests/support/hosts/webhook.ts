/**
 * A receiver of notifications in a container.
 * @module
 */
import type { Container } from "./container.ts";
import { writeFile } from "./docker_host.ts";

/** The address of `startWebhook`, on the same host. */
export const WEBHOOK_URL = "http://127.0.0.1:8099/";

const SERVER = `
from http.server import *
class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/received", "ab") as file: file.write(self.rfile.read(int(self.headers["content-length"])) + b"\\n")
        self.send_response(204); self.end_headers()
HTTPServer(("", 8099), Handler).serve_forever()`;

/** Starts a server that appends the body of each POST to `/received`, as a line. */
export async function startWebhook(host: Container): Promise<void> {
  await host.sh(`${writeFile("/webhook.py", SERVER)}
    touch /received; systemd-run --quiet python3 /webhook.py`);
}
