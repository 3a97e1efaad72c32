import { assertEquals } from "@std/assert";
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
  const look = async (more) => {
    const fields = { all: true, free: ">10%", warn: { free: ">20%" }, ...more };
    const { status, reason = "" } = await DISK.probe(fields, { host });
    return [status, ...reason.split("; ").map((each) => each.split(":")[0])];
  };
  assertEquals(await look(), ["fail", "/boot", "/my data", "/tank"]);
  // To leave out a bound folder does not leave out its disk.
  assertEquals(await look({ except: ["/ftp"] }), ["fail", "/boot", "/my data", "/tank"]);
  assertEquals(await look({ except: ["/boot/", "/my data"] }), ["warning", "/tank"]);
  assertEquals(await look({ except: ["/boot", "/my data", "/tank"] }), ["pass", ""]);
});

/** The outcome of `all` on a host whose disks are full, with the disks that it names. */
async function judgeFull(table, fields) {
  const host = {
    kernelText: () => Promise.resolve(table),
    realPath: (path) => Promise.resolve(path),
    fileSystem: (mountPoint) =>
      Promise.resolve({ mountPoint, totalBytes: 100, freeBytes: 0, availableBytes: 0 }),
  };
  const { status, reason } = await DISK.probe({ all: true, ...fields }, { host });
  return [status, ...reason?.split("; ").map((each) => each.split(":")[0]) ?? []];
}

Deno.test("disk with all and writable fails for a disk that was remounted read-only", async () => {
  assertEquals(await judgeFull(TABLE, { writable: true, except: "/boot" }), ["fail", "/archive"]);
  assertEquals(await judgeFull(TABLE, { writable: true, except: ["/boot", "/archive"] }), ["pass"]);
});

Deno.test("except of disk knows a file system by each of its mount points", async () => {
  const table = `
1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:2 / /a rw - xfs /dev/sdb rw
3 1 8:2 / /mnt/scratch rw - xfs /dev/sdb rw
4 1 8:1 / /mnt/root rw - ext4 /dev/sda1 rw
`;
  for (const except of ["/a", "/mnt/scratch", "/mnt"]) {
    assertEquals(await judgeFull(table, { free: ">1%", except }), ["fail", "/"]);
  }
  assertEquals(await judgeFull(table, { free: ">1%", except: "/" }), ["fail", "/a"]);
});
