/** The spreading of contents in a model of uplinks, with members that fail, lie or are slow. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { PIECE_BYTES } from "../../lib/model/content.ts";
import { listSources } from "../../lib/content/source_choice.ts";
import { SpreadWorld, UPLINK_BYTES_PER_MS } from "./simulator/spread_world.ts";

const PIECES = 100;
const ONE_COPY_S = PIECES * PIECE_BYTES / UPLINK_BYTES_PER_MS / 1_000;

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
  assertWithin(await world.pull(await world.publish(PIECES)), 1.2 * ONE_COPY_S);
  assertEquals(world.members[0].sentPieces, PIECES);
});

Deno.test("members go round a relay that dies, lies, is full or is slow", async () => {
  const faults = {
    dies: (relay) => relay.onSend = () => relay.sentPieces === 30 && relay.kill(),
    lies: (relay) => relay.files.read = () => Promise.resolve(new Uint8Array(9)),
    full: (relay) => relay.freeBytes = 0,
    slow: (relay) => relay.bytesPerMs /= 50,
  };
  for (const [name, befall] of Object.entries(faults)) {
    const world = new SpreadWorld(6);
    const published = await world.publish(PIECES);
    const relay = chainOf(world, published.content)[1];
    befall(relay);
    const others = world.members.slice(1).filter((member) => member !== relay);
    assertWithin(await world.pull(published, others), name === "slow" ? 12 : 2 * ONE_COPY_S);
  }
});

Deno.test("content outlives its origin, until no member has it", async () => {
  const world = new SpreadWorld(5);
  const published = await world.publish(20);
  const [origin] = world.members;
  origin.onSend = () => origin.sentPieces === 20 && world.time.after(5, () => origin.kill());
  assertWithin(await world.pull(published), 1);
  assertWithin(await world.pull(published, [world.add()]), 3);
  for (const member of world.members) member.kill();
  const ends = await world.pull(published, [world.add(), world.add()]);
  for (const end of ends) assertMatch(String(end), /apply the file again/);
});

Deno.test("three members hold a schedule's content, and all drop what nothing names", async () => {
  const world = new SpreadWorld(8);
  const { digests } = await world.publish(5, { isLasting: true });
  world.namings[0] = { ...world.namings[0], targets: () => false };
  world.members[0].contents.refresh();
  const holders = () =>
    world.members.slice(1).filter(({ isUp, files }) =>
      isUp && digests.every((each) => files.pieces.has(each))
    );
  await world.pass(1_000);
  world.members[0].kill();
  holders()[0].kill();
  await world.pass(70_000);
  assert(holders().length >= 3);
  world.namings = [];
  await world.pass(20 * 60_000);
  assertEquals(world.members.filter(({ isUp, files }) => isUp && files.pieces.size > 0), []);
});

Deno.test("a full store drops a content that is not in use, and else says what to do", async () => {
  const world = new SpreadWorld(2, 1_500);
  const first = await world.publish(20);
  await world.pull(first);
  await assertRejects(() => world.publish(20, { seed: 1 }), Error, "raise its -max-store-size");
  await world.pass(20 * 60_000);
  assertWithin(await world.pull(await world.publish(20, { seed: 1 })), 1);
  for (const { contents } of world.members) assert(contents.store.bytes <= 1_500);
});
