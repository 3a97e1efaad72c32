/** `@zip.js/zip.js` (BSD-3-Clause): its reader, with the decompression of the runtime. @module */
export {
  type FileEntry as ZipFileEntry,
  Reader as ZipInput,
  ZipReader,
} from "npm:@zip.js/zip.js@2.54.0/lib/zip-core-custom.js";
