/**
 * The commands that plan and deploy a fleet file or a role.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import { anyText } from "../flag_values.ts";
import { defineCommand } from "./command.ts";
import { NO_DAEMON } from "./exit_codes.ts";
import { JUDGING, SCHEDULE_FLAGS } from "./schedules.ts";
import { ASKING, FORCING, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The interval of a role that becomes a new schedule. */
export const ROLE_EVERY_MS = 300_000;
/** The default of `-canary-watch`. */
export const CANARY_WATCH_MS = 60_000;
/** With `-stage-delay`, the longest time for which the last stage is watched. */
export const LAST_WATCH_MS = 30_000;

const { "batch-size": _size, "stage-delay": _delay, ...SETTINGS } = SCHEDULE_FLAGS;

/** The flags that turn a role into a schedule. A fleet file uses keys instead, and takes only `-var`. */
export const ROLE_FLAGS = {
  name: {
    field: "name",
    brief: "name of the schedule of a role",
    value: anyText("NAME"),
    unset: "the name of the file, without its extension",
    meaning: "The name of the schedule that is created from the role.",
  },
  ...shared("format", "var", "vars", "vars-inline"),
  ...SETTINGS,
  every: {
    ...SETTINGS.every,
    unset: `the interval of the existing schedule, or ${formatDuration(ROLE_EVERY_MS)} for a new ` +
      "schedule",
  },
} as const;

const SELECTING = {
  only: {
    field: "onlySchedules",
    brief: "only these schedules of the file",
    value: {
      placeholder: "SCHEDULE,…",
      parse: (text: string): readonly string[] => text.split(","),
      join: (lists: readonly (readonly string[])[]): readonly string[] => lists.flat(),
    },
    unset: "all schedules of the file",
    meaning: "Take only these schedules of the fleet file, and the secrets that they use.",
  },
  prune: {
    field: "prunes",
    brief: "remove schedules that are not in the file",
    on: true,
    meaning: "Also remove the schedules that this fleet file has deployed, and no longer lists. " +
      "If the file has a `secrets` section, the same applies to its secrets. Secrets that you " +
      "set with `gcheck secret set` stay. A file without a `name` is refused if it cannot tell " +
      "its own schedules from those of another fleet file.",
  },
} as const;

/** `-canary-watch`, which is also a key of a fleet file. */
export const CANARY_WATCH = {
  field: "canaryWatchMs",
  brief: "how long to watch the canary",
  value: SHARED_FLAGS["stage-delay"].value,
  unset: `the value in the fleet file, or else ${formatDuration(CANARY_WATCH_MS)}`,
  meaning: "How long `deploy` watches the canary if its change has started a service or a " +
    "container, or has run an action. The last stage is then watched for half of that time, and " +
    "the stages in between are not watched. It cannot be combined with -stage-delay.",
} as const;

/** Raises `UsageError` if both flags or keys for the watch are given. */
export function checkWatchFlags(
  given: { has(name: "canary-watch" | "stage-delay"): boolean },
): void {
  if (!given.has("canary-watch") || !given.has("stage-delay")) return;
  throw new UsageError(
    "-canary-watch cannot be combined with -stage-delay, which watches every stage: give only one",
  );
}

