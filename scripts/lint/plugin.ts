/**
 * The lint plugin that deno.json names. A new rule is a function in this folder, a line here and a
 * case in `plugin_test.ts`.
 * @module
 */
import { noEffectAsValue, noMixedLogic } from "./expression_rules.ts";
import {
  documentedExports,
  errorWording,
  noDefaultExport,
  noModuleState,
  noPlatform,
  positionalParameters,
  privateFields,
} from "./rules.ts";

/** The rules by name, as `deno lint` prints them after `gossipcheck/`. */
export const plugin: Deno.lint.Plugin = {
  name: "gossipcheck",
  rules: {
    "documented-exports": { create: documentedExports },
    "error-wording": { create: errorWording },
    "no-default-export": { create: noDefaultExport },
    "no-effect-as-value": { create: noEffectAsValue },
    "no-mixed-logic": { create: noMixedLogic },
    "no-module-state": { create: noModuleState },
    "no-platform": { create: noPlatform },
    "positional-parameters": { create: positionalParameters },
    "private-fields": { create: privateFields },
  },
};

// The linter requires a default export.
// deno-lint-ignore gossipcheck/no-default-export
export default plugin;
