import { assertEquals } from "@std/assert";
import { join } from "@std/path";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import { directoryFault, fileFault, pathFault } from "./own_files.ts";

const isRoot = Deno.uid() === 0;
const STRANGER_ID = 4_242;

function directory(path: string, mode: number): string {
  Deno.mkdirSync(path);
  Deno.chmodSync(path, mode);
  return path;
}

function shell(script: string, args: readonly string[]): void {
  new Deno.Command("/bin/sh", { args: ["-c", script, ...args] }).outputSync();
}

Deno.test("a path is safe if no other user can replace a part of it", () =>
  inTemporaryFolder((folder) => {
    const open = directory(join(folder, "open"), 0o777);
    const sticky = directory(join(folder, "sticky"), 0o1777);
    const group = directory(join(folder, "group"), 0o775);
    const inOpen = directory(join(open, "in"), 0o700);
    const link = join(folder, "link");
    shell('ln -s "$1" "$0"', [link, "sticky/../open/in"]);
    const replace = `others can replace what is in ${open} (mode 0777); run: chmod o-w ${open}`;
    assertEquals(pathFault(join(inOpen, "not", "there")), replace);
    assertEquals(pathFault(link), replace);
    for (const safe of ["/", sticky, group, join(group, "not/there")]) {
      assertEquals(pathFault(safe), undefined, safe);
    }
    shell('ln -s "$1" "$0"', [join(folder, "loop"), "loop"]);
    assertEquals(
      pathFault(join(folder, "loop")),
      `${folder}/loop is one of too many symbolic links`,
    );
  }));

Deno.test("a directory is this user's own if all in it is, and no link or pipe", () =>
  inTemporaryFolder((folder) => {
    const path = directory(join(folder, "state"), 0o755);
    const fault = () => directoryFault(path, { secret: /^secret/ });
    assertEquals(fault(), undefined);
    const file = (name: string, mode: number) => {
      Deno.writeTextFileSync(join(path, name), "");
      Deno.chmodSync(join(path, name), mode);
      return join(path, name);
    };
    file("read", 0o644);
    directory(join(path, "more"), 0o755);
    using _left = Deno.listen({ transport: "unix", path: join(path, "socket") });
    Deno.chmodSync(join(path, "socket"), 0o777);
    assertEquals(fault(), undefined);

    const written = file("file", 0o620);
    const can = `${written} can be written by others (mode 0620); run: chmod go-w ${written}`;
    assertEquals([fault(), fileFault(written)], [can, can]);
    Deno.removeSync(written);
    const secret = file("secret-1", 0o640);
    assertEquals(
      fault(),
      `${secret} can be read or written by others (mode 0640); run: chmod go= ${secret}`,
    );
    assertEquals(fileFault(secret), undefined);
    Deno.removeSync(secret);
    const link = join(path, "link");
    shell('ln -s "$1" "$0"', [link, "read"]);
    assertEquals(fault(), `${link} is a symbolic link; move it away`);
    Deno.removeSync(link);
    shell('mkfifo "$0"', [link]);
    assertEquals(fault(), `${link} is not a regular file; move it away`);
    Deno.removeSync(link);
    Deno.chmodSync(join(path, "more"), 0o775);
    assertEquals(fault()?.startsWith(`${path}/more can be written by others (mode 0775)`), true);
    Deno.chmodSync(path, 0o777);
    assertEquals(fault(), `${path} can be written by others (mode 0777); run: chmod go-w ${path}`);
    assertEquals(
      directoryFault(join(path, "read"), { secret: /x/ }),
      `${path}/read is not a directory; move it away`,
    );
    assertEquals(directoryFault(join(path, "none"), { secret: /x/ }), undefined);
  }));

Deno.test(
  "a folder of another user is neither safe nor this user's own",
  { ignore: !isRoot },
  () =>
    inTemporaryFolder((folder) => {
      const path = directory(join(folder, "state"), 0o700);
      Deno.chownSync(path, STRANGER_ID, 0);
      const owner = `${path} belongs to another user (uid ${STRANGER_ID})`;
      assertEquals(pathFault(join(path, "not/there")), `${owner}, who can replace it`);
      assertEquals(directoryFault(path, { secret: /^secret/ }), `${owner}; move it away`);
    }),
);