/** The flags that `deploy` and `rollback` share. */
const ROLLING = {
  yes: {
    field: "isConfirmed",
    brief: "do not ask for confirmation",
    shorthand: { name: "y", text: "true" },
    on: true,
    meaning: "Do not ask for confirmation on a terminal.",
  },
  force: {
    field: "forces",
    brief: "deploy despite a known mistake",
    on: true,
    meaning:
      "Deploy in the following cases, in which gcheck would otherwise stop. It prints each " +
      "one that it accepts, or says that it was not needed. A change that fails is still rolled " +
      "back.\n" +
      "- A new or changed check has a known mistake, or a near miss in a condition.\n" +
      "- A new target looks like a typo, such as `rloe=web` or `role=`, or no longer selects any " +
      "member, or a fleet file omits the target of a stored schedule.\n" +
      "- A role would replace the schedule of another file, and leave all its members.\n" +
      "- Two schedules would contradict each other, also after a rollback.\n" +
      "- Your change adds a step that the plan marks as `cannot work`, or a member lacks a secret.\n" +
      "- A member outside the target refuses your key. It then keeps the old version.\n" +
      "- No member can test the change, for example because all are down. The schedule is " +
      "then stored untested.\n" +
      "- A member that got this version from a deploy which did not succeed is down, or in " +
      "maintenance.",
  },
  ...JUDGING,
  "batch-size": {
    ...SHARED_FLAGS["batch-size"],
    brief: "members in each stage",
    meaning: "Change N members at a time, or N percent of the members. You can give a list " +
      "of sizes, of which the last one repeats: `1,10%,50%` changes one member, then 10%, " +
      "and then 50% at a time.",
    tradeOff: undefined,
    unset: "the value in the fleet file, or else `1,25%`",
  },
  "canary-watch": CANARY_WATCH,
  "stage-delay": {
    ...SHARED_FLAGS["stage-delay"],
    brief: "how long to watch every stage",
    meaning: "How long to watch each stage for failures before the next one starts, whatever it " +
      "has changed. The first stage is watched even if it is the only stage. The last stage is " +
      `watched for at most ${formatDuration(LAST_WATCH_MS)}, if -canary-watch would watch it.`,
    unset: "the value in the fleet file, or else -canary-watch applies",
  },
  "confirm-canary": {
    field: "confirmsCanary",
    brief: "ask again after the canary",
    on: true,
    meaning:
      "Ask again after the canary of each schedule has passed. If you answer no, the change is rolled back. Needs a terminal.",
  },
} as const;

const ABOUT_FILE = "FILE is a fleet file or a role. A role becomes one schedule, which is named " +
  "after the file. If that schedule already exists, it keeps its current settings, such as its " +
  "interval, and the flags that you give override them. It also keeps the values of -var, but " +
  "give -vars again each time. If the schedule is new and gcheck is not running on a terminal, as in " +
  "a script, you must select the members with -target or -nodes. With a fleet file, -var " +
  "overrides that variable in each schedule that uses it.";

