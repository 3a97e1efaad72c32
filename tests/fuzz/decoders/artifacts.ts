/** Decoders of the root, the index and the list of an artifact, and of archives. @module */
import { HostError, WireError } from "../../../lib/base/errors.ts";
import { identifyPackage } from "../../../lib/operations/artifacts/archives/package_header.ts";
import { unpackArchive } from "../../../lib/operations/artifacts/archives/unpack.ts";
import { SourceListing } from "../../../lib/operations/artifacts/source_listing.ts";
import { decodeIndex, decodeList, decodeRoot, encodeIndex } from "../../../lib/model/artifact.ts";
import { MemoryFolders } from "../../support/fakes/memory_folders.ts";
import { makeTar, memoryScratch } from "../../support/fakes/memory_scratch.ts";
import { makeDebHead, makeRpmHead } from "../../support/fakes/package_files.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";
import { type Subject, subject } from "../subject.ts";

const common = { form: "msgpack" as const, errors: [WireError], costly: MSGPACK_COSTLY };
const disk = new MemoryFolders();
disk.put("/site/a/page", "text");
disk.put("/site/link", { type: "symlink", mode: 0o777, linkTarget: "a" });
const listing = new SourceListing(disk, "/site", { maxBytes: Infinity, remedy: "" });
const root = listing.read(listing.name.list, new Uint8Array());

/** One deflated file. */
const ZIP = Uint8Array.fromBase64(
  "UEsDBBQAAAAIAI1bnV10lHU8CAAAACQAAAADAAAAYS9iK0mtKCkhgAFQSwECFAMUAAAACACNW51ddJR1" +
    "PAgAAAAkAAAAAwAAAAAAAAAAAAAAgAEAAAAAYS9iUEsFBgAAAAABAAEAMQAAACkAAAAAAA==",
);

export const ARTIFACT_DECODERS: readonly Subject[] = [
  subject({ ...common, name: "roots of contents", samples: [root], decode: decodeRoot }),
  subject({
    ...common,
    form: "bytes",
    name: "indexes of contents",
    samples: [encodeIndex(listing.chunks)],
    decode: decodeIndex,
  }),
  subject({
    ...common,
    form: "bytes",
    name: "lists of contents",
    samples: [listing.list],
    decode: (bytes) => [...decodeList(bytes)],
  }),
  subject({
    name: "headers of packages",
    form: "bytes",
    errors: [HostError],
    samples: [makeDebHead(), makeRpmHead()].map((bytes) => Uint8Array.from(bytes)),
    decode: identifyPackage,
  }),
  subject({
    name: "archives",
    form: "bytes",
    errors: [HostError],
    samples: [makeTar(["a/", "a/file", "a/link -> file", "a/same => a/file"]), ZIP],
    async decode(bytes) {
      const tree = await unpackArchive(memoryScratch(bytes), memoryScratch(), {
        maxBytes: 2 ** 20,
      });
      return tree.select(".", "directory").names("/");
    },
  }),
];
