/**
 * The check types that look at the host, on this host and under the daemon's permissions: each finds
 * what is there, and fails for what is not.
 */
import { join } from "@std/path";
import { assertOutcomes, type Case, has, sh } from "../../support/hosts/host_cases.ts";
import { canMakeMachine } from "../../support/hosts/other_machine.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

Deno.test("files: attributes, checksums, links, content", () =>
  inTemporaryFolder(async (folder) => {
    const file = join(folder, "it's a file");
    await Deno.writeTextFile(file, "Port 22\nPermitRootLogin no\n");
    await Deno.chmod(file, 0o640);
    await Deno.symlink("it's a file", join(folder, "link"));
    const user = await sh("id -un");
    const group = await sh("id -gn");
    const sha256 = (await sh(`sha256sum "${file}"`)).split(" ")[0] ?? "";
    const pid1 = (await sh("stat -c '%U %a' /proc/1/status")).split(" ");
    await assertOutcomes([
      ["file_exists", { path: file, mode: "0640", owner: user, group, size: 27, sha256 }, "pass"],
      ["file_exists", { path: file, md5: "0", mode: "0600" }, /: mode is "0640", .*; md5 is "/],
      ["file_exists", { path: join(folder, "link"), linked_to: "it's a file", size: 27 }, "pass"],
      ["file_exists", { path: "/dev/null", filetype: "character-device", mode: "0666" }, "pass"],
      ["file_exists", { path: "/proc/self", filetype: "symlink", linked_to: /x/.source }, /"x"$/],
      ["file_exists", { path: "/proc/1/status", owner: pid1[0] ?? "", mode: "0444" }, "pass"],
      ["file_exists", { path: "/proc/no such", absent: true }, "pass"],
      ["file_contains", { path: file, regex: "^Port +22$", any: ["x", "Root"] }, "pass"],
      ["file_contains", { path: file, check: "22", absent: true }, /contains "22"$/],
      ["process_running", { comm: "deno", user: user, count: ">=1" }, "pass"],
      ["process_running", { user: "nobody at all" }, /^no process has the user/],
    ]);
  }));

Deno.test("values in files in JSON, YAML and TOML", () =>
  inTemporaryFolder(async (folder) => {
    const texts = { json: '{"a": {"b": 1}}', yaml: "a: {b: 1}", toml: "a.b = 1" };
    await Promise.all(
      Object.entries(texts).map(([type, text]) => Deno.writeTextFile(join(folder, type), text)),
    );
    await assertOutcomes(
      Object.keys(texts).flatMap((type): Case[] => {
        const path = join(folder, type);
        return [
          [type, { path, values: { "a.b": 1 }, absent: "b" }, "pass"],
          [type, { path, values: { "a.b": 2 } }, `${path}: a.b is 1, expected 2`],
        ];
      }),
    );
  }));

Deno.test("disk: the numbers of df, and a device that is not mounted", () =>
  inTemporaryFolder(async (folder) => {
    const [, total = "", , , , mount = ""] = (await sh("df -P / | tail -n 1")).split(/ +/);
    await assertOutcomes([
      ["disk", { path: "/etc", size: { ge: 1024 * Number(total) }, mount }, "pass"],
      ["disk", { path: "/", free: ">0%", used: "<=100%", inodes_used: "<=100%" }, "pass"],
      [
        "disk",
        { path: "/", free: ">100%" },
        /^\/: free is [\d.]+[KMGTP]? \([\d.]+%\), expected >100%$/,
      ],
      ["disk", { path: "/proc", mount: "/proc" }, "pass"],
      ["disk", { path: folder, mount: folder }, /mount is ".*", expected ".*"/],
      ["disk", { path: join(folder, "nope"), free: ">0%" }, /does not exist$/],
    ]);
  }));

Deno.test("memory and swap: the numbers of /proc/meminfo", async () => {
  const size = 1024 * Number(await sh("awk '/^MemTotal/ { print $2 }' /proc/meminfo"));
  const swap = 1024 * Number(await sh("awk '/^SwapTotal/ { print $2 }' /proc/meminfo"));
  await assertOutcomes([
    ["memory", { size, available: ">0%", used: "<100%" }, "pass"],
    ["memory", { available: ">100%" }, /^memory: available is .*%\), expected >100%$/],
    ["swap", { size: swap, used: "<=100%" }, "pass"],
    ["swap", { size: swap + 1 }, /^swap: size is /],
  ]);
});

Deno.test("load, uptime and kernel parameters: what the kernel says", async () => {
  const pidMax = await sh("cat /proc/sys/kernel/pid_max");
  await assertOutcomes([
    ["load", { load1: ">=0", load5: ">=0", load15: "<10000" }, "pass"],
    ["load", { load1: ">10000" }, /^load per core: load1 is [\d.]+, expected >10000$/],
    ["uptime", { time: ">1s" }, "pass"],
    ["uptime", { time: "<1s" }, /^uptime: time is [\w.]+, expected <1s$/],
    ["kernel_param", { name: "kernel.pid_max", value: Number(pidMax) }, "pass"],
    [
      "kernel_param",
      { name: "kernel.ostype", value: "Hurd" },
      /value is "Linux", expected "Hurd"$/,
    ],
    ["kernel_param", { name: "kernel.no_such_thing", value: 1 }, /does not exist$/],
    ["kernel_param", { name: "net.ipv4.route.flush", value: 1 }, /^HostError: .* cannot be read/],
  ]);
});

