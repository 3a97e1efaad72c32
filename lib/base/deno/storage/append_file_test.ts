import { assertEquals, assertThrows } from "@std/assert";
import { join } from "@std/path";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import { HostError } from "../../errors.ts";
import { RotatingFile } from "./append_file.ts";

Deno.test("lines are appended to an existing file, which only its owner can read", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "audit.log");
    const first = new RotatingFile({ path, keep: 2 });
    first.append("one\n");
    first.close();
    const second = new RotatingFile({ path, keep: 2 });
    assertEquals(second.append("two\n"), 8);
    second.close();
    assertEquals(Deno.readTextFileSync(path), "one\ntwo\n");
    assertEquals((Deno.statSync(path).mode ?? 0) & 0o777, 0o600);
  }));

Deno.test("rotation keeps the given number of older files", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "audit.log");
    const file = new RotatingFile({ path, keep: 2 });
    for (const line of ["a", "b", "c", "d"]) {
      file.append(line);
      file.rotate();
    }
    file.append("e");
    file.close();
    const names = [...Deno.readDirSync(folder)].map((entry) => entry.name).sort();
    assertEquals(
      names.map((name) => [name, Deno.readTextFileSync(join(folder, name))]),
      [["audit.log", "e"], ["audit.log.1", "d"], ["audit.log.2", "c"]],
    );
  }));

Deno.test("after the file was renamed, reopen creates a new one", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "audit.log");
    const file = new RotatingFile({ path, keep: 2 });
    Deno.renameSync(path, join(folder, "moved"));
    file.append("old\n");
    file.reopen();
    file.append("new\n");
    file.close();
    assertEquals(Deno.readTextFileSync(join(folder, "moved")), "old\n");
    assertEquals(Deno.readTextFileSync(path), "new\n");
  }));

Deno.test("a missing directory is an error that names the file", () =>
  inTemporaryFolder((folder) => {
    assertThrows(
      () => new RotatingFile({ path: join(folder, "no", "audit.log"), keep: 2 }),
      HostError,
      "audit.log",
    );
  }));

Deno.test("a line that a crash truncated is followed by a line feed", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "audit.log");
    Deno.writeTextFileSync(path, "whole\nhal");
    for (const line of ["next\n", "last\n"]) {
      const file = new RotatingFile({ path, keep: 2 });
      file.append(line);
      file.close();
    }
    assertEquals(Deno.readTextFileSync(path), "whole\nhal\nnext\nlast\n");
  }));

Deno.test("nothing is appended to a file that was deleted, or that could not be opened again", () =>
  inTemporaryFolder((folder) => {
    const [directory, moved] = [join(folder, "state"), join(folder, "moved")];
    Deno.mkdirSync(directory);
    const path = join(directory, "audit.log");
    const file = new RotatingFile({ path, keep: 2 });
    file.append("lost\n");
    Deno.removeSync(path);
    file.append("one\n");
    assertEquals(Deno.readTextFileSync(path), "one\n");
    Deno.renameSync(directory, moved);
    assertThrows(() => file.reopen(), HostError, "audit.log");
    for (let time = 0; time < 2; time++) {
      assertThrows(() => file.append("refused\n"), HostError, "audit.log");
    }
    Deno.mkdirSync(directory);
    file.append("two\n");
    file.close();
    assertEquals(Deno.readTextFileSync(path), "two\n");
    assertEquals(Deno.readTextFileSync(join(moved, "audit.log")), "one\n");
  }));

Deno.test("what is no regular file is refused, and does not block", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "audit.log");
    const file = new RotatingFile({ path, keep: 2 });
    Deno.removeSync(path);
    new Deno.Command("/bin/sh", { args: ["-c", 'mkfifo "$0"', path] }).outputSync();
    const expected = `audit log ${path} is not a regular file; move it away`;
    assertThrows(() => file.append("refused\n"), HostError, expected);
    assertThrows(() => new RotatingFile({ path, keep: 2 }), HostError, expected);
    Deno.removeSync(path);
    new Deno.Command("/bin/sh", { args: ["-c", 'ln -s /elsewhere "$0"', path] }).outputSync();
    assertThrows(() => file.append("refused\n"), HostError, `${path} is a symbolic link`);
    Deno.removeSync(path);
    file.append("one\n");
    file.close();
    assertEquals(Deno.readTextFileSync(path), "one\n");
  }));

Deno.test("a rotation that an earlier attempt has left unfinished deletes no older file", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "audit.log");
    const file = new RotatingFile({ path, keep: 3 });
    for (const number of [2, 3]) Deno.writeTextFileSync(`${path}.${number}`, `${number}`);
    file.append("1");
    file.rotate();
    Deno.removeSync(path);
    file.rotate();
    file.close();
    assertEquals([1, 2, 3].map((it) => Deno.readTextFileSync(`${path}.${it}`)), ["1", "2", "3"]);
  }));
