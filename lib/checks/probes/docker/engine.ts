/**
 * The frequent readings of Docker, through the API of its engine: that spares a start of `docker` for each.
 *
 * Each function resolves with `undefined` if the engine cannot be reached in this way, or gives an unusual answer.
 * The caller then asks `docker`, which also has the words for the error. They reject with `DockerTimeoutError`.
 * @module
 */
import type { ProbeContext } from "../../probe_context.ts";
import { askEngine, parseOutput } from "./client.ts";

/** By the type of an object: its path, in the order in which `docker inspect` tries the types. */
const OBJECT_PATHS = {
  container: (name: string) => `/containers/${name}/json`,
  image: (name: string) => `/images/${name}/json`,
  network: (name: string) => `/networks/${name}`,
  volume: (name: string) => `/volumes/${name}`,
};

/** A name that a path keeps as it is. */
const PLAIN_NAME = /^\w[\w.:@-]*(?:\/\w[\w.:@-]*)*$/;

/** As `docker ps -aq --no-trunc`, for the containers that have all these labels. */
export async function fetchContainerIds(
  labels: readonly string[],
  context: ProbeContext,
): Promise<string[] | undefined> {
  const query = new URLSearchParams({ all: "1", filters: formatFilters({ label: labels }) });
  const answer = await askEngine(`/containers/json?${query}`, context);
  if (answer?.status !== 200) return undefined;
  return parseOutput<{ Id: string }[]>(answer.body).map(({ Id }) => Id);
}

/** As `docker inspect`: those of the objects `names` that exist. */
export async function fetchObjects<T>(
  names: readonly string[],
  type: keyof typeof OBJECT_PATHS | undefined,
  context: ProbeContext,
): Promise<Map<string, T> | undefined> {
  if (!names.every((name) => PLAIN_NAME.test(name))) return undefined;
  const found = new Map<string, T>();
  for (const name of names) {
    for (const formatPath of type ? [OBJECT_PATHS[type]] : Object.values(OBJECT_PATHS)) {
      const answer = await askEngine(formatPath(name), context);
      if (answer?.status === 404) continue;
      if (answer?.status !== 200) return undefined;
      found.set(name, parseOutput<T>(answer.body));
      break;
    }
  }
  return found;
}

/** As `docker events`: one line of JSON for each event that the engine still has, up to the Unix time `until`. */
export async function fetchEvents(
  until: string,
  filters: Readonly<Record<"container" | "event", readonly string[]>>,
  context: ProbeContext,
): Promise<string | undefined> {
  const query = new URLSearchParams({ since: "1", until, filters: formatFilters(filters) });
  const answer = await askEngine(`/events?${query}`, context);
  return answer?.status === 200 ? answer.body : undefined;
}

function formatFilters(filters: Readonly<Record<string, readonly string[]>>): string {
  const used = Object.entries(filters).filter(([, values]) => values.length > 0);
  return JSON.stringify(Object.fromEntries(used));
}
