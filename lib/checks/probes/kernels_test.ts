import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { pendingKernel } from "./kernels.ts";

/** The running kernel, the files of /boot, and the start of what waits for a reboot. */
const MACHINES: readonly (readonly [string, string, string | undefined])[] = [
  ["6.1.0-18-amd64", "", undefined],
  ["6.1.0-18-amd64", "vmlinuz-6.1.0-18-amd64 vmlinuz-6.1.0-20-cloud-amd64", undefined],
  ["6.1.0-18-amd64", "vmlinuz-6.1.0-18-amd64 vmlinuz-6.1.0-20-amd64.dpkg-tmp", undefined],
  ["6.6.31+rpt-rpi-v8", "vmlinuz-6.6.31+rpt-rpi-v8 vmlinuz-6.6.51+rpt-rpi-2712", undefined],
  ["6.1.0-rpi7-rpi-v8", "vmlinuz-6.1.0-rpi7-rpi-v8 vmlinuz-6.1.0-rpi8-rpi-v8", "kernel 6.1.0-rpi8"],
  ["5.14.0-1.el9.x86_64", "vmlinuz-5.14.0-1.el9.x86_64 vmlinuz-5.15.0-1.el9uek.x86_64", undefined],
  ["5.14.0-1.el9.x86_64", "vmlinuz-5.14.0-1.el9.x86_64 vmlinuz-5.14.0-2.el9.x86_64+rt", undefined],
  ["5.14.0-1.el9.x86_64", "vmlinuz-0-rescue-1f", undefined],
  ["6.10.0-1-amd64", "vmlinuz-6.10.0-1-amd64 vmlinuz-6.10.0-rc3-amd64", undefined],
  ["6.10.0-rc3", "vmlinuz-6.10.0-rc3 vmlinuz-6.10.0", "kernel 6.10.0 "],
  ["6.1.0-9-powerpc64le", "vmlinux-6.1.0-18-powerpc64le", "kernel 6.1.0-18"],
  ["6.9.1-arch1-1", "vmlinuz-linux", "a kernel that replaced"],
  ["6.6.32-1-MANJARO", "vmlinuz-6.6-x86_64", "a kernel that replaced"],
  ["6.1.21-v8+", "config.txt kernel8.img", "a kernel that replaced"],
  ["6.1.0-microvm", "vmlinuz-6.1.0-18-amd64", "error: the running kernel"],
];

Deno.test("only a newer kernel of the running one's flavour waits for a reboot", async () => {
  const host = new FakeHost();
  const signal = new AbortController().signal;
  for (const [running, files, expected] of MACHINES) {
    host.inspections.set("", [running, "#1", "none", "none", ...files.split(" ")].join("\n"));
    const found = await pendingKernel({ host, signal }).catch((error) => `error: ${error.message}`);
    assertEquals(found?.slice(0, expected?.length), expected, files);
  }
});
