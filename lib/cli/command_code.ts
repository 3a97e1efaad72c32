/**
 * Joins each command of `definitions/` with its code, which is loaded only when the command runs. The
 * table compiles only if it has every command, and if no code reads a setting that its command lacks.
 * @module
 */
import type { ContextOf } from "./commands/context.ts";
import type { ChangePlanner, PlannedChange } from "./commands/planned_change.ts";
import type { CommandName } from "./definitions/groups.ts";

/** Imports the functions of a command, which take the context `C`. A command has either `run` or `plan`. */
export interface CodeLoaders<C> {
  /** The function that runs the command, and returns its exit code. */
  readonly run?: () => Promise<(context: C) => number | Promise<number>>;
  /** The function that plans a change, which is then sent. */
  readonly plan?: () => Promise<(context: C) => Promise<PlannedChange>>;
  /** The function that runs the command on several clusters. Required with `onClusters`. */
  readonly clusters?: () => Promise<(context: C, planner: ChangePlanner) => Promise<number>>;
}

/** The code of each command, in alphabetical order. */
export const COMMAND_CODE: { readonly [Name in CommandName]: CodeLoaders<ContextOf<Name>> } = {
  accept: { run: async () => (await import("./commands/watch/silence.ts")).mark },
  ack: { run: async () => (await import("./commands/watch/silence.ts")).mark },
  add: { run: async () => (await import("./commands/add.ts")).add },
  apply: {
    plan: async () => (await import("./commands/schedules/apply.ts")).planApply,
    clusters: async () => (await import("./clusters/apply.ts")).applyToClusters,
  },
  cancel: { run: async () => (await import("./commands/batches/cancel.ts")).cancel },
  check: {
    plan: async () => (await import("./commands/check_file.ts")).planCheck,
    clusters: async () => (await import("./clusters/batches.ts")).sendToClusters,
  },
  completion: { run: async () => (await import("./completion/scripts.ts")).completion },
  connect: { run: async () => (await import("./commands/connect.ts")).connect },
  convert: { run: async () => (await import("./commands/check_file.ts")).convert },
  copy: {
    plan: async () => (await import("./commands/batches/copy.ts")).planCopy,
    clusters: async () => (await import("./clusters/batches.ts")).sendToClusters,
  },
  deploy: {
    plan: async () => (await import("./commands/deploy/deploy.ts")).planDeploy,
    clusters: async () => (await import("./clusters/apply.ts")).deployToClusters,
  },
  deployments: { run: async () => (await import("./commands/deploy/deployments.ts")).deployments },
  facts: {
    run: async () => (await import("./commands/members/list_members.ts")).facts,
    clusters: async () => (await import("./clusters/lists.ts")).showClustersFacts,
  },
  fetch: {
    plan: async () => (await import("./commands/fetch.ts")).planFetch,
    clusters: async () => (await import("./clusters/fetch.ts")).fetchFromClusters,
  },
  forget: { run: async () => (await import("./commands/members/forget.ts")).forget },
  help: { run: async () => (await import("./commands/help.ts")).help },
  history: {
    run: async () => (await import("./commands/watch/status.ts")).history,
    clusters: async () => (await import("./clusters/lists.ts")).showClustersHistory,
  },
  init: { run: async () => (await import("./commands/members/setup.ts")).init },
  join: { run: async () => (await import("./commands/members/setup.ts")).join },
  "join-token": { run: async () => (await import("./commands/members/setup.ts")).joinToken },
  keygen: { run: async () => (await import("./commands/keygen.ts")).keygen },
  keys: { run: async () => (await import("./commands/keys.ts")).keys },
  leave: { run: async () => (await import("./commands/members/leave.ts")).leave },
  "list-members": {
    run: async () => (await import("./commands/members/list_members.ts")).listMembers,
    clusters: async () => (await import("./clusters/lists.ts")).listClustersMembers,
  },
  "local-check": { run: async () => (await import("./commands/local_check.ts")).localCheck },
  maintenance: { run: async () => (await import("./commands/watch/silence.ts")).maintenance },
  notify: { run: async () => (await import("./commands/watch/notify.ts")).notify },
  patch: {
    plan: async () => (await import("./commands/batches/patch.ts")).planPatch,
    clusters: async () => (await import("./clusters/batches.ts")).sendToClusters,
  },
  pause: { run: async () => (await import("./commands/batches/pause.ts")).pause },
  plan: {
    plan: async () => (await import("./commands/deploy/plan.ts")).planPlan,
    clusters: async () => (await import("./clusters/apply.ts")).deployToClusters,
  },
  reboot: {
    plan: async () => (await import("./commands/batches/reboot.ts")).planReboot,
    clusters: async () => (await import("./clusters/batches.ts")).sendToClusters,
  },
  render: { run: async () => (await import("./commands/render.ts")).render },
  results: { run: async () => (await import("./commands/batches/results.ts")).results },
  resume: { run: async () => (await import("./commands/batches/results.ts")).resume },
  rollback: { plan: async () => (await import("./commands/deploy/rollback.ts")).planRollback },
  run: {
    plan: async () => (await import("./commands/batches/run.ts")).planRun,
    clusters: async () => (await import("./clusters/batches.ts")).sendToClusters,
  },
  schedule: {
    run: async () => (await import("./commands/schedules/schedule.ts")).schedule,
    clusters: async () => (await import("./clusters/lists.ts")).listClustersSchedules,
  },
  secret: { run: async () => (await import("./commands/secrets/secret.ts")).secret },
  silence: {
    run: async () => (await import("./commands/watch/silence.ts")).silence,
    clusters: async () => (await import("./clusters/silences.ts")).silenceClusters,
  },
  status: {
    run: async () => (await import("./commands/watch/status.ts")).status,
    clusters: async () => (await import("./clusters/status.ts")).showClustersStatus,
  },
  tags: { run: async () => (await import("./commands/members/tags.ts")).tags },
  token: { run: async () => (await import("./commands/token.ts")).token },
  ui: { run: async () => (await import("./commands/watch/ui.ts")).ui },
  validate: { run: async () => (await import("./commands/validate.ts")).validate },
  // The parser answers, so that nothing more is loaded.
  version: {},
};
