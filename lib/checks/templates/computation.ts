/**
 * Renders a template through `Host.compute`, so that an expensive template does not block the daemon.
 * @module
 */
import type { Computation } from "../../runtime/host.ts";
import type { Part } from "../variables/template.ts";
import type { Rendering } from "./render.ts";

/** `renderFile`, whose engine is loaded only when a check has a template. */
export const RENDER_FILE: Computation<Rendering, readonly Part[]> = {
  name: "render file",
  async prepare(rendering) {
    const { renderFile } = await import("./render.ts");
    return () => renderFile(rendering);
  },
};
