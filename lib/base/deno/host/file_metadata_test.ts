import { assertEquals } from "@std/assert";
import { fileSystemThroughHelper, isGuardedPath, isNoText } from "./file_metadata.ts";
import { runHelper } from "./helper.ts";

Deno.test("files of the kernel that are no text are known by their real paths", () => {
  for (const path of ["/proc/kmsg", "/proc/kcore", "/proc/7/mem", "/proc/7/task/8/pagemap"]) {
    assertEquals([isNoText(path), isGuardedPath(path)], [true, true], path);
  }
  assertEquals(isNoText("/sys/kernel/tracing/per_cpu/cpu0/trace_pipe"), true);
  for (
    const path of ["/proc/meminfo", "/proc/7/status", "/home/kmsg", "/sys/kernel/tracing/trace"]
  ) {
    assertEquals(isNoText(path), false, path);
  }
  assertEquals(isGuardedPath("/process"), false);
});

Deno.test("the size of a file system is that which the kernel gives", async () => {
  const found = await fileSystemThroughHelper("/", new AbortController().signal);
  const { stdout } = await runHelper("df -Pk /", { args: [], outputLimitBytes: 4_096 });
  const [, kib] = new TextDecoder().decode(stdout).split("\n")[1]!.split(/ +/);
  assertEquals([found?.mountPoint, Math.ceil(found!.totalBytes / 1_024)], ["/", Number(kib)]);
});
