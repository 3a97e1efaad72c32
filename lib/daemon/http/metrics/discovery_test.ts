import { assertEquals } from "@std/assert";
import { parseEndpoint } from "../../../base/http_endpoint.ts";
import { targetGroups } from "./discovery.ts";

function member(name: string, host: string, endpoint = "", more = {}) {
  const address = { host, port: 3505 };
  return { name, address, state: "alive", tags: new Map(), http: parseEndpoint(endpoint), ...more };
}

function urls([self, ...others], askedHost = "10.0.0.1"): string[] {
  return targetGroups({ self, peers: () => others }, askedHost)
    .map(({ targets, labels }) => `${labels.node} ${labels.__scheme__}://${targets}`);
}

Deno.test("discovery: each member with a server is a target, unless it has left", () => {
  const members = [
    member("web-10", "10.0.0.1", "http://:3507"),
    member("web-2", "fd00::2", "https://:443"),
    member("web-3", "10.0.0.3", "http://192.168.0.3:80", { state: "dead" }),
    member("web-4", "10.0.0.4", "https://web-4.example.com:443", { state: "suspect" }),
    member("web-5", "10.0.0.5", "http://:3507", { state: "left" }),
    member("web-6", "10.0.0.6"),
  ];
  assertEquals(urls(members), [
    "web-2 https://[fd00::2]:443",
    "web-3 http://192.168.0.3:80",
    "web-4 https://web-4.example.com:443",
    "web-10 http://10.0.0.1:3507",
  ]);
});

Deno.test("discovery: a loopback address is a target only for a client on its machine", () => {
  const members = [
    member("a", "10.0.0.1", "http://127.0.0.1:1"),
    member("b", "10.0.0.1", "http://[::1]:2"),
    member("c", "10.0.0.2", "http://127.0.0.1:3"),
    member("d", "127.0.0.1", "http://:4"),
  ];
  const local = ["a http://127.0.0.1:1", "b http://[::1]:2", "d http://127.0.0.1:4"];
  for (const host of ["127.0.0.1", "::1", "localhost"]) {
    assertEquals(urls(members, host), local, host);
  }
  for (const host of ["10.0.0.1", "a.example.com"]) assertEquals(urls(members, host), []);
});

Deno.test("discovery: tags become valid label names, in any order, and replace no other label", () => {
  const pairs = [["a-b", "1"], ["a_b", "2"], ["c.d", "3"], ["c-d", "4"], ["9ö😀", "5"]];
  for (const tags of [pairs, pairs.toReversed()]) {
    const self = member("a", "10.0.0.1", "http://:1", {
      tags: new Map([...tags, ["node", "x"], ["__address__", "y"]]),
      facts: new Map([["os", "debian"]]),
      version: "0.2.0",
    });
    assertEquals(targetGroups({ self, peers: () => [] }, "10.0.0.2")[0].labels, {
      node: "a",
      tag_a_b: "2",
      tag_c_d: "4",
      tag_9__: "5",
      tag_node: "x",
      tag___address__: "y",
      __scheme__: "http",
      __param_node: "a",
      __meta_gossipcheck_state: "alive",
      __meta_gossipcheck_version: "0.2.0",
      __meta_gossipcheck_fact_os: "debian",
    });
  }
});
