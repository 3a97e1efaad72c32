/**
 * Says in a plan what the rollback of a Compose project cannot restore.
 * @module
 */
import { listOneShots, nameImage, type ProjectConfig } from "../../probes/compose/config.ts";
import type { ComposeContainer } from "../../probes/compose/containers.ts";

/** A tag without a digit, such as `latest` or `stable`, is meant to move. */
const MOVING_TAG = /:[^\d/:$]+$/;

/** Such as ` (a rollback cannot restore the data of db)`; empty if there is no such risk. */
export function describeRisks(
  config: ProjectConfig,
  containers: readonly ComposeContainer[],
): string {
  const lost = Object.entries(config.services).flatMap(([name, { image, build, volumes = [] }]) => {
    const hasData = volumes.some(({ type, read_only }) => type !== "tmpfs" && !read_only);
    const getsImage = image !== undefined && !image.includes("$") &&
      containers.some((each) => each.service === name && each.image.name !== image);
    return [
      ...build ? [`the image that ${name} builds`] : [],
      ...!build && !image?.includes("$") && MOVING_TAG.test(nameImage(config, name))
        ? [`the image of ${name}, whose tag has no version`]
        : [],
      ...hasData && getsImage && !listOneShots(config).includes(name)
        ? [`the data of ${name}, which gets another image`]
        : [],
    ];
  });
  const oneShots = containers.length > 0 ? listOneShots(config) : [];
  const risks = [
    ...lost.length > 0 ? [`a rollback cannot restore ${lost.join(", or ")}`] : [],
    ...oneShots.length > 0
      ? [`a rollback runs the old one-shot services again, such as ${oneShots[0]}`]
      : [],
  ];
  return risks.length === 0 ? "" : ` (warning: ${risks.join("; ")})`;
}
