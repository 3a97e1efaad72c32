import { assertEquals } from "@std/assert";
import { DeniedError } from "../../base/errors.ts";
import { DISK } from "../types/disk.ts";

const TABLE = `
1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 0:5 / /run rw - tmpfs tmpfs rw
3 1 7:0 / /snap/core/1 ro - squashfs /dev/loop0 ro
4 1 0:9 / /var/lib/docker/merged rw - overlay overlay rw
5 1 8:2 / /my\\040data rw - xfs /dev/sdb rw
6 1 8:2 /www /srv/www/bound rw - xfs /dev/sdb rw
7 1 0:7 / /tank rw - zfs tank rw
8 1 0:8 / /net rw - nfs4 host:/ rw
9 1 8:3 / /archive ro - ext4 /dev/sdc ro
10 1 8:4 / /boot ro - ext4 /dev/sdd rw
11 1 8:2 /ftp /ftp rw - xfs /dev/sdb rw
`;

Deno.test("disk with all judges each real file system once, and names each full one", async () => {
  const host = {
    kernelText: () => Promise.resolve(TABLE),
    fileSystem(mountPoint) {
      const freeBytes = { "/": 50, "/tank": 15 }[mountPoint] ?? 0;
      return Promise.resolve({ mountPoint, totalBytes: 100, freeBytes, availableBytes: freeBytes });
    },
  };
  const probe = async (more) => {
    const fields = { all: true, free: ">10%", warn: { free: ">20%" }, ...more };
    const { status, reason = "" } = await DISK.probe(fields, { host });
    return [status, ...reason.split("; ").map((each) => each.split(":")[0])];
  };
  assertEquals(await probe(), ["fail", "/boot", "/my data", "/tank"]);
  // To leave out a bound folder does not leave out its disk.
  assertEquals(await probe({ except: ["/ftp"] }), ["fail", "/boot", "/my data", "/tank"]);
  const full = ["/boot/", "/my data", "/srv", "/ftp"];
  assertEquals(await probe({ except: full }), ["warning", "/tank"]);
  assertEquals(await probe({ except: [...full, "/tank"] }), ["pass", ""]);
});

/** The outcome of `all` on a host whose disks are full, with the disks that it names. */
async function judgeFull(table, fields) {
  const host = {
    kernelText: () => Promise.resolve(table),
    realPath: (path) => Promise.resolve(path),
    fileSystem: (mountPoint) =>
      mountPoint === "/k"
        ? Promise.reject(new DeniedError(mountPoint))
        : Promise.resolve({ mountPoint, totalBytes: 100, freeBytes: 0, availableBytes: 0 }),
  };
  const { status, reason } = await DISK.probe({ all: true, ...fields }, { host });
  return [status, ...reason?.split("; ").map((each) => each.split(":")[0]) ?? []];
}

Deno.test("disk with all and writable fails for a disk that was remounted read-only", async () => {
  assertEquals(await judgeFull(TABLE, { writable: true, except: "/boot" }), ["fail", "/archive"]);
  assertEquals(await judgeFull(TABLE, { writable: true, except: ["/boot", "/archive"] }), ["pass"]);
});

Deno.test("except of disk leaves out a file system only with all its mounts", async () => {
  const table = `
1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:2 /snapshots /a rw - btrfs /dev/sdb rw
3 1 8:2 /rows /mnt/rows rw - btrfs /dev/sdb rw
4 1 8:2 /rows /mnt/again rw - btrfs /dev/sdb rw
5 1 8:1 /usr /usr ro - ext4 /dev/sda1 rw
6 1 8:1 /tmp/systemd-private-1-a.service-2/tmp /tmp rw - ext4 /dev/sda1 rw
`;
  const judge = (...except) => judgeFull(table, { free: ">1%", except });
  assertEquals(await judge("/a"), ["fail", "/", "/mnt/rows"]);
  assertEquals(await judge("/a", "/mnt/rows"), ["fail", "/", "/mnt/again"]);
  assertEquals(await judge("/mnt"), ["fail", "/", "/a"]);
  assertEquals(await judge("/a", "/mnt"), ["fail", "/"]);
  assertEquals(await judge("/"), ["fail", "/a"]);
});

Deno.test("a mount that the daemon may not enter does not hide its disk", async () => {
  const table = `
1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:2 / /k rw - ext4 /dev/sdb rw
3 1 8:2 / /data rw - ext4 /dev/sdb rw
`;
  assertEquals(await judgeFull(table, { free: ">1%", except: "/" }), ["fail", "/data"]);
});

Deno.test("a read-only view does not fail a disk that can be written elsewhere", async () => {
  const table = (options) => `
1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:2 / /v ro - ext4 /dev/sdb ${options}
3 1 8:2 / /data rw - ext4 /dev/sdb ${options}
`;
  assertEquals(await judgeFull(table("rw"), { writable: true }), ["pass"]);
  assertEquals(await judgeFull(table("rw"), { writable: true, except: "/data" }), ["pass"]);
  assertEquals(await judgeFull(table("ro"), { writable: true }), ["fail", "/v"]);
});

Deno.test("a disk that the daemon cannot enter at all is an error with its remedy", async () => {
  const host = {
    kernelText: () => Promise.resolve("1 0 8:2 / /k rw - ext4 /dev/sdb rw"),
    fileSystem: () => Promise.reject(new DeniedError("/k")),
  };
  assertEquals(await DISK.probe({ all: true, free: ">1%" }, { host }), {
    status: "error",
    parts: ["/k"],
    reason: "/k cannot be read: permission denied: " +
      'list its mount point in "except", or run the daemon as root',
  });
});
