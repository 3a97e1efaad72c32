/**
 * Check type `memory`: the memory of the machine.
 * @module
 */
import { type CheckType, defineCheckType, optional } from "../check_type.ts";
import { quantity } from "../fields/kinds.ts";
import { readMemory } from "../probes/kernel_text.ts";
import { judge, partOfSize, sized } from "../matching/observed.ts";

/** The definition of `memory`. */
export const MEMORY: CheckType = defineCheckType({
  name: "memory",
  summary: "Passes if the memory of the host is within the given limits. Caches that can be " +
    "reclaimed count as available, as in `free`. Inside a container, the check measures " +
    "the memory of the machine, not the container's limit.",
  fields: {
    available: optional(
      quantity("percent", "bytes"),
      'Memory that programs can get without swapping: ">10%" or ">=2G".',
    ),
    used: optional(quantity("percent", "bytes"), 'Memory that is not available: "<90%".'),
    size: optional(
      quantity("bytes"),
      'Total memory: ">=4G". It is less than the installed memory, because the kernel ' +
        "reserves some.",
    ),
  },
  readsFiles: () => false,
  atLeastOneOf: ["available", "used", "size"],
  runs: { program: "own" },
  findGauge: (label) =>
    label.endsWith("_percent")
      ? { kind: "memory", path: "", isFree: label === "available_percent" }
      : undefined,
  example: { available: ">10%" },
  async probe({ available, used, size }, context) {
    const valueOf = await readMemory(context);
    const whole = valueOf("MemTotal");
    const part = valueOf("MemAvailable");
    return await judge({
      subject: "memory",
      exists: true,
      attributes: [
        partOfSize("available", { expected: available, part, whole }),
        partOfSize("used", { expected: used, part: whole - part, whole }),
        sized("size", { expected: size, bytes: whole }),
      ],
    });
  },
});
