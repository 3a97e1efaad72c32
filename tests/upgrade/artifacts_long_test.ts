/** Contents in mixed clusters. */
import { assertEquals } from "@std/assert";
import { describeTree, put, randomBytes } from "../support/trees.ts";
import { Fleet, PATIENT } from "./fleet.ts";
import { CURRENT, testEachRelease } from "./programs.ts";
import { inMixedClusters, releasesSince } from "./releases.ts";

testEachRelease(
  "folders travel between this version and %s, with one checksum",
  async (release) => {
    await using fleet = await Fleet.create(release);
    await fleet.add("new", CURRENT);
    await fleet.add("old", release);
    await fleet.converged();
    const at = (name: string) => fleet.path(name);
    for (const node of fleet.names) Deno.mkdirSync(at(node));
    for (const [via, client, other] of [["old", CURRENT, release], ["new", release, CURRENT]]) {
      for (let index = 0; index < 600; index++) {
        put(at(`site/${index % 3}/${index % 2 ? "é" : ""}${index}`), randomBytes(index));
      }
      const listChunks = () => [...describeTree(fleet.statePath(via, "content-pieces")).keys()];
      const copy = async (programs, name: string) => {
        const args = [PATIENT, "copy", at("site"), at(`{{node.name}}/${name}`)];
        const { code, stdout, stderr } = await fleet.gcheck(via, args, programs);
        assertEquals(code, 0, stdout + stderr);
        for (const node of fleet.names) {
          assertEquals(describeTree(at(`${node}/${name}`)), describeTree(at("site")));
        }
      };
      await copy(client, "first");
      const chunks = listChunks();
      await copy(other, "second");
      assertEquals(listChunks(), chunks);
    }
    fleet.assertAllRead();
  },
  { releases: inMixedClusters(releasesSince("0.5.0")) },
);
