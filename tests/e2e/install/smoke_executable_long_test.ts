/** The smoke test of a build fails for a program that lacks a part. Every build shows that it can pass. */
import { assertRejects } from "@std/assert";
import { smokeTest } from "../../../scripts/build/smoke.ts";
import { BuildError } from "../../../scripts/build/steps.ts";
import { PROJECT } from "../../support/programs.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

/** By the step that must notice it: a line of a wrapper that breaks the executable. */
const FAULTS = {
  "start two members": '[ "$1" != daemon ] || exit 1',
  "repair a file": '[ "$1" != check ] || exit 0',
  "serve the web UI": `[ "$1" != ui ] || { "$real" "$@" | sed 's/#.*/healthz/'; exit; }`,
};

for (const [step, fault] of Object.entries(FAULTS)) {
  Deno.test(`a build that cannot ${step} fails`, () =>
    inTemporaryFolder(async (folder) => {
      const script = `#!/bin/sh\nreal='${PROJECT}dist/gossipcheck'\n${fault}\nexec "$real" "$@"\n`;
      await Deno.writeTextFile(`${folder}/broken`, script, { mode: 0o755 });
      await assertRejects(() => smokeTest(`${folder}/broken`), BuildError, `cannot ${step}`);
    }));
}
