/**
 * Finds out how a running Compose project was started, for `gcheck add`.
 * @module
 */
import { dirname } from "@std/path";
import { HostError } from "../../../base/errors.ts";
import type { FieldValues, ProbeContext } from "../../probe_context.ts";
import { readConfig } from "./config.ts";
import { readContainers } from "./containers.ts";
import { listExisting } from "./origin.ts";

/** The fields that select a project, where they are needed beside one file. Rejects with `HostError`. */
export async function discoverProject(path: string, context: ProbeContext): Promise<FieldValues> {
  const { containers: all } = await readContainers("project", [], context);
  const containers = all.filter(({ files }) => files.includes(path));
  const [name, second] = new Set(containers.map(({ project }) => project));
  if (name === undefined) throw new HostError("no container comes from that file");
  if (second !== undefined) {
    throw new HostError(`the projects ${name} and ${second} use that file; write their checks`);
  }
  const longest = containers.map(({ files }) => files).sort((a, b) => b.length - a.length)[0]!;
  const paths = await listExisting(longest, context);
  if (!paths.includes(path)) return {};
  const { folder = dirname(paths[0]!), envFiles: given } = containers[0]!;
  const envFiles = given.some((it) => it !== `${folder}/.env`) ? given : undefined;
  const spec = { paths, profiles: [], restarting: [], mayRun: true, envFiles, folder };
  const plain = await readConfig(spec, context);
  const others = containers.filter(({ service, status }) =>
    status === "running" && !plain?.services[service]
  );
  const whole = others.length > 0
    ? await readConfig({ ...spec, profiles: ["*"] }, context)
    : undefined;
  const profiles = new Set(
    others.flatMap(({ service }) => whole?.services[service]?.profiles?.[0] ?? []),
  );
  return {
    ...paths.length > 1 && { path: paths },
    ...envFiles && { env_file: [...envFiles] },
    ...folder !== dirname(paths[0]!) && { project_directory: folder },
    ...plain?.name !== name && { project: name },
    ...profiles.size > 0 && { profiles: [...profiles].sort() },
  };
}
