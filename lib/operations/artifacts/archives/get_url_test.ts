import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { HostError } from "../../../base/errors.ts";
import { getUrl, type UrlNetwork } from "./get_url.ts";
import { chooseProxy } from "./proxy_choice.ts";

/** Gets a URL from servers that give these answers in turn. After `…` a server sends nothing more. */
async function get(url: string, answers: string[], environment = {}, headers = {}) {
  const seen = { body: "", calls: [] as string[] };
  let stall = () => {};
  const network: UrlNetwork = {
    environment,
    readTrusted: () => Promise.resolve(""),
    timers: {
      after: (_, callback) => {
        stall = callback;
        return () => {};
      },
    },
    services: {
      clock: { nowMs: () => 0, wallMs: () => 0 },
      connect(to, { proxy, signal }) {
        const parts = answers.shift()!.split(/(?=…)/);
        const way = `${to.hostname}${proxy ? ` by ${proxy.hostname}` : ""}`;
        return Promise.resolve({
          read() {
            const part = parts.shift();
            if (part === "…") stall();
            signal.throwIfAborted();
            return Promise.resolve(part === undefined ? part : new TextEncoder().encode(part));
          },
          write(bytes) {
            const lines = new TextDecoder().decode(bytes).match(
              /^GET \S+|^.*(?:authorization|token:).*/gm,
            )!;
            return Promise.resolve(void seen.calls.push([way, ...lines].join("; ")));
          },
          close() {},
        });
      },
    },
  };
  const write = (bytes: Uint8Array) => {
    seen.body += new TextDecoder().decode(bytes);
  };
  await getUrl({ url: new URL(url), headers }, { maxBytes: 5, onSize() {}, write }, network);
  return seen;
}

const OK = "HTTP/1.1 200 OK\r\n";
const redirect = (to: string) => `HTTP/1.1 302 Found\r\nLocation: ${to}\r\n\r\n`;

Deno.test("a password goes only to its host, and each redirect gets its own proxy", async () => {
  const chunked = `${OK}Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n3\r\ncde\r\n0\r\n\r\n`;
  const environment = { https_proxy: "s.test:1", http_proxy: "http://p:q@p.test" };
  assertEquals(
    await get("https://u:p@a.test/f", [redirect("http://b.test/g"), chunked], environment),
    {
      body: "abcde",
      calls: [
        "a.test by s.test; GET /f; authorization: Basic dTpw",
        "p.test; GET http://b.test/g; proxy-authorization: Basic cDpx",
      ],
    },
  );
});

Deno.test("headers are sent only to the host of the URL", async () => {
  const answers = [redirect("/g"), redirect("https://b.test/h"), `${OK}\r\n`];
  const { calls } = await get("https://a.test/f", answers, {}, { authorization: "Bearer t" });
  assertEquals(calls, [
    "a.test; GET /f; authorization: Bearer t",
    "a.test; GET /g; authorization: Bearer t",
    "b.test; GET /h",
  ]);
});

Deno.test("a token in any header is not sent to another port", async () => {
  const answers = [redirect("https://a.test:8443/g"), `${OK}\r\n`];
  const { calls } = await get("https://a.test/f", answers, {}, { "private-token": "t" });
  assertEquals(calls, ["a.test; GET /f; private-token: t", "a.test; GET /g"]);
});

Deno.test("a failed download says why, and repeats no query", async () => {
  for (
    const [answer, message] of [
      ["HTTP/1.1 404 Not Found\r\n\r\n", "the server answered with status 404"],
      [`${OK}\r\n123456`, "it is over 5B long: use gcheck copy -max-size"],
      [`${OK}Content-Length: 6\r\n\r\n…`, "it is over 5B long: use gcheck copy -max-size"],
      [
        `${OK}Content-Length: 5\r\n\r\n12`,
        "a.test closed the connection before the end of its answer",
      ],
      [`${OK}\r\n12…`, "the server sent nothing for 60 s"],
      [redirect("/f?token"), "http://a.test/f redirects more than 10 times"],
    ] as const
  ) {
    const error = await assertRejects(
      () => get("http://a.test/f?token", Array(11).fill(answer)),
      HostError,
    );
    assertEquals(error.message, message);
  }
});

Deno.test("no_proxy has names with all below them, addresses and networks", () => {
  const environment = { HTTP_PROXY: "p.test", no_proxy: "a.test, .B.test,10.0.0.0/8,::1," };
  const isDirect = (host: string) => !chooseProxy(new URL(`http://${host}/`), environment);
  const direct = ["a.test", "x.a.test", "b.test", "10.1.2.3", "[::1]"];
  assertEquals([...direct, "xa.test", "11.0.0.1", "[::2]"].filter(isDirect), direct);
  assertThrows(
    () => chooseProxy(new URL("http://a.test"), { http_proxy: "socks5://p.test" }),
    HostError,
    "the variable http_proxy is",
  );
});
