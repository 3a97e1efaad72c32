/**
 * The documents that the packages and the tarball hold: those for users, without the design notes.
 * @module
 */
import { dirname, join } from "@std/path";
import { filesBelow } from "./pages.ts";

/** The pages of `docs/design` that are for users too. */
const FOR_USERS = ["docs/design/performance.md", "docs/design/threat-model.md"];

/** The paths of the packaged pages, schemas and examples, in the project at `root`. */
export function packagedDocuments(root: string): string[] {
  return [
    "README.md",
    "SECURITY.md",
    "CHANGELOG.md",
    ...filesBelow(root, "docs").filter((path) =>
      !path.startsWith("docs/design/") || FOR_USERS.includes(path)
    ),
    ...filesBelow(root, "examples"),
  ];
}

/**
 * The text of the page at `path` for a package. A link to a file that is not among `documents`
 * becomes its label and its path in the source: "Protocol (`docs/design/protocol.md` in the source)".
 */
export function withoutDeadLinks(text: string, { path, documents }: {
  readonly path: string;
  readonly documents: readonly string[];
}): string {
  return text.replace(
    /!?\[([^\]]+)\]\((?!https?:|#)([^)#\s]+)[^)\s]*\)/g,
    (link, label: string, target: string) => {
      const linked = join(dirname(path), target);
      if (documents.includes(linked)) return link;
      return label === linked
        ? `\`${linked}\` (in the source)`
        : `${label} (\`${linked}\` in the source)`;
    },
  );
}
