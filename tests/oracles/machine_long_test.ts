/** `mount`, `disk`, `kernel_param`, `user` and `group` beside findmnt, df, sysctl, getent and id. */
import { assertEquals, assertGreater } from "@std/assert";
import {
  assertRows,
  containerTest,
  passIf,
  type Row,
  succeeds,
} from "../support/hosts/container_checks.ts";

/** Mounts that hide each other in every order, and odd names. */
const MOUNTS = `
  mkdir /m && cd /m
  new() { source=$1 path=$2 && shift 2 && mkdir -p "$path" && mount -t tmpfs "$@" -- "$source" "$path"; }
  new plain plain -o noexec,nosuid,size=1m,nr_inodes=100
  new lower twice -o noexec; new upper twice
  new hidden parent/child; new deeper parent/child/deep; new cover parent; mkdir -p parent/child/deep
  new first again; new hidden again/child; new second again; new visible again/child
  new moved elsewhere; new base target; mkdir target/in; mount --make-rprivate /; mount --move elsewhere target/in
  new 'a - b' 'odd - name'; new - dash
  mkdir bound && mount --bind -o ro plain bound
  new frozen frozen && mkdir thawed && mount --bind frozen thawed && mount -o remount,ro frozen
  ln -s plain link
`;

containerTest(
  "mount agrees with findmnt on the mount that the kernel resolves",
  async (container) => {
    await container.sh(MOUNTS);
    const paths = [
      ..."plain twice parent parent/child parent/child/deep again again/child".split(" "),
      ...["elsewhere", "target/in", "odd - name", "dash", "bound", "frozen", "thawed"],
    ].map((name) => `/m/${name}`);
    const { filesystems } = JSON.parse(
      await container.sh(
        "findmnt --json --list --nofsroot -o ID,TARGET,SOURCE,FSTYPE,OPTIONS,VFS-OPTIONS,FS-OPTIONS",
      ),
    );
    const rows: Row[] = [];
    for (const path of [...paths, "/", "/proc"]) {
      const id = await container.sh(
        `exec 3<'${path}'; sed -n 's/^mnt_id:\\s*//p' /proc/self/fdinfo/3`,
      );
      const found = filesystems.find((each: { id: number }) => each.id === Number(id));
      const isMounted = await succeeds(container, `mountpoint '${path}'`) && found.target === path;
      const list = (column: string) => ({ "consist-of": found[column].split(",") });
      const attributes = {
        source: found.source,
        filesystem: found.fstype,
        options: list("options"),
        vfs_options: list("vfs-options"),
        fs_options: list("fs-options"),
      };
      rows.push(
        [{ type: "mount", path, ...attributes }, passIf(isMounted)],
        [{ type: "mount", path, absent: true }, passIf(!isMounted)],
        [{ type: "disk", path, mount: found.target }, "pass"],
      );
    }
    await assertRows(container, [
      ...rows,
      [{ type: "mount", path: "/m/parent/child" }, /^fail: .* is hidden by a later mount/],
      [{ type: "mount", path: "/m//plain/./" }, "pass"],
      [{ type: "disk", path: "/m/link", mount: "/m/plain" }, "pass"],
    ]);
  },
);

