import { assertEquals } from "@std/assert";
import { literalPath, unexpandedPart } from "./paths.ts";

Deno.test("what a shell, systemd or a template expands is found", () => {
  const cases: [string, string][] = [
    ["~", "~ (a home directory)"],
    ["~/x", "~ (a home directory)"],
    ["~root/x", "~ (a home directory)"],
    ["$HOME/x", "$HOME (a variable)"],
    ["/home/${USER}/x", "${USER} (a variable)"],
    ["/home/${USER:-root}/x", "${USER:-root} (a variable)"],
    ["/srv/%HOME%/x", "%HOME% (a variable)"],
    ["/run/$(id -u)/x", "$(id -u) (a command)"],
    ["/run/`id -u`/x", "`id -u` (a command)"],
    ["%h/x", "%h (a specifier)"],
    ["/run/%i.pid", "%i (a specifier)"],
    ["/srv/{{ role }}/x", "{{ role }} (a template)"],
    ["/srv/{a,b}/x", "{a,b} (alternatives)"],
    ["/srv/{1..3}", "{1..3} (alternatives)"],
    ["/srv/$(a\nb)", "$(a\\nb) (a command)"],
    [`/srv/{${"9".repeat(500)},1}`, `{${"9".repeat(79)}… (alternatives)`],
    ["/etc/*.conf", "* (a pattern)"],
    ["/etc/host?", "? (a pattern)"],
    ["/etc/[a-z]*", "[a-z] (a pattern)"],
    ["/a\\*b/*", "* (a pattern)"],
    ["/a\\\\*", "* (a pattern)"],
  ];
  for (const [path, expected] of cases) assertEquals(unexpandedPart(path), expected, path);
});

Deno.test("an ordinary path has no such part", () => {
  const paths = [
    "/etc/hosts",
    "x",
    "./~",
    "/home/x/file~",
    "/srv/a b",
    "/usr/bin/[",
    "/srv/a]b",
    "/srv/100%",
    "/spool/a%2Fb%20c",
    "/srv/price$",
    "/srv/$1",
    "/srv/{x}",
    "/srv/C++",
    "/dev/disk/by-label/a\\x20b",
    "/srv/日本",
    "/srv/@home#1!",
  ];
  for (const path of paths) {
    assertEquals([unexpandedPart(path), literalPath(path)], [undefined, path]);
  }
});

Deno.test("a backslash makes a special character an ordinary one", () => {
  const cases: [string, string][] = [
    ["\\~/x", "~/x"],
    ["/srv/\\$HOME", "/srv/$HOME"],
    ["/srv/\\*\\?", "/srv/*?"],
    ["/srv/\\[1\\]", "/srv/[1]"],
    ["/srv/\\[1]", "/srv/[1]"],
    ["/srv/\\%h", "/srv/%h"],
    ["/srv/\\{a,b\\}", "/srv/{a,b}"],
    ["/srv/\\\\\\*", "/srv/\\*"],
  ];
  for (const [path, expected] of cases) {
    assertEquals([unexpandedPart(path), literalPath(path)], [undefined, expected], path);
  }
});
