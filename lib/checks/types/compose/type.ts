/**
 * Check type `compose`: a project of Docker Compose. It is a second kind of service, whose files change and roll
 * back as those of `service` do.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { CHECK_TIMEOUT_MS } from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import { isSubscriber } from "../../../model/change_groups.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  type ProbeOutcome,
  required,
  withDefault,
} from "../../check_type.ts";
import { BOOLEAN, type Kind, listOf, NAME, PATH } from "../../fields/kinds.ts";
import { discoverProject } from "../../probes/compose/discover.ts";
import { findNameClash, type NameClash } from "../../probes/compose/name_clash.ts";
import { isProjectDown } from "../../probes/compose/outage.ts";
import { requireCompose } from "../../probes/compose/version.ts";
import { identifyClient, withRemainingTime } from "../../probes/docker/client.ts";
import { formatConfigCommand, type ProjectSpec } from "../../probes/compose/spec.ts";
import {
  listDoubts,
  listFaults,
  listIgnoredPulls,
  listRunning,
  listUnknownProfiles,
} from "../../probes/compose/faults.ts";
import {
  matchesFiles,
  type Project,
  readProject,
  rememberProject,
  trackDeactivated,
  type UnreadProject,
} from "../../probes/compose/project.ts";
import { COMPOSE_REPAIR, nameProject, planRepair, readSpec, type SeenProject } from "./repair.ts";

/** The interval at which a project that is starting is read again. */
const START_POLL_MS = 2_000;

function composeName(pattern: string, expected: string): Kind<string> {
  return {
    name: "name",
    schema: { type: "string", pattern },
    read(value) {
      const name = NAME.read(value);
      if (new RegExp(pattern).test(name)) return name;
      throw new UsageError(`is ${quote(name)}; expected ${expected}`);
    },
  };
}

const FIELDS = {
  path: required(
    listOf(PATH),
    "The Compose file, followed by any override files. Compose finds no other file by itself, " +
      "apart from `.env` in the project directory.",
  ),
  env_file: optional(
    listOf(PATH),
    "The files with the variables of the Compose files, in place of `.env`, as with `--env-file`.",
  ),
  project_directory: optional(
    PATH,
    "The directory that relative paths start from. By default, it is that of the first file.",
  ),
  profiles: optional(listOf(NAME), "The profiles to activate."),
  project: optional(
    composeName("^[a-z0-9][a-z0-9_-]*$", 'lower-case letters, digits, "-" and "_"'),
    "The name of the project, if it is not the one that Compose would choose.",
  ),
  running: withDefault(BOOLEAN, {
    default: true,
    summary: "If false, no container may run. The repair stops them, and removes nothing.",
  }),
  allow_restarts: optional(
    listOf(composeName("^[A-Za-z0-9._-]+$", "the name of a service")),
    "The services that exit and are restarted by design, as in `service`.",
  ),
  repair: withDefault(BOOLEAN, {
    default: false,
    summary: "If true, the repair pulls missing images, brings the project up, and removes " +
      "the containers of services that have left the file.",
  }),
  reload_after: optional(
    listOf(NAME),
    "Names of the checks of further files that Compose reads, such as included ones, or a service's `env_file`. They " +
      "change and roll back with the project. The checks of `.env` and of the fields `path` and `env_file` are added " +
      "automatically. Requires `repair`.",
  ),
  restart_after: optional(
    listOf(NAME),
    "Like `reload_after`, but the services that mount a changed file also restart. If " +
      "neither Compose nor a mount uses the file, all services restart. The checks of files that are " +
      "mounted alone are added automatically, also if they have an `action`.",
  ),
};