containerTest("disk has the numbers of df", async (container) => {
  await container.sh(`mkdir /m && cd /m && mkdir empty part full files unlimited
    for name in empty part full files; do mount -t tmpfs -o size=1m,nr_inodes=50 x $name; done
    mount -t ramfs x unlimited
    head -c 300k /dev/zero >part/a; head -c 1m /dev/zero >full/a; cd files && touch $(seq 49)`);
  const rows: Row[] = [];
  for (const path of ["/m/empty", "/m/part", "/m/part/a", "/m/full", "/m/files"]) {
    const line = `df -B1 --output=size,used,avail,pcent,iused,iavail,ipcent ${path} | tail -n 1`;
    const [size, used, free, percent, inodes_used, inodes_free, inodePercent] =
      (await container.sh(line)).split(/\s+/).map((text) => parseInt(text));
    // df rounds up.
    const upTo = (whole = 0) => whole === 0 ? "<=0%" : `>${whole - 1}%,<=${whole}%`;
    const disk = { type: "disk", path };
    rows.push(
      [{ ...disk, size: size!, used: `=${used}B`, free: `=${free}B` }, "pass"],
      [{ ...disk, inodes_used: `=${inodes_used}`, inodes_free: `=${inodes_free}` }, "pass"],
      [{ ...disk, used: upTo(percent), inodes_used: upTo(inodePercent) }, "pass"],
      [{ ...disk, free: ">0%" }, passIf(free !== 0)],
    );
  }
  assertEquals(await container.sh("df --output=pcent /m/unlimited | tail -n 1"), "-");
  await assertRows(container, [
    ...rows,
    [{ type: "disk", path: "/m/unlimited", free: ">10%" }, /^error: .* reports no size$/],
    [{ type: "disk", path: "/m/none", free: ">10%" }, "fail"],
  ]);
});

containerTest("kernel_param has the values of sysctl", async (container) => {
  await container.sh("echo '2000 3000' >/proc/sys/net/ipv4/ip_local_port_range");
  // Parameters that no other process changes.
  const listed = await container.sh(
    "sysctl -a -r '^(net.ipv4.(conf.lo|ip_|tcp_.mem)|kernel.(os|domain|sem$|core_pa|printk$)|vm.(sw|overc))'",
  );
  const parameter = (
    name: string,
    value: unknown,
  ) => ({ type: "kernel_param", name, value } as Row[0]);
  const rows = listed.split("\n").flatMap((line): Row[] => {
    const [name = "", value = ""] = line.split(/ = ?/);
    return [
      [parameter(name, value), "pass"],
      [parameter(name.replaceAll(".", "/"), `${value}0`), "fail"],
    ];
  });
  assertGreater(rows.length, 60);
  for (const name of ["net.ipv4.none", "net.ipv4.conf.eth0/1.forwarding"]) {
    assertEquals(await succeeds(container, `sysctl ${name}`), false);
    rows.push([parameter(name, { not: 1 }), /^fail: .* does not exist$/]);
  }
  await assertRows(container, [
    ...rows,
    [parameter("net.ipv4.ip_local_port_range", "2000 3000"), "pass"],
    [parameter("net.ipv4.route.flush", { not: 1 }), "error"],
    [parameter("net.ipv4", { not: 1 }), "error"],
  ]);
  await container.sh("mount -t tmpfs x /proc/sys");
  await assertRows(container, [[parameter("kernel.ostype", "Linux"), "error"]]);
});

const ACCOUNTS = `
  printf '%s\\n' '#former:x:2001:2001::/:/bin/sh' '  indented:x:2002:2002::/:/bin/sh' \\
    twice:x:2003:100::/first: twice:x:2004:100::/second:/bin/sh both:x:2005:100::/files:/bin/sh \\
    'bad:x:none:100::/:/bin/sh' big:x:4000000000:100::/:/bin/sh >>/etc/passwd
  printf '%s\\n' '#former:x:2001:' 'team:x:2100:twice, both,' >>/etc/group
  cd /var/lib/extrausers
  printf '%s\\n' remote:x:3001:3100::/remote:/bin/sh both:x:3005:3100::/directory:/bin/sh >passwd
  printf '%s\\n' 'domain users:x:3100:both' team:x:2100:remote >group
`;

