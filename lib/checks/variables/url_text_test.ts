import { assertEquals, assertThrows } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { UsageError } from "../../base/errors.ts";
import { SOURCE } from "../fields/url_source.ts";
import { HTTP_URL } from "../probes/http/http_fields.ts";
import { fillIn } from "./fill.ts";

function fill(url: string, value: string, warn?: (message: string) => void): string {
  const names = () => ({ type: "value", value }) as const;
  return String(fillIn(url, { names, kind: HTTP_URL, ...(warn && { warn }) }).value);
}

Deno.test("a value in the path, query or user of a URL is read back as it was", () => {
  const characters = [..."az#&?=+% \t\n\\/:@;\"'<{|ü😀"];
  const random = new SeededRandom(1);
  for (let count = 0; count < 300; count++) {
    const value = Array.from({ length: random.below(6) }, () => characters[random.below(23)]).join(
      "",
    );
    const start = `http://u:{{vars.x}}@h/${"long/".repeat(count % 30)}`;
    const url = new URL(fill(`${start}a/{{vars.x}}/b?q={{vars.x}}&end=1`, value));
    const path = decodeURIComponent(url.pathname).replaceAll("long/", "");
    assertEquals(
      [decodeURIComponent(url.password), url.host, path, [...url.searchParams]],
      [value, "h", `/a/${value}/b`, [["q", value], ["end", "1"]]],
    );
  }
  assertThrows(() => fill("http://h/a/{{vars.x}}/b", "../c"), UsageError, "would change the path");
});

Deno.test("a value that is a piece of a URL stays, with a warning where that is a guess", () => {
  const cases = [
    ["{{vars.x}}/health", "https://h:8/api", false],
    ["http://{{vars.x}}/health", "[::1]:80", false],
    ["http://h{{vars.x}}", "/a?b=c", false],
    ["http://h/{{vars.x}}", "api/v1/a:b", false],
    ["http://h/{{vars.x}}", "status?full=1", true],
    ["http://h/?{{vars.x}}", "a=1&b=2", true],
    ["http://h/?q={{vars.x}}", "a%20b", true],
  ] as const;
  for (const [url, value, isGuess] of cases) {
    let isWarned = false;
    assertEquals(
      fill(url, value, () => {
        isWarned = true;
      }),
      url.replace("{{vars.x}}", value),
    );
    assertEquals(isWarned, isGuess, url);
  }
  assertEquals(fill("http://h/?q={{vars.x}}", "p%41ss"), "http://h/?q=p%2541ss");
});

Deno.test("a value is encoded in the URL of a download, and not in its other keys", () => {
  const names = () => ({ type: "value", value: "a/b+" });
  const source = { url: "http://u:{{vars.x}}@h/{{vars.x}}", extract: "x/{{vars.x}}" };
  assertEquals(
    fillIn(source, { names, kind: SOURCE }).value,
    { url: "http://u:a%2Fb%2B@h/a/b+", extract: "x/a/b+" },
  );
});

Deno.test("a variable that is the whole login keeps its first colon", () => {
  assertEquals(fill("http://{{vars.x}}@h/", "c@i:a:b/"), "http://c%40i:a%3Ab%2F@h/");
  assertEquals(fill("http://{{vars.x}}@h/", "ci:p%40ss"), "http://ci:p%40ss@h/");
  for (const login of ["{{vars.x}}:p", "u:{{vars.x}}", "{{vars.x | url}}", "{{env.X}}"]) {
    assertEquals(fill(`http://${login}@h/`, "a:b"), `http://${login.replace(/{.*}/, "a%3Ab")}@h/`);
  }
});

Deno.test("a value that may be a piece of a URL is encoded with a warning, unless a filter asks", () => {
  const cases = [
    ["http://u:X@h/", "p%40ss!", "p%2540ss%21"],
    ["http://h/?s=X", "a%2Bb==", "a%252Bb=="],
    ["http://h/?v=X", "1&arch=x", "1%26arch=x"],
    ["http://h/X", "t%201(x).zip", "t%25201(x).zip"],
  ];
  for (const [url, value, sent] of cases) {
    let warnings = 0;
    assertEquals(
      fill(url.replace("X", "{{vars.x}}"), value, () => warnings++),
      url.replace("X", sent),
    );
    fill(url.replace("X", "{{vars.x | url}}"), value, () => warnings++);
    assertEquals(warnings, 1, value);
  }
});

Deno.test("the warning about a login advises no filter that would encode its colon", () => {
  const warnings = [];
  fill("http://{{vars.x}}@h/", "me:Pw9%41b", (text) => warnings.push(text));
  assertEquals(warnings.map((text) => text.includes("two variables")), [true]);
});
