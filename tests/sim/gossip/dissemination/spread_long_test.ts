/** The spreading of artifacts in a model of uplinks, with members that fail, lie or are slow. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { CHUNK_BYTES, digestOfChunk } from "../../../../lib/model/artifact.ts";
import { listSources } from "../../../../lib/operations/artifacts/source_choice.ts";
import { DATA_BYTES, SpreadWorld, UPLINK_BYTES_PER_MS } from "../../simulator/spread_world.ts";

const CHUNKS = 100;
const ONE_COPY_S = CHUNKS * CHUNK_BYTES / UPLINK_BYTES_PER_MS / 1_000;

/** The members but the origin, from the top of the chain down. */
function chainOf({ members }: SpreadWorld, { list, size: sizeBytes }) {
  const spread = { list, sizeBytes, members: members.map(({ name }) => name), holders: ["n0"] };
  const depth = ({ name }) => listSources(name, spread).length;
  return members.slice(1).sort((a, b) => depth(a) - depth(b));
}

function assertWithin(ends: (number | string)[], seconds: number): void {
  assert(ends.every((end) => typeof end === "number" && end <= seconds), `${ends} over ${seconds}`);
}

Deno.test("all members take little longer than one, and the origin sends one copy", async () => {
  const world = new SpreadWorld(8);
  assertWithin(await world.pull(await world.publish(CHUNKS)), 1.2 * ONE_COPY_S);
  assertEquals(world.members[0].sentChunks, CHUNKS);
});

Deno.test("on fast links, chunks travel in runs, also past one that a relay has lost", async () => {
  const world = new SpreadWorld(4);
  for (const member of world.members) member.bytesPerMs = Infinity;
  const published = await world.publish(CHUNKS);
  await world.pull(published, [world.members[1]]);
  world.members[1].files.chunks.delete(published.digests[CHUNKS / 2]);
  assertWithin(await world.pull(published, world.members.slice(2)), ONE_COPY_S);
  for (const { files } of world.members.slice(2)) {
    assertEquals(published.digests.filter((digest) => !files.chunks.has(digest)), []);
  }
});

Deno.test("members go round a relay that dies, loses chunks, lies, is full or is slow", async () => {
  const faults = {
    dies: (relay) => {
      relay.onSend = () => relay.sentChunks === 30 && relay.kill();
    },
    loses: (relay) => {
      relay.files.read = () => Promise.resolve(new Uint8Array());
    },
    // Its own store would drop a chunk of the wrong size, and so never send it.
    lies: (relay) => {
      const { read } = relay.files;
      relay.files.read = async (name) => {
        const chunk = await read(name);
        return chunk.length === DATA_BYTES ? new Uint8Array(DATA_BYTES) : chunk;
      };
    },
    full: (relay) => {
      relay.freeBytes = 0;
    },
    slow: (relay) => {
      relay.bytesPerMs /= 50;
    },
  };
  for (const [name, befall] of Object.entries(faults)) {
    const world = new SpreadWorld(6);
    const published = await world.publish(CHUNKS);
    const relay = chainOf(world, published.artifact)[1];
    befall(relay);
    const others = world.members.slice(1).filter((member) => member !== relay);
    assertWithin(await world.pull(published, others), name === "slow" ? 12 : 2 * ONE_COPY_S);
    for (const [digest, chunk] of others.flatMap(({ files }) => [...files.chunks])) {
      assertEquals(digestOfChunk(chunk), digest, name);
    }
    if (name === "lies") assert(relay.sentChunks > 0);
  }
});

Deno.test("a member that has just started waits for the others, and holds nothing in their place", async () => {
  const world = new SpreadWorld(8);
  const published = await world.publish(5, { isLasting: true });
  await world.pass(1_000);
  const [idle, late] = [world.add(), world.add()];
  idle.hasJoined = false;
  late.hasJoined = false;
  idle.artifacts.refresh();
  world.time.after(5_000, () => {
    late.hasJoined = true;
  });
  assertWithin(await world.pull(published, [late]), 8);
  await world.pass(5 * 60_000);
  assertEquals([idle.logged, idle.files.chunks.size], [[], 0]);
  idle.hasJoined = false;
  assertMatch(String(await world.pull(published, [idle])), /deploy the file again/);
});

Deno.test("an upload keeps the chunks that it shares with a roll-out that ends meanwhile", async () => {
  const world = new SpreadWorld(1);
  const [{ artifacts, files }] = world.members;
  const { digests: [shared] } = await world.publish(5);
  world.namings[0] = { ...world.namings[0], hasEnded: () => Promise.resolve(true) };
  await world.pass(8 * 60_000);
  assertEquals(await artifacts.offer([{ digest: shared, size: DATA_BYTES }]), []);
  await world.pass(5 * 60_000);
  assertEquals([...files.chunks.keys()], [shared]);
});

Deno.test("an artifact outlives its origin, until no member has it", async () => {
  const world = new SpreadWorld(5);
  const published = await world.publish(20);
  const [origin] = world.members;
  origin.onSend = () => origin.sentChunks === 20 && world.time.after(5, () => origin.kill());
  assertWithin(await world.pull(published), 1);
  assertWithin(await world.pull(published, [world.add()]), 3);
  for (const member of world.members) member.kill();
  const ends = await world.pull(published, [world.add(), world.add()]);
  for (const end of ends) assertMatch(String(end), /deploy the file again/);
});

Deno.test("three members hold a schedule's artifact, and all drop what nothing names", async () => {
  const world = new SpreadWorld(8);
  const { digests } = await world.publish(5, { isLasting: true });
  world.namings[0] = { ...world.namings[0], targets: () => false };
  world.members[0].artifacts.refresh();
  const holders = () =>
    world.members.slice(1).filter(({ isUp, files }) =>
      isUp && digests.every((each) => files.chunks.has(each))
    );
  await world.pass(1_000);
  world.members[0].kill();
  holders()[0].kill();
  await world.pass(70_000);
  assert(holders().length >= 3);
  world.namings = [];
  await world.pass(20 * 60_000);
  assertEquals(world.members.filter(({ isUp, files }) => isUp && files.chunks.size > 0), []);
});

Deno.test("a full store drops an artifact that is not in use, and else says what to do", async () => {
  const world = new SpreadWorld(2, 1_500);
  const first = await world.publish(20);
  await world.pull(first);
  await assertRejects(() => world.publish(20, { seed: 1 }), Error, "raise its -max-store-size");
  await world.pass(20 * 60_000);
  assertWithin(await world.pull(await world.publish(20, { seed: 1 })), 1);
  for (const { artifacts } of world.members) assert(artifacts.store.bytes <= 1_500);
});