containerTest("user and group agree with getent in each order of sources", async (container) => {
  await container.sh(ACCOUNTS);
  const orders = [
    "files",
    "files extrausers",
    "extrausers files",
    "files [SUCCESS=merge] extrausers",
  ];
  for (const order of orders) {
    const users = order.replace(/\[.*\]/, "");
    await container.sh(`printf '%s\\n' 'passwd: ${users}' 'group: ${order}' >/etc/nsswitch.conf`);
    const rows: Row[] = [];
    for (const name of "daemon #former indented twice both bad big remote Remote none".split(" ")) {
      const line = await container.sh(`getent passwd '${name}' || true`);
      const [, , uid, gid, , home = "", shell = ""] = line.split(":");
      rows.push([{ type: "user", name, absent: true }, passIf(line === "")]);
      if (line === "") continue;
      const names = await container.sh(
        `for id in $(id -G ${name}); do getent group $id || echo $id; done | cut -d : -f 1`,
      );
      const groups = { "consist-of": names.split("\n") };
      rows.push([
        { type: "user", name, uid: Number(uid), gid: Number(gid), home, shell, groups },
        "pass",
      ]);
    }
    for (const name of ["root", "#former", "team", "domain users", "none"]) {
      const line = await container.sh(`getent group '${name}' || true`);
      const [, , gid, listed = ""] = line.split(":");
      const members = { "consist-of": listed.split(",").filter((each) => each !== "") };
      rows.push([{ type: "group", name, absent: true }, passIf(line === "")]);
      if (line !== "") rows.push([{ type: "group", name, gid: Number(gid), members }, "pass"]);
    }
    await assertRows(container, [...rows, [{ type: "user", name: "0", absent: true }, "pass"]]);
  }

  // A directory that ignores letter case and the domain, as SSSD does for Active Directory.
  await container.sh(`mv /usr/bin/getent /usr/bin/exact
    printf '%s\\n' '#!/bin/bash' 'set -- "\${@,,}"; exec exact "\${@%@corp.test}"' >/usr/bin/getent
    chmod +x /usr/bin/getent`);
  await assertRows(container, [
    [{ type: "user", name: "Remote", uid: 3001, groups: "domain users" }, "pass"],
    [{ type: "user", name: "Nobody2", absent: true }, "pass"],
    [{ type: "user", name: "remote@corp.test", absent: true }, "fail"],
    [{ type: "user", name: "remote", uid: 3001 }, "pass"],
    [{ type: "user", name: "BOTH", uid: 2005 }, "pass"],
    [{ type: "group", name: "Domain Users", gid: 3100 }, "pass"],
  ]);

  await container.sh("rm /usr/bin/getent");
  await assertRows(container, [
    [{ type: "user", name: "root", groups: "root" }, "pass"],
    [
      { type: "user", name: "remote", absent: true },
      /^error: .* extrausers cannot be asked .*getent/,
    ],
  ]);
});

containerTest(
  "no account is created while its directory service is unavailable",
  async (container) => {
    // The C library reports a source without its module as unavailable, as it does one without its server.
    await container.sh("printf '%s: files ldap\\n' passwd group >/etc/nsswitch.conf");
    await assertRows(container, [[{ type: "user", name: "anna", absent: true }, "pass"]]);

    await container.sh("touch /etc/nslcd.conf");
    const unavailable = /^error: .*directory service ldap is unavailable/;
    await assertRows(container, [
      [{ type: "user", name: "root", groups: "root" }, "pass"],
      [{ type: "user", name: "anna", absent: true }, unavailable],
      [{ type: "user", name: "anna", repair: true }, unavailable],
      [{ type: "group", name: "anna", repair: true }, unavailable],
    ]);
    for (
      const [source, path, line] of [
        ["nis", "/etc/yp.conf", "ypserver 127.0.0.1"],
        ["winbind", "/etc/samba/smb.conf", "security = ADS"],
      ]
    ) {
      await container.sh(`printf '%s: files ${source}\\n' passwd group >/etc/nsswitch.conf`);
      await assertRows(container, [[{ type: "user", name: "anna", absent: true }, "pass"]]);
      await container.sh(`mkdir -p /etc/samba; echo '${line}' >${path}`);
      const down = new RegExp(`^error: .*directory service ${source} is unavailable`);
      await assertRows(container, [[{ type: "user", name: "anna", repair: true }, down]]);
    }
    await container.sh("! grep ^anna: /etc/passwd /etc/group");
  },
);