Deno.test("mount: what mount(8) shows", () =>
  assertOutcomes([
    ["mount", { path: "/proc", source: "proc", filesystem: "proc", options: ["rw"] }, "pass"],
    [
      "mount",
      { path: "/proc", options: ["ro"] },
      /options is \["rw",.*\], expected a list with "ro"$/,
    ],
    ["mount", { path: "/etc" }, "mount /etc does not exist"],
  ]));

Deno.test("users and groups: what id(1) shows", async () => {
  const name = await sh("id -un");
  const group = await sh("id -gn");
  const home = await sh(`getent passwd '${name}' | cut -d: -f6`);
  const everyone = (await sh("cut -d: -f1 /etc/passwd")).split("\n");
  await assertOutcomes([
    ["user", { name, uid: Number(await sh("id -u")), groups: [group], home }, "pass"],
    [
      "user",
      { name, groups: ["no such group"] },
      /groups is .*, expected a list with "no such group"$/,
    ],
    ["user", { name: "--help", absent: true }, "pass"],
    ...await Promise.all(everyone.map(async (each): Promise<Case> => {
      const groups = (await sh(`id -Gn '${each}'`)).split(" ");
      return ["user", { name: each, groups: { "consist-of": groups } }, "pass"];
    })),
    ["group", { name: group, gid: Number(await sh("id -g")) }, "pass"],
    ["group", { name: "no such group" }, 'group "no such group" does not exist'],
  ]);
});

Deno.test({
  name: "a host without a service manager",
  ignore: !canMakeMachine(),
  fn: () =>
    assertOutcomes([
      ["service", { name: "web", absent: true }, /this host has no service manager/],
      ["failed_units", {}, /this host has no service manager/],
    ], { prepare: "rm -rf /run/systemd/system /run/openrc /etc/init.d /usr/bin/systemctl" }),
});

Deno.test("ports on which this process listens, over IPv4, IPv6 and UDP", async () => {
  using four = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using six = Deno.listen({ hostname: "::1", port: 0 });
  const udp = Deno.listenDatagram({ hostname: "127.0.0.1", port: 0, transport: "udp" });
  const [port, port6] = [four.addr.port, six.addr.port];
  const udpPort = (udp.addr as Deno.NetAddr).port;
  const subject = `a listener on tcp port ${port}`;
  try {
    await assertOutcomes([
      ["listening", { port, address: "127.0.0.1", process: "deno" }, "pass"],
      ["listening", { port, address: { "consist-of": ["127.0.0.1"] } }, "pass"],
      ["listening", { port: port6, address: "::1" }, "pass"],
      ["listening", { port: port6, address: "::1", protocol: "tcp6" }, "pass"],
      ["listening", { port: port6, protocol: "tcp4", absent: true }, "pass"],
      ["listening", { port, protocol: "tcp4" }, "pass"],
      ["listening", { port: udpPort, protocol: "udp", process: "deno" }, "pass"],
      [
        "listening",
        { port, process: "nginx" },
        `${subject}: process is ["deno"], expected a list with "nginx"`,
      ],
      ["listening", { port, address: "0.0.0.0" }, /address is \["127\.0\.0\.1"\], expected/],
      ["listening", { port, protocol: "udp" }, `a listener on udp port ${port} does not exist`],
      ["listening", { port, absent: true }, `${subject} exists`],
    ]);
  } finally {
    udp.close();
  }
});

Deno.test({
  name: "network interfaces: those of this machine, and one that is switched off",
  ignore: !has("ip") || !canMakeMachine(),
  async fn() {
    const loopback = { name: "lo", mtu: Number(await sh("cat /sys/class/net/lo/mtu")) };
    await assertOutcomes([
      ["interface", { ...loopback, up: true, addresses: "127.0.0.1/8" }, "pass"],
      [
        "interface",
        { name: "lo", up: false },
        "interface lo: up is true (unknown), expected false",
      ],
      ["interface", { name: "lo", addresses: "10.9.9.9/8" }, /addresses is \["127\.0\.0\.1\/8"/],
      ["interface", { name: "nope0" }, "interface nope0 does not exist"],
      ["interface", { name: "nope0", absent: true }, "pass"],
    ]);
    const isolated = 'exec unshare -n sh -c \'mount -t sysfs sysfs /sys; exec "$@"\' sh "$@"';
    await assertOutcomes([
      [
        "interface",
        { name: "lo", up: true },
        "interface lo: up is false (switched off), expected true",
      ],
    ], { prepare: isolated });
  },
});
