import { assertEquals, assertThrows } from "@std/assert";
import { encode } from "@std/msgpack";
import { UsageError } from "../../base/errors.ts";
import { META_MAX_BYTES } from "../../base/limits.ts";
import { decode } from "../../base/npm/msgpack_decode.ts";
import { decodeMeta, encodeMeta, type Presence } from "./meta.ts";

Deno.test("tags survive a round trip, and mark a node that runs gossipcheck", () => {
  const tags = new Map([["role", "web"], ["zone", "bö"], ["", ""]]);
  assertEquals(decodeMeta(encodeMeta(tags)), { runsGossipcheck: true, tags });
  assertEquals(decodeMeta(encodeMeta(new Map())), { runsGossipcheck: true, tags: new Map() });
});

Deno.test("session and versions survive a round trip; a value in another format is ignored", () => {
  const tags = new Map([["role", "web"]]);
  const presence = { session: "0123456789abcdef", protocol: { min: 1, max: 12, current: 3 } };
  assertEquals(decodeMeta(encodeMeta(tags, presence)), { runsGossipcheck: true, tags, presence });
  const decoded = (value: string) =>
    decodeMeta(new Uint8Array([255, ...encode({ role: "web", gossipcheck: value })]));
  const later = decoded(
    "1 0123456789abcdef 1 12 3 debian,12,a b,,,,,,,more what a later version adds",
  );
  const facts = new Map([["os", "debian"], ["os_version", "12"], ["arch", "a"]]);
  assertEquals(later, { runsGossipcheck: true, tags, presence: { ...presence, facts } });
  for (
    const value of [
      ...["1", "1 ", "2 0123456789abcdef 1 1 1", "1 0123456789ABCDEF 1 1 1"],
      ...["1 0123456789abcde 1 1 1", "1 0123456789abcdef", "1 0123456789abcdef 1 1 1x"],
    ]
  ) {
    assertEquals(decoded(value), { runsGossipcheck: true, tags }, value);
  }
});

Deno.test("facts survive a round trip, and are left out if the tags leave no room", () => {
  const facts = new Map([["os", "debian"], ["kernel", "6.1.0-18-amd64"], ["init", "systemd"]]);
  const presence = { session: "0".repeat(16), protocol: { min: 1, max: 1, current: 1 } };
  const decoded = (tags: ReadonlyMap<string, string>, of = facts) =>
    decodeMeta(encodeMeta(tags, { ...presence, facts: of })).presence;
  assertEquals(decoded(new Map()), { ...presence, facts });
  assertEquals(decoded(new Map(), new Map()), presence);
  const long = new Map([["a", "x".repeat(440)]]);
  assertEquals(decoded(long), presence);
  assertThrows(() => decoded(new Map([["a", "x".repeat(512)]])), UsageError, "maximum 512");
});

Deno.test("the release survives a round trip, and takes no room from tags or facts", () => {
  const required = { session: "0".repeat(16), protocol: { min: 3, max: 4, current: 3 } };
  const facts = new Map([["os", "debian"], ["kernel", "6.1.0-18-amd64"]]);
  const version = "0.2.0-rc.1";
  const seen = new Set<string>();
  for (let length = 400; length <= 468; length++) {
    const tags = new Map([["a", "x".repeat(length)]]);
    const decoded = (presence: Presence) => decodeMeta(encodeMeta(tags, presence)).presence;
    const found = decoded({ ...required, facts, version });
    assertEquals(found?.facts, decoded({ ...required, facts })?.facts);
    seen.add(`${found?.facts?.size} ${found?.version}`);
  }
  const expected = [`2 ${version}`, "2 undefined", `undefined ${version}`, "undefined undefined"];
  assertEquals([...seen], expected);
});

Deno.test("the HTTP endpoint survives a round trip, and takes room only from the release", () => {
  const required = { session: "0".repeat(16), protocol: { min: 3, max: 4, current: 3 } };
  for (const hostname of ["", "10.0.0.5", "fd00::5", "web-1.example.com"]) {
    const presence = { ...required, http: { tls: hostname === "", hostname, port: 8443 } };
    assertEquals(decodeMeta(encodeMeta(new Map(), presence)).presence, presence);
  }
  const others = { ...required, facts: new Map([["kernel", "6.1.0-18-amd64"]]), version: "0.2.0" };
  const http = { tls: false, hostname: "", port: 8080 };
  const seen = new Set<string>();
  for (let length = 400; length <= 468; length++) {
    const tags = new Map([["a", "x".repeat(length)]]);
    const found = decodeMeta(encodeMeta(tags, { ...others, http }));
    assertEquals(found.tags, tags);
    assertEquals(found.presence?.facts, decodeMeta(encodeMeta(tags, others)).presence?.facts);
    seen.add(["facts", "http", "version"].filter((key) => key in found.presence!).join());
  }
  assertEquals([...seen].slice(0, 4), [
    "facts,http,version",
    "facts,http",
    "facts,version",
    "facts",
  ]);
});

Deno.test("a word that is no HTTP endpoint is ignored", () => {
  const words = [
    "ftp://:21",
    "http://:0",
    "http://:65536",
    "http://a/b:1",
    "http://u@h:1",
    "http://",
  ];
  for (const word of [...words, "http://[zz::]:1", "http://h\u0007:1"]) {
    const gossipcheck = `1 0123456789abcdef 3 4 3  0.2.0 ${word}`;
    const { presence } = decodeMeta(new Uint8Array([255, ...encode({ gossipcheck })]));
    assertEquals([presence?.version, presence?.http], ["0.2.0", undefined], word);
  }
});

