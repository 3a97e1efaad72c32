import { assertEquals } from "@std/assert";
import { listUnitPatterns } from "./unit_reload.ts";

Deno.test("the path of a unit file or a drop-in names the units that read it", () => {
  const table = {
    "a.service": ["a.service"],
    "a.b\\x2dc.mount.d/x.conf": ["a.b\\x2dc.mount"],
    "a.service.d": ["a.service"],
    "a@.timer": ["a@*.timer"],
    "a@b.timer.d/x.conf": ["a@b.timer"],
    "app-.socket.d/x.conf": ["app-*.socket"],
    "socket.d/x.conf": ["*.socket"],
    "multi-user.target.wants/a.service": ["a.service"],
    "a.service.bak": [],
    "a*.service": [],
    "--help.service": [],
  };
  for (const [name, patterns] of Object.entries(table)) {
    assertEquals(listUnitPatterns([`/etc/systemd/system/${name}`]), patterns, name);
  }
  assertEquals(listUnitPatterns(["/srv/socket.d/x.conf", "/srv/a.socket"]), ["a.socket"]);
});
