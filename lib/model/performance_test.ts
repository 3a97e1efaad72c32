import { assertEquals } from "@std/assert";
import { parsePerformance, truncatePerformance } from "./performance.ts";

Deno.test("performance data as plugins print them", () => {
  const cases: [string, ReturnType<typeof parsePerformance>][] = [
    ["", []],
    [
      "/=2643MB;5948;5958;0;5968",
      [{
        label: "/",
        value: 2643,
        unit: "MB",
        warning: "5948",
        critical: "5958",
        minimum: 0,
        maximum: 5968,
      }],
    ],
    [
      "load1=0.010;5.000;10.000;0; time=0.01s",
      [
        { label: "load1", value: 0.01, warning: "5.000", critical: "10.000", minimum: 0 },
        { label: "time", value: 0.01, unit: "s" },
      ],
    ],
    ["'C:\\ Used ''x'''=12%;~:80;@1:5", [
      { label: "C:\\ Used 'x'", value: 12, unit: "%", warning: "~:80", critical: "@1:5" },
    ]],
    ["temperature=U;;;", [{ label: "temperature" }]],
    ["time=Us;1 loss=U% state=UP", [{ label: "time", warning: "1" }, { label: "loss" }]],
    ["a=1,5 junk b=c =3 d=4", [{ label: "a", value: 1.5 }, { label: "d", value: 4 }]],
  ];
  for (const [text, expected] of cases) assertEquals(parsePerformance(text), expected, text);
});

Deno.test("performance data are cut between two values, never within one", () => {
  const text = "first=100 second=200 third=300";
  for (let bytes = 0; bytes < text.length; bytes++) {
    for (const { value } of parsePerformance(truncatePerformance(text, bytes))) {
      assertEquals((value ?? 1) % 100, 0);
    }
  }
  assertEquals(truncatePerformance(text, 29), "first=100 second=200");
  assertEquals(truncatePerformance(text, 30), text);
});
