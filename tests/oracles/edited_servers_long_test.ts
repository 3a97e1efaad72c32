/** nginx and HAProxy accept the files that `file_lines` has edited, also after following the advice of a refusal. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { editFile } from "../support/file_edits.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { mustRun } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const NGINX = `pid nginx.pid;
error_log stderr;
events {}
http {
  access_log off;
  server {
    listen unix:SOCKET;
    location /old {
      add_header Cache-Control
        no-store;
      return 301 //www.example.test/new;
    }
    location //twice {
      proxy_redirect // /;
      add_header Cache-Control
        no-store;
    }
  }
}
`;
const HAPROXY = `defaults
  mode http
  timeout connect 1s
  timeout client 1s
  timeout server 1s
frontend www
  bind 127.0.0.1:8080
  http-request replace-path /v1/(.*) /old
  default_backend shop
backend shop
  server s1 127.0.0.1:8081

backend old
  server o1 127.0.0.1:8082
`;

async function mustEdit(fields: object, text: string): Promise<string> {
  const { after, refusal } = await editFile("file_lines", fields, text);
  assertEquals(refusal, undefined);
  return after!;
}

Deno.test("nginx accepts edits beside values with slashes (needs nginx)", {
  ignore: !hasPrograms("nginx"),
}, () =>
  inTemporaryFolder(async (folder) => {
    const lines = [
      { absent: "add_header Cache-Control" },
      { section: "location /old", line: "return 302 //$host/$1;", replaces: "^\\s*(return) " },
      { section: "location //twice", line: "gzip on;" },
    ];
    const text = await mustEdit(
      { format: "braces", lines },
      NGINX.replace("SOCKET", `${folder}/s`),
    );
    assertNotMatch(text, /no-store/);
    Deno.writeTextFileSync(`${folder}/nginx.conf`, text);
    await mustRun({ program: "nginx", args: ["-tq", "-p", folder, "-c", `${folder}/nginx.conf`] });
  }));

Deno.test("HAProxy accepts a file without a backend, whose server is gone too (needs haproxy)", {
  ignore: !hasPrograms("haproxy"),
}, () =>
  inTemporaryFolder(async (folder) => {
    const header = { absent: "^backend old$" };
    const rule = { line: "  http-request replace-path /v2/(.*) /\\1", replaces: "(replace-path) " };
    const flat = HAPROXY.replaceAll("  ", "");
    const rows = [
      [HAPROXY, {}, { format: "indented", lines: [header, rule] }],
      [flat, { format: "indented" }, { lines: [header, { absent: "^server o1 " }] }],
    ];
    for (const [before, fields, advised] of rows) {
      const { refusal } = await editFile("file_lines", { ...fields, lines: header }, before);
      assertMatch(refusal!, /would join the section above/);
      const text = await mustEdit({ ...fields, ...advised }, before);
      assertEquals(text.match(/^\s*server \w+/gm)!.map((line) => line.trim()), ["server s1"]);
      Deno.writeTextFileSync(`${folder}/haproxy.cfg`, text);
      await mustRun({ program: "haproxy", args: ["-c", "-f", `${folder}/haproxy.cfg`] });
    }
  }));
