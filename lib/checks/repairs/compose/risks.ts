/**
 * Says which changes of a Compose project are refused, and which risks the others have.
 * @module
 */
import { listOneShots, nameImage, type ProjectConfig } from "../../probes/compose/config.ts";
import type { ComposeContainer } from "../../probes/compose/containers.ts";
import { findUnknownKey } from "../../probes/compose/keys.ts";
import type { Project, ProjectService } from "../../probes/compose/project.ts";
import { describeDifference, type ProjectResource } from "../../probes/compose/resources.ts";
import { findStartFirstObstacle, wantsStartFirst } from "./start_first.ts";

/** A tag without a digit, such as `latest` or `stable`, is meant to move. */
const MOVING_TAG = /:[^\d/:$]+$/;

/** Such as ` (warning: a rollback cannot restore the data of db)`; empty if there is nothing to say. */
export function describeRisks(
  config: ProjectConfig,
  containers: readonly ComposeContainer[],
  renamedNetworks: readonly string[] = [],
): string {
  const lost = Object.entries(config.services).flatMap(([name, { image, build, volumes = [] }]) => {
    const hasData = volumes.some(({ type, read_only }) => type !== "tmpfs" && !read_only);
    const getsImage = image !== undefined && !image.includes("$") &&
      containers.some((each) => each.service === name && each.image.name !== image);
    return [
      ...build ? [`the image that ${name} builds`] : [],
      // A tag is empty until `.env` has its variable.
      ...!build && !/\$|:$/.test(image ?? "") && MOVING_TAG.test(nameImage(config, name))
        ? [`the image of ${name}, whose tag has no version`]
        : [],
      ...hasData && getsImage && !listOneShots(config).includes(name)
        ? [`the data of ${name}, which gets another image`]
        : [],
    ];
  });
  const oneShots = containers.length > 0 ? listOneShots(config) : [];
  const unknownKey = findUnknownKey(config);
  const risks = [
    ...lost.length > 0 ? [`a rollback cannot restore ${lost.join(", or ")}`] : [],
    ...Object.entries(config.services).filter(([, service]) => wantsStartFirst(service))
      .flatMap(([name, { volumes = [], networks = {}, healthcheck }]) => [
        ...unknownKey
          ? [`a later replacement of ${name} is refused: ${describeGap(unknownKey)}`]
          : [],
        ...renamedNetworks.filter((key) => key in networks).slice(0, 1)
          .map((key) => `${name} stops first, because the network ${key} gets another name`),
        ...containers.filter(({ service }) => service === name)
          .flatMap(({ anonymousVolumes }) => anonymousVolumes).slice(0, 1).map((path) =>
            `${name} stops first, to keep its anonymous volume ${path}; for start-first, mount a named volume or a tmpfs there`
          ),
        ...volumes.some(({ type, read_only }) => type !== "tmpfs" && !read_only)
          ? [`with start-first, the old and the new ${name} write to their volumes at once`]
          : [],
        ...!healthcheck || healthcheck.disable
          ? [
            `${name} has start-first but no healthcheck in the file, so it may get requests too early`,
          ]
          : [],
      ]),
  ];
  // Each release with a migration has this remark. As a warning, it would teach users to skip the others.
  const remarks = [
    ...oneShots.slice(0, 1)
      .map((name) => `a rollback runs the old one-shot services again, such as ${name}`),
    ...risks.length > 0 ? [`warning: ${risks.join("; ")}`] : [],
  ];
  return remarks.length === 0 ? "" : ` (${remarks.join("; ")})`;
}

/** Why a plan refuses the `start-first` of a service; `undefined` if it refuses none. */
export function findStartFirstRefusal({ services }: ProjectConfig): string | undefined {
  return Object.entries(services).values().map(([name, service]) => {
    const obstacle = wantsStartFirst(service) && findStartFirstObstacle(service);
    return obstacle ? `${name} cannot have start-first with ${obstacle}` : undefined;
  }).find(Boolean);
}

function describeGap(unknownKey: string): string {
  return `start-first is not possible while ${unknownKey}`;
}

/** Why a change is refused whose whole `up` would stop one of the `renewed` services first; `undefined` if it is not. */
export function findGapRefusal(
  { unknownKey }: Project,
  renewed: readonly ProjectService[],
): string | undefined {
  const service = renewed.find(({ config }) => wantsStartFirst(config));
  if (unknownKey === undefined || service === undefined) return undefined;
  return `${service.name} would stop, because ${describeGap(unknownKey)}; ` +
    "remove that key, or remove start-first to accept the gap";
}

/** The name of a container in a network that is not one of the project's services. */
export function findForeignContainer(
  { services, orphans }: Project,
  { attached }: ProjectResource,
): string | undefined {
  const own = [...services.flatMap(({ containers }) => containers), ...orphans].map(({ id }) => id);
  return attached.entries().find(([id]) => !own.includes(id))?.[1];
}

/**
 * Why the changed networks and volumes of a project cannot be replaced; `undefined` if they can. `raw` is the
 * configuration with its variables, if the plan may not have known their new values.
 */
export function findResourceRefusal(project: Project, raw?: ProjectConfig): string | undefined {
  return project.changedResources.values().map((resource) => {
    const { kind, key } = resource;
    const difference = describeDifference(resource);
    if (kind === "volume") {
      return `${difference}, and is never removed; give the new one another name, and copy the data`;
    }
    const foreign = findForeignContainer(project, resource);
    if (foreign !== undefined) {
      return `${difference}, but the container ${foreign} uses it; ` +
        "disconnect that, or give the network another name";
    }
    return JSON.stringify(raw?.networks?.[key] ?? {}).includes("$")
      ? `${difference}, but no plan can show that outage for a network with variables; give it another name`
      : undefined;
  }).find(Boolean);
}
