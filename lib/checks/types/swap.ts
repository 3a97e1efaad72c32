/**
 * Check type `swap`: the swap space of the machine.
 * @module
 */
import { type CheckType, defineCheckType, optional } from "../check_type.ts";
import { quantity } from "../fields/kinds.ts";
import { readMemory } from "../probes/kernel_text.ts";
import { judge, partOfSize, sized } from "../matching/observed.ts";

/** The definition of `swap`. */
export const SWAP: CheckType = defineCheckType({
  name: "swap",
  summary: "Passes if the swap space of the host is within the given limits. A host without " +
    "swap space counts as using 0%.",
  fields: {
    used: optional(quantity("percent", "bytes"), 'Swap space in use: "<50%" or "<1G".'),
    free: optional(quantity("bytes"), 'Swap space that is left: ">=1G".'),
    size: optional(quantity("bytes"), 'Total swap space: ">0", or 0 if the host must have none.'),
  },
  readsFiles: () => false,
  atLeastOneOf: ["used", "free", "size"],
  runs: { program: "own" },
  example: { used: "<50%" },
  async probe({ used, free, size }, context) {
    const valueOf = await readMemory(context);
    const whole = valueOf("SwapTotal");
    const part = valueOf("SwapFree");
    return await judge({
      subject: "swap",
      exists: true,
      attributes: [
        partOfSize("used", { expected: used, part: whole - part, whole }),
        partOfSize("free", { expected: free, part, whole }),
        sized("size", { expected: size, bytes: whole }),
      ],
    });
  },
});
