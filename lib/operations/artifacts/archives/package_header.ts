/**
 * Reads the name and the version of a package from its .deb or .rpm file.
 * @module
 */
import { Buffer } from "node:buffer";
import { concat } from "@std/bytes";
import { HostError } from "../../../base/errors.ts";
import { decodeLatin1 } from "../../../base/latin1.ts";
import type { PackageIdentity } from "../../../checks/check_type.ts";
import type { ScratchFile, SizedFile } from "../../../base/platform/url_files.ts";
import { unpackArchive } from "./unpack.ts";

const HEADER_MAX_BYTES = 64 * 2 ** 20;
const AR_MAGIC = "!<arch>\n";
const AR_HEADER_BYTES = 60;
const RPM_LEAD_BYTES = 96;
const RPM_TAGS = { name: 1000, version: 1001, release: 1002, epoch: 1003 };

type Read = (offset: number, length: number) => Buffer;

/** Rejects with `HostError`, whose message calls the file "it". */
export async function identifyPackage(
  source: Pick<SizedFile, "readAt"> | Uint8Array,
): Promise<PackageIdentity> {
  const file = source instanceof Uint8Array ? inMemory(source) : source;
  const read: Read = (offset, length) => {
    const bytes = file.readAt(offset, new Uint8Array(Math.min(length || 0, HEADER_MAX_BYTES)));
    if (bytes.length !== length) throw new HostError("it is not a complete .deb or .rpm package");
    return Buffer.from(bytes.buffer, bytes.byteOffset, length);
  };
  const magic = decodeLatin1(read(0, AR_MAGIC.length));
  const { name, version } = magic === AR_MAGIC
    ? await readDeb(read)
    : magic.startsWith("\xed\xab\xee\xdb")
    ? readRpm(read)
    : {};
  if (!name || !version) throw new HostError("it is not a .deb or .rpm package");
  return { name, version };
}

/** The second member of the ar archive is control.tar, see deb(5). */
async function readDeb(read: Read): Promise<Partial<PackageIdentity>> {
  const readSize = (at: number) => Math.max(0, parseInt(read(at + 48, 10).toString()) || 0);
  const second = AR_MAGIC.length + AR_HEADER_BYTES + 2 * Math.ceil(readSize(AR_MAGIC.length) / 2);
  const packed = inMemory(read(second + AR_HEADER_BYTES, readSize(second)));
  const tree = await unpackArchive(packed, inMemory(), { maxBytes: HEADER_MAX_BYTES });
  using control = tree.select("control", "file").open("/");
  const text = new TextDecoder().decode(control.readAt(0, new Uint8Array(2 ** 20)));
  const field = (name: string) => new RegExp(`^${name}:[ \\t]*(\\S+)`, "im").exec(text)?.[1];
  return { name: field("Package"), version: field("Version") };
}

/** The signature and the header each have a count, a size, an index of tags, and their data. */
function readRpm(read: Read): Partial<PackageIdentity> {
  const readNumber = (at: number) => read(at, 4).readUInt32BE();
  const findData = (at: number) => at + 16 + 16 * readNumber(at + 8);
  const start = 8 * Math.ceil((findData(RPM_LEAD_BYTES) + readNumber(RPM_LEAD_BYTES + 12)) / 8);
  const index = read(start + 16, 16 * readNumber(start + 8));
  const data = read(findData(start), readNumber(start + 12));
  const values = new Map<number, Buffer>();
  for (let at = 0; at < index.length; at += 16) {
    const tag = index.readUInt32BE(at);
    if (Object.values(RPM_TAGS).includes(tag)) {
      values.set(tag, data.subarray(index.readUInt32BE(at + 8)));
    }
  }
  const [name, version, release] = [RPM_TAGS.name, RPM_TAGS.version, RPM_TAGS.release]
    .map((tag) => values.get(tag)).map((bytes) => bytes?.toString("utf8", 0, bytes.indexOf(0)));
  const epoch = values.get(RPM_TAGS.epoch)?.subarray(0, 4).reduce(
    (sum, byte) => 256 * sum + byte,
    0,
  );
  return {
    name,
    version: version && release && `${epoch ? `${epoch}:` : ""}${version}-${release}`,
  };
}

function inMemory(start: Uint8Array = new Uint8Array()): ScratchFile {
  const chunks = [start];
  let sizeBytes = start.length;
  return {
    get sizeBytes() {
      return sizeBytes;
    },
    append(bytes) {
      chunks.push(Uint8Array.from(bytes));
      sizeBytes += bytes.length;
    },
    readAt(offset, buffer) {
      if (chunks.length > 1) chunks.push(concat(chunks.splice(0)));
      const part = chunks[0]!.subarray(offset, offset + buffer.length);
      buffer.set(part);
      return buffer.subarray(0, part.length);
    },
  };
}
