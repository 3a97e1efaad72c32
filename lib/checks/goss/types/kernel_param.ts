/** Goss's `kernel-param`. @module */
import type { GossType } from "../native.ts";
import { AttributeError, withTexts } from "../resource.ts";

/** The translation of `kernel-param`. */
export const KERNEL_PARAM: GossType = {
  name: "kernel-param",
  translate(resource) {
    const value = resource.value("value");
    if (value === undefined && !resource.flag("skip")) {
      throw new AttributeError("value", "is missing; Goss fails each kernel-param without it");
    }
    return {
      type: "kernel_param",
      fields: {
        name: resource.name("name"),
        value: value ? { ...value, value: withTexts(value.value, withSpaces) } : "",
      },
    };
  },
};

/** The kernel writes tabs between numbers, which the type shows as spaces, as sysctl(8) does. */
function withSpaces(text: string): string {
  return text.replaceAll(/[ \t]+/g, " ");
}
