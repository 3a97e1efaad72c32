import { assert, assertEquals } from "@std/assert";
import { SocketOptions } from "./socket_options.ts";

Deno.test("of the first 256 descriptors, the UDP sockets with less than 2 MiB get that", () => {
  const [PROTOCOL, BUFFER, UDP, TCP, MIB] = [38, 8, 17, 6, 2 ** 20];
  const sockets = new Map(
    [[0, UDP, MIB], [3, TCP, MIB], [4, UDP, 4 * MIB], [255, UDP, MIB], [256, UDP, MIB]].map((
      [descriptor, protocol, bytes],
    ) => [descriptor, new Map([[PROTOCOL, protocol], [BUFFER, bytes]])]),
  );
  type Call = [descriptor: number, level: number, name: number, value: Int32Array];
  const symbols = {
    getsockopt(...[descriptor, level, name, value]: Call) {
      assert(descriptor >= 0 && level === 1);
      if (!sockets.has(descriptor)) return -1;
      value[0] = sockets.get(descriptor)!.get(name)!;
      return 0;
    },
    setsockopt: (...[descriptor, , name, value]: Call) =>
      sockets.get(descriptor)!.set(name, value[0]),
  };
  new SocketOptions(symbols).enlargeReceiveBuffers();
  assertEquals([...sockets.values()].map((options) => options.get(BUFFER)! / MIB), [2, 1, 4, 2, 1]);
});
