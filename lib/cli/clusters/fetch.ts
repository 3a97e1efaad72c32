/**
 * `fetch` on several clusters: the copies go to `FOLDER/CLUSTER/MEMBER`.
 * @module
 */
import type { DownloadFolder } from "../../base/platform/downloads.ts";
import type { ContextOf } from "../commands/context.ts";
import { deriveContext } from "../commands/derived_context.ts";
import type { ChangePlanner } from "../commands/planned_change.ts";
import { listSites } from "./each_cluster.ts";
import { changeWithOutputs, indentBelow, printWithVerdict } from "./outputs.ts";
import { selectSites } from "./selection.ts";

/** Fetches from all clusters at once. Returns the exit code. */
export async function fetchFromClusters(
  context: ContextOf<"fetch">,
  planner: ChangePlanner,
): Promise<number> {
  const { secondArgument: path = "" } = context.settings;
  // Let the planner raise its usage error for the missing folder.
  if (path === "") return await (await planner(context)).send();
  const selection = await selectSites(context, listSites(context));
  const folder = await context.openDownloadFolder(path);
  const planInFolder: ChangePlanner = (own) => {
    const cluster = own.settings.cluster!;
    return planner(deriveContext(own, {
      settings: { ...own.settings, secondArgument: `${path.replace(/\/+$/, "")}/${cluster}` },
      openDownloadFolder: () => Promise.resolve(subfolderOf(folder, cluster)),
    }));
  };
  const parts = await changeWithOutputs(
    context,
    { ...selection, planner: planInFolder },
    indentBelow,
  )
    .finally(() => folder.close());
  return printWithVerdict(context, parts);
}

function subfolderOf(folder: DownloadFolder, cluster: string): DownloadFolder {
  return {
    create: (member, name) => folder.create(cluster, `${member}/${name}`),
    createDirectory: (member, name) => folder.createDirectory(cluster, `${member}/${name}`),
    has: (member, name) => folder.has(cluster, `${member}/${name}`),
    close() {},
  };
}
