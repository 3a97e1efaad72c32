/**
 * Renders a template through `Host.compute`, so that an expensive template does not block the daemon.
 * @module
 */
import type { Computation } from "../../base/platform/host.ts";
import type { Part } from "../variables/template.ts";
import type { Rendering } from "./render.ts";
import { ReasonError } from "../../model/private_span.ts";

/** A `ReasonError` as data, because a thread passes on only the message of an error. */
type RenderFailure = Pick<ReasonError, "message" | "facts">;

/** `renderFile`, whose engine is loaded only when a check has a template. */
export const RENDER_FILE: Computation<Rendering, readonly Part[] | RenderFailure> = {
  name: "render file",
  async prepare(rendering) {
    const { renderFile } = await import("./render.ts");
    return () => {
      try {
        return renderFile(rendering);
      } catch (error) {
        if (!(error instanceof ReasonError)) throw error;
        return { message: error.message, facts: error.facts };
      }
    };
  },
};
