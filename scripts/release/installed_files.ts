/**
 * The files that the packages and the tarball install, below their prefix: `/usr` or `/usr/local`.
 * @module
 */
import { dirname, join } from "@std/path";
import { gzipSync } from "node:zlib";
import { COMPLETION_SCRIPTS } from "../../lib/cli/completion/scripts.ts";
import { manPages } from "../docs/man_pages.ts";
import { packagedDocuments, withoutDeadLinks } from "../docs/packaged.ts";

/** The folder of the documents. */
export const DOCUMENTS = "share/doc/gossipcheck";

/** Symbolic links, each to a file in its own folder. Shells load a completion by the command's name. */
const LINKS = {
  "bin/gcheck": "gossipcheck",
  "bin/gossipcheckd": "gossipcheck",
  "share/man/man1/gossipcheck.1.gz": "gcheck.1.gz",
  "share/bash-completion/completions/gossipcheckd": "gcheck",
  "share/fish/vendor_completions.d/gossipcheckd.fish": "gcheck.fish",
};

const COMPLETIONS = {
  "share/bash-completion/completions/gcheck": COMPLETION_SCRIPTS.bash,
  "share/zsh/site-functions/_gcheck": COMPLETION_SCRIPTS.zsh,
  "share/fish/vendor_completions.d/gcheck.fish": COMPLETION_SCRIPTS.fish,
};

/** Files of the project beside the documents, by the path at which they are installed. */
const COPIES = {
  "lib/systemd/system/gossipcheck.service": "packaging/gossipcheck.service",
  "share/gossipcheck/check-only.conf": "packaging/check-only.conf",
  [`${DOCUMENTS}/copyright`]: "LICENSE",
};

/** The content of all regular files but the executable, by their paths. */
async function files(licences: string): Promise<Map<string, Uint8Array | string>> {
  const all = new Map<string, Uint8Array | string>(Object.entries(COMPLETIONS));
  for (const [path, source] of Object.entries(COPIES)) all.set(path, await Deno.readFile(source));
  const documents = packagedDocuments(".");
  for (const path of documents) {
    const content = path.endsWith(".md")
      ? withoutDeadLinks(await Deno.readTextFile(path), { path, documents })
      : await Deno.readFile(path);
    all.set(`${DOCUMENTS}/${path}`, content);
  }
  for (const [path, page] of manPages(new Date())) {
    all.set(`share/man/${path}.gz`, gzipSync(page, { level: 9 }));
  }
  return all.set(`${DOCUMENTS}/third-party-licences`, licences);
}

/** Writes all files below `tree`, with the modes that they are installed with; returns their paths. */
export async function writeTree(
  tree: string,
  executable: string,
  licences: string,
): Promise<string[]> {
  const paths: string[] = [];
  const place = async (path: string) => {
    paths.push(path);
    await Deno.mkdir(dirname(join(tree, path)), { recursive: true });
    return join(tree, path);
  };
  const program = await place("bin/gossipcheck");
  await Deno.copyFile(executable, program);
  await Deno.chmod(program, 0o755);
  for (const [path, content] of await files(licences)) {
    const file = await place(path);
    const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
    await Deno.writeFile(file, bytes);
    await Deno.chmod(file, path.endsWith(".sh") ? 0o755 : 0o644);
  }
  for (const [path, name] of Object.entries(LINKS)) await Deno.symlink(name, await place(path));
  return paths.sort();
}
