/** Goss's `matching`: a value of the file itself. @module */
import type { GossType } from "../native.ts";
import { AttributeError, type Placed } from "../resource.ts";

/** The translation of `matching`. */
export const MATCHING: GossType = {
  name: "matching",
  translate(resource) {
    const content = resource.value("content") ?? { value: "", offset: resource.id.offset };
    const matches = resource.value("matches");
    if (matches === undefined) {
      throw new AttributeError("matches", "is missing; Goss fails each matching without it");
    }
    const isText = resource.flag("as-reader");
    return {
      type: "matching",
      fields: isText
        ? { content: asText(content), matches: linesOf(matches) }
        : { content, matches },
    };
  },
};

/** What Goss reads line by line, as a file. */
function asText(content: Placed): Placed {
  if (typeof content.value !== "object") return { ...content, value: String(content.value) };
  throw new AttributeError("content", "must be a text for as-reader");
}

function linesOf(matches: Placed): Placed {
  if (!Array.isArray(matches.value)) return matches;
  return { ...matches, value: { "have-patterns": matches.value } };
}