/** The commands, in the order in which help lists them. */
export const DEPLOY_COMMANDS = {
  plan: defineCommand({
    brief: "preview a deploy",
    summary: "show what deploy would change on the members, without changing anything (a dry run)",
    details: `${ABOUT_FILE}\n\n` +
      "The plan shows the diffs of files, package changes, service restarts and drift. If you " +
      "have removed a check, the plan also lists what would stay on the members but no longer be " +
      "managed, such as a file or a package. To make the plan, the members run the checks, but " +
      "no repairs or actions. If your token has only view permissions, the members run nothing, " +
      "and gcheck only compares FILE with the schedules that are stored in the cluster.",
    exitCodes: {
      0: "The plan can be deployed.",
      1: "`deploy` would refuse the plan, a step cannot work, or you gave -strict and something would change.",
      2: "The command line or a file is invalid.",
      3: "A member is down. With -strict, the code is also 3 if gcheck " +
        "cannot tell whether a schedule would change, because some of its values are hidden " +
        "from your token.",
      4: NO_DAEMON,
    },
    examples: ["plan fleet.yaml", "plan web.yaml -target role=web", "plan fleet.yaml -strict"],
    argument: "FILE",
    completes: "files",
    onClusters: "change",
    describesSchedule: true,
    flags: {
      strict: {
        ...SHARED_FLAGS.strict,
        brief: "exit with 1 if anything would change",
        meaning: "Exit with code 1 if anything would change.",
      },
      ...FORCING,
      ...SELECTING,
      ...ROLE_FLAGS,
      ...shared("unset-var", "sign", "trusted-keys", "v"),
      ...ASKING,
    },
  }),
  deploy: defineCommand({
    brief: "roll out a role or fleet",
    advisesOnSigterm: true,
    summary: "show the plan, roll it out to a canary and then in stages, and roll back on failure",
    details: `${ABOUT_FILE}\n\n` +
      "The schedules of a fleet file are deployed one after another. A member that is down or " +
      "silenced is skipped, and gets the change later. A schedule with -job or -cron has " +
      "stages only with -batch-size. Otherwise it is stored, and runs when it is due, which may be at once. " +
      "If the command is interrupted, run it again to continue.",
    exitCodes: {
      0: "Everything is deployed, so a new plan would show no changes.",
      1: "The deployment failed or was refused.",
      2: "The command line or a file is invalid. Nothing was sent.",
      3: "The deployment is incomplete, because a member is down, silenced or too old, or a schedule is " +
        "paused.",
      4: NO_DAEMON,
    },
    examples: [
      "deploy fleet.yaml",
      "deploy web.yaml -target role=web",
      "deploy fleet.yaml -yes -canary-watch 20s",
      "deploy fleet.yaml -yes -batch-size 1,50% -stage-delay 5m",
    ],
    argument: "FILE",
    completes: "files",
    onClusters: "change",
    describesSchedule: true,
    watchesStages: true,
    validate: ({ given }) => checkWatchFlags(given),
    flags: {
      ...ROLLING,
      "keep-canary": {
        field: "keepsCanary",
        brief: "let not even -force skip a failed member",
        on: true,
        meaning:
          "Even with -force, give a version no other canary while a member that has failed " +
          "with it is down or in maintenance.",
      },
      ...SELECTING,
      ...ROLE_FLAGS,
      ...shared("unset-var", "comment", "sign", "trusted-keys", "v"),
      ...ASKING,
    },
  }),
  deployments: defineCommand({
    brief: "list past deploys",
    summary: "list the last 100 deployments, or show the stages and changes of one",
    details: "Every member has the list, which names the user and the key that has signed. " +
      "With an ID, the command shows the stages of each schedule, " +
      "and to an admin token also a diff. It never shows the lines of a confidential file.",
    exitCodes: {
      0: "The deployments were shown.",
      2: "The command line is invalid, or there is no such deployment.",
      4: NO_DAEMON,
    },
    examples: ["deployments", "deployments 4f9k2xq"],
    argument: "[ID]",
    flags: { ...shared("v"), ...ASKING },
  }),
  rollback: defineCommand({
    brief: "deploy an older version",
    advisesOnSigterm: true,
    summary: "deploy the stored versions of an earlier deployment, with a plan and a canary",
    details:
      "With a SCHEDULE, the command goes back one version, and one more each time that you " +
      "repeat it. With -to, it restores the versions of that deployment, however often you " +
      "repeat it. With neither, it offers to take back the last deployment, which needs a " +
      "terminal. It needs no local files, restores no secret, and removes no schedule.\n\n" +
      "Without -batch-size, -canary-watch and -stage-delay, it uses those of the deployment that " +
      "it takes back. Members that are failing come first.",
    exitCodes: {
      0: "The older versions are deployed.",
      1: "The rollback failed, or its plan was refused.",
      2: "The command line is invalid, or the version is gone or conflicts with another " +
        "schedule. Or the last deployment is rolled back already, or has changed only a " +
        "secret. Nothing was sent.",
      3: "The rollback is incomplete, because a member is down, silenced or too old, or a schedule is " +
        "paused.",
      4: NO_DAEMON,
    },
    examples: ["rollback web", "rollback -to 4f9k2xq -yes"],
    argument: "[SCHEDULE]",
    completes: "schedules",
    watchesStages: true,
    validate: ({ given }) => checkWatchFlags(given),
    flags: {
      to: {
        field: "rollsBackTo",
        brief: "the deployment to return to",
        value: anyText("ID"),
        unset: "the version before the current one",
        meaning: "Restore the versions of this deployment from `gcheck deployments`.",
      },
      "dry-run": {
        ...SHARED_FLAGS["dry-run"],
        meaning: "Only show the plan, as `gcheck plan` does.",
      },
      ...ROLLING,
      ...shared("comment", "sign", "trusted-keys", "v"),
      ...ASKING,
    },
  }),
};