/** The definition of `compose`. */
export const COMPOSE: CheckType = defineCheckType({
  name: "compose",
  summary: "Passes if the containers of a Docker Compose project match its files, run, and are " +
    "not unhealthy.",
  fields: FIELDS,
  readsFiles: () => true,
  // A Compose file can read any file, and reach the network.
  runs: { program: "user", formatCommand: (fields) => formatConfigCommand(readSpec(fields)) },
  conflictIn(fields) {
    if (!isSubscriber({ fields }) || fields.repair === true) return undefined;
    const field = "restart_after" in fields ? "restart_after" : "reload_after";
    return { field, message: 'needs "repair: true"' };
  },
  addition: {
    fieldsOf: (path) => ({ path }),
    observed: [],
    discover: (fields, context) => discoverProject(readSpec(fields).paths[0]!, context),
  },
  comparedWith: {
    tools: ["Docker 26 with Compose 2.26 and 5.5"],
    notTried: ["rootless Docker", "Podman and Swarm, which are not supported"],
  },
  repair: {
    ...COMPOSE_REPAIR,
    probe: (_fields, { seen }) => Promise.resolve(seen),
    plan: (_fields, seen) => planRepair(seen as SeenProject),
  },
  example: { path: "/srv/shop/compose.yaml" },
  async probe(_fields, whole, given) {
    const context = withRemainingTime(whole);
    const spec = readSpec(given);
    const project = await readStarted(spec, context);
    const clash = project.config && spec.mayRun
      ? await findNameClash(project.config, context)
      : undefined;
    context.keepSeen?.({ project, clash } satisfies SeenProject);
    if (isProjectDown(project)) context.isDown?.();
    const outcome = judge(project, {
      deactivated: project.config ? await trackDeactivated(project, context) : [],
      repairs: given.repair === true,
      clash,
    });
    // Otherwise its containers have shown that Compose works.
    if (project.config && outcome.status !== "pass") await requireCompose(context);
    return outcome;
  },
});

/** Reads a project, and waits for up to half of the check's timeout while it is starting. */
async function readStarted(
  spec: ProjectSpec,
  context: ProbeContext,
): Promise<Project | UnreadProject> {
  const { clock } = context.host.services;
  const untilMs = clock.nowMs() + (context.timeoutMs ?? CHECK_TIMEOUT_MS) / 2;
  let isRepaired = context.followsAction && spec.mayRun;
  for (;;) {
    context.docker?.beginCheck(await identifyClient(context));
    const project = await readProject(spec, context);
    if (project.config === undefined) return project;
    const containers = project.services.flatMap((service) => service.containers);
    const isComplete = matchesFiles(project);
    if (isComplete || isRepaired) await rememberProject(project, context);
    if (isRepaired && !isComplete) {
      // What the repair has left is now only doubtful.
      isRepaired = false;
      continue;
    }
    if (!spec.mayRun || !containers.some(({ isStarting }) => isStarting)) return project;
    if (clock.nowMs() + START_POLL_MS >= untilMs) {
      context.isStarting?.();
      return project;
    }
    context.stalled?.();
    await context.host.inspect(`sleep ${START_POLL_MS / 1_000}`, context);
  }
}

function describeUnread({ spec, missing, directory }: UnreadProject): string {
  if (missing) return `${missing} does not exist`;
  if (directory) return `${directory} is a directory; "path" must name the Compose file`;
  // Compose's own words may quote a secret.
  return `Compose rejects its files; to see why, run: ${formatConfigCommand(spec)} --quiet`;
}

function judge(
  project: Project | UnreadProject,
  { deactivated, repairs, clash }: {
    readonly deactivated: readonly string[];
    readonly repairs: boolean;
    readonly clash: NameClash | undefined;
  },
): ProbeOutcome {
  const { spec } = project;
  const describe = (clauses: readonly string[]) => `${nameProject(spec)}: ${clauses.join("; ")}`;
  if (project.config === undefined) {
    const isDown = project.containers.every(({ status }) => ["exited", "created"].includes(status));
    if (project.missing && !spec.mayRun && isDown) return { status: "pass" };
    return { status: "fail", reason: describe([describeUnread(project)]) };
  }
  const faults = spec.mayRun
    ? listFaults(project)
    : listRunning(project).map((name) => `${name} runs, expected stopped`);
  if (faults.length > 0) return { status: "fail", reason: describe(faults) };
  const doubts = [
    ...clash ? [clash.reason] : [],
    ...listUnknownProfiles(project),
    ...spec.mayRun ? listDoubts(project) : [],
    ...spec.mayRun && repairs ? listIgnoredPulls(project) : [],
    ...deactivated.map((name) =>
      `${name} still runs, although its profile is no longer active; stop it`
    ),
  ];
  if (doubts.length === 0) return { status: "pass" };
  return { status: "warning", noAction: true, reason: describe(doubts) };
}
