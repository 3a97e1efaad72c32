/**
 * Finds a service that joins the network of another Compose project under the name of one of that project's services.
 * Docker's DNS would give both for that name, and the guest would get a share of the owner's requests.
 *
 * Two guests may have the same name, as is usual behind a proxy that finds its containers by their labels.
 * @module
 */
import type { ProbeContext } from "../../probe_context.ts";
import { inspectObjects, LABEL } from "../docker/containers.ts";
import type { ProjectConfig } from "./config.ts";
import { readContainers } from "./containers.ts";

/** A guest of a network that has the name of a service of its owner. */
export interface NameClash {
  readonly service: string;
  /** One clause that says what is wrong, and what to do. */
  readonly reason: string;
}

/** Docker is asked only if a network may belong to another project. Rejects with `HostError`. */
export async function findNameClash(
  config: ProjectConfig,
  context: ProbeContext,
): Promise<NameClash | undefined> {
  for (const [key, definition] of Object.entries(config.networks ?? {})) {
    const { name: network = key, external } = definition ?? {};
    const guests = Object.entries(config.services).filter(([, it]) => key in (it.networks ?? {}));
    if (guests.length === 0 || (!external && network === `${config.name}_${key}`)) continue;
    const owner = await findOwner(network, context);
    if (owner === undefined || owner === config.name) continue;
    const { containers } = await readContainers(`project=${owner}`, [], context);
    const taken = containers.map(({ service }) => service);
    for (const [service, { networks, container_name: container }] of guests) {
      // Docker's DNS ignores case.
      const name = [service, container, ...networks![key]?.aliases ?? []]
        .flatMap((own) => taken.find((it) => it.toLowerCase() === own?.toLowerCase()) ?? [])[0];
      if (name === undefined) continue;
      const reason = `${service} joins the network ${key} under the name of the service ${name} ` +
        `of the project ${owner}, and takes a share of its requests; give it another name`;
      return { service, reason };
    }
  }
  return undefined;
}

/** The project that has created a network, if one has. */
async function findOwner(network: string, context: ProbeContext): Promise<string | undefined> {
  const found = (await inspectObjects([network], context, "network")).get(network);
  const { Labels } = (found ?? {}) as { readonly Labels?: Record<string, string> | null };
  return Labels?.[`${LABEL}.project`];
}