Deno.test("release 0.1.0 reads the reserved tag with a release and an endpoint in it", () => {
  const released = /^1 ([0-9a-f]{16}) (\d{1,6}) (\d{1,6}) (\d{1,6})(?: (\S*))?(?: |$)/;
  const required = { session: "0".repeat(16), protocol: { min: 3, max: 4, current: 3 } };
  for (const facts of [new Map(), new Map([["os", "debian"]])]) {
    const http = { tls: true, hostname: "", port: 8443 };
    const meta = encodeMeta(new Map(), { ...required, facts, version: "0.2.0", http });
    const { gossipcheck } = decode(meta.subarray(1)) as { gossipcheck: string };
    const [, ...words] = released.exec(gossipcheck)!;
    assertEquals(words.slice(0, 4), [required.session, "3", "4", "3"]);
    assertEquals(words[4]!.split(",")[0], facts.get("os") ?? "");
  }
});

Deno.test("Serf's tags are decoded, and the node does not run gossipcheck", () => {
  const meta = new Uint8Array([255, ...encode({ role: "db" })]);
  assertEquals(decodeMeta(meta), { runsGossipcheck: false, tags: new Map([["role", "db"]]) });
});

Deno.test("metadata in another format decodes to no tags", () => {
  const metas = [
    [],
    [255],
    [1, 2, 3],
    [254, ...encode({ gossipcheck: "1" })],
    [255, 0xc1],
    [255, 0x91, 0x01],
    [255, 0xdf, 0xff, 0xff, 0xff, 0xff],
    [255, ...encode("text")],
    Array<number>(META_MAX_BYTES + 1).fill(255),
  ];
  for (const meta of metas) {
    const decoded = decodeMeta(new Uint8Array(meta));
    assertEquals(decoded, { runsGossipcheck: false, tags: new Map() }, `${meta.slice(0, 8)}`);
  }
});

Deno.test("tag values that are not strings are ignored", () => {
  const meta = new Uint8Array([255, ...encode({ a: "1", b: 2, c: ["x"] })]);
  assertEquals(decodeMeta(meta).tags, new Map([["a", "1"]]));
});

Deno.test("reserved tags and tags that are too long raise UsageError", () => {
  assertThrows(() => encodeMeta(new Map([["gossipcheck", "0"]])), UsageError, "reserved");
  assertThrows(() => encodeMeta(new Map([["a", "x".repeat(600)]])), UsageError, "maximum 512");
  const room = META_MAX_BYTES - encodeMeta(new Map([["a", ""]])).length;
  // The length of a string takes one more byte from 32 bytes on, and two more from 256 on.
  const longest = encodeMeta(new Map([["a", "x".repeat(room - 2)]]));
  assertEquals(longest.length, META_MAX_BYTES);
  assertEquals(decodeMeta(longest).runsGossipcheck, true);
  assertThrows(() => encodeMeta(new Map([["a", "x".repeat(room - 1)]])), UsageError, "513 bytes");
});

Deno.test("the mark of an unreachable node is the first to go if the tags leave no room", () => {
  const protocol = { min: 3, max: 4, current: 3 };
  const plain = { session: "0123456789abcdef", protocol, version: "0.4.0" };
  const marked = { ...plain, unreachable: true };
  assertEquals(decodeMeta(encodeMeta(new Map(), marked)).presence, marked);
  const tagsOf = (bytes: number) => new Map([["pad", "x".repeat(bytes)]]);
  const full = tagsOf(300 + 512 - encodeMeta(tagsOf(300), plain).length);
  assertEquals(decodeMeta(encodeMeta(full, marked)).presence, plain);
});

Deno.test("tags that fit beside the facts of 0.5.0 displace only the later facts", () => {
  const presence = (facts) => ({
    session: "0123456789abcdef",
    protocol: { min: 3, max: 4, current: 3 },
    version: "0.6.0",
    facts: new Map(Object.entries(facts)),
  });
  const tags = (length) => new Map([["a", "x".repeat(length)]]);
  const earlier = presence({ os: "debian" });
  const length = 300 + 512 - encodeMeta(tags(300), earlier).length - 1;
  const meta = encodeMeta(tags(length), presence({ os: "debian", os_family: "debian" }));
  assertEquals(decodeMeta(meta).presence, earlier);
});

Deno.test("the claim about signatures displaces nothing, whatever the size of the tags", () => {
  const plain = {
    session: "0123456789abcdef",
    protocol: { min: 3, max: 4, current: 3 },
    version: "0.12.0",
    facts: new Map([["os", "debian"], ["os_family", "debian"]]),
    unreachable: true,
  };
  const claims = new Set();
  for (let bytes = 380; bytes < 465; bytes++) {
    const tags = new Map([["pad", "x".repeat(bytes)]]);
    for (const requiresSignatures of [true, false]) {
      const meta = encodeMeta(tags, { ...plain, requiresSignatures });
      const { requiresSignatures: claim, ...others } = decodeMeta(meta).presence;
      assertEquals(others, decodeMeta(encodeMeta(tags, plain)).presence);
      assertEquals(claim ?? requiresSignatures, requiresSignatures);
      claims.add(claim);
    }
  }
  assertEquals(claims, new Set([true, false, undefined]));
});
