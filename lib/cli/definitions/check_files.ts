/**
 * The commands that generate, validate and test check files.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { SECRETS_DIRECTORY } from "../../base/secret_paths.ts";
import { DIRECTORY, durationBetween, wordList } from "../../base/flags/value_kinds.ts";
import { EXCLUDE } from "./batches.ts";
import { checkNeededFlag, defineCommand, requireChecks } from "./command.ts";
import { NO_DAEMON } from "./exit_codes.ts";
import { ASKING, FORCING, OUTPUT, READING, shared, SHARED_FLAGS } from "./shared_flags.ts";

const PATHS = wordList({ placeholder: "PATH", split: (text) => text === "" ? [] : [text] });

/** The commands of this group, in the order in which help lists them. */
export const CHECK_FILE_COMMANDS = {
  add: defineCommand({
    brief: "generate checks",
    summary: "generate checks from the current state of this host",
    details: "For each NAME, the command inspects this host, and generates a check that passes " +
      "in the host's current state. For example, `gcheck add service nginx` generates a check " +
      "for the service nginx. If the named item does not exist, the check expects it to be " +
      "absent, and gcheck prints a notice.\n\n" +
      "TYPE is one of file, process, service, compose, package, user, group, port, listening, mount, " +
      "interface, kernel_param, http, dns, cert_file and command.\n\n" +
      "By default, the checks are printed. With -file, they are appended to that file, which is " +
      "created if necessary. The existing content of the file is not changed. No daemon is " +
      "needed, except with -repair.",
    exitCodes: {
      0: "The checks were written.",
      1: "The current state could not be read.",
      2: "The command line is invalid, or the file already has a check with the same name.",
      4: NO_DAEMON,
    },
    examples: ["add -file web.yaml service nginx", "add package nginx curl"],
    argument: "TYPE NAME…",
    maxArguments: Infinity,
    flags: {
      file: {
        ...SHARED_FLAGS.file,
        brief: "check file to append to",
        meaning: "The check file to append to.",
        unset: "stdout",
      },
      format: {
        ...SHARED_FLAGS.format,
        unset: "the format of the file that -file names, or else yaml",
      },
      repair: {
        field: "addsRepairs",
        brief: "write a role that keeps a member as it is",
        on: true,
        meaning: "Describe the member that -nodes names, with checks that repair. TYPE is then " +
          "package, service, compose, user, group or file. The contents of files are saved in `files/` " +
          "beside the check file, and those of confidential files in `secrets/`. This needs a " +
          "daemon, and the permissions of `gcheck fetch`.",
      },
      nodes: {
        ...SHARED_FLAGS.nodes,
        brief: "with -repair: the member to describe",
        meaning: "With -repair: the one member to describe.",
        unset: "none",
      },
      target: {
        ...SHARED_FLAGS.target,
        brief: "with -repair: the members that get the secrets",
        meaning:
          "With -repair: the members that the role is for. The printed commands send the secrets to them.",
        unset:
          "the target of the schedule that is named like the file, or else the described member",
      },
      recursive: {
        field: "addsRecursively",
        brief: "take a folder's files and a link's target",
        on: true,
        meaning:
          "With -repair: also take everything in a named folder, and the target of a named link. " +
          "Each path becomes a check. Paths that the check file already manages are skipped.",
      },
      exclude: EXCLUDE,
      secret: {
        field: "secretPaths",
        brief: "make a secret of this file",
        value: PATHS,
        unset: "the files that seem confidential",
        meaning: "With -repair: make a secret of this file, or of each file in this folder.",
      },
      plain: {
        field: "plainPaths",
        brief: "do not make a secret of this file",
        value: PATHS,
        unset: "none",
        meaning:
          "With -repair: save this file, or each file in this folder, in `files/` even if it seems confidential.",
      },
      ...shared("sign", "server", "cluster", "ca-file", "token-file", "timeout"),
    },
    permissions: { processes: true, files: true },
    validate({ settings }) {
      const { files = [], addsRepairs, targetNodes: nodes, where } = settings;
      if (settings.excluded && !settings.addsRecursively) {
        throw new UsageError("flag -exclude needs -recursive");
      }
      if (addsRepairs ? !nodes || files.length === 0 : nodes || where) {
        throw new UsageError(
          "add needs -repair, -nodes MEMBER and -file FILE together to describe a member",
        );
      }
      if (files.length > 1 || files.includes("-")) {
        throw new UsageError("flag -file: add writes to one file, or to stdout without the flag");
      }
    },
  }),
  validate: defineCommand({
    brief: "check a file's syntax",
    summary: "show every error in a check file or a fleet file, with its position",
    details: "The command sends nothing, and needs no daemon. Each FILE argument is validated " +
      "separately. To validate several files together, as if they were one file, give each of " +
      "them with -file instead.",
    exitCodes: {
      0: "All files are valid.",
      2: "The command line or a file is invalid.",
    },
    examples: ["validate web.yaml", "validate fleet.yaml db.yaml"],
    argument: "[FILE…]",
    maxArguments: Infinity,
    completes: "files",
    flags: { ...READING, ...FORCING, ...OUTPUT },
    validate: requireChecks,
  }),
  "local-check": defineCommand({
    brief: "run checks on this host",
    summary: "run checks on this host only, without repairs, actions or a daemon",
    details: "The command shows the outcome of every check in the file. It is useful for trying " +
      "out a check file before you send it to the cluster.",
    exitCodes: {
      0: "All checks passed.",
      1: "A check had a failure, a warning or an error.",
      2: "The command line or the file is invalid.",
    },
    examples: ["local-check web.yaml", "local-check web.yaml -retry-timeout 1m -output junit"],
    argument: "[FILE]",
    completes: "files",
    flags: {
      ...READING,
      "retry-timeout": {
        field: "retryTimeoutMs",
        brief: "repeat the checks this long, until they pass",
        value: durationBetween({ least: 0, most: 24 * 3_600_000 }),
        default: "0",
        meaning: "Run all checks again and again, until they all pass or this time is over. Only " +
          "the results of the last attempt are printed. With 0, the checks run once.",
      },
      sleep: {
        field: "sleepMs",
        brief: "pause between two attempts",
        value: durationBetween({ least: 0, most: 24 * 3_600_000 }),
        default: "1s",
        meaning: "With -retry-timeout: the pause between two attempts.",
      },
      "secrets-dir": {
        field: "secretsDirectory",
        brief: "directory of the secrets",
        value: DIRECTORY,
        default: SECRETS_DIRECTORY,
        meaning: "The directory that contains the secrets, with one file for each. " +
          "`{{secrets.NAME}}` in a check is replaced by the content of the file NAME.",
      },
      ...shared("quiet", "v"),
      ...OUTPUT,
    },
    permissions: { processes: true },
    validate(line) {
      checkNeededFlag(line.given, "sleep", "retry-timeout");
      requireChecks(line);
    },
  }),
  render: defineCommand({
    brief: "render a template",
    summary: "render the template of a check for one member, and print the result",
    details: "Use this command to preview the file that a member would get from a template. " +
      "Select exactly one member with -nodes, and name the check in one of two ways:\n" +
      "- `SCHEDULE/CHECK` is a check of a schedule in the cluster. This form requires an admin " +
      "token.\n" +
      "- `CHECK` is a check in the local file that you give with -file.\n\n" +
      "Nothing runs on the member. Secrets and the member's environment variables are shown as " +
      "placeholders.",
    exitCodes: {
      0: "The rendered file was printed.",
      1: "The template has an error for this member.",
      2: "The command line or a file is invalid.",
      4: NO_DAEMON,
    },
    examples: ["render -nodes lb-1 lb/conf", "render -nodes web-1 -file web.yaml conf"],
    argument: "[SCHEDULE/]CHECK",
    flags: { ...READING, ...shared("nodes", "v"), ...ASKING },
  }),
  convert: defineCommand({
    brief: "convert Goss files",
    summary: "convert check files or Goss files to one check file in YAML",
    details: "The command prints the checks to stdout, with all includes expanded. It leaves " +
      "variables such as `{{vars.x}}` as they are. However, the template expressions of a Goss " +
      "file are replaced by their values. No daemon is needed.",
    exitCodes: {
      0: "The checks were printed.",
      2: "The command line or a file is invalid.",
    },
    examples: ["convert -file goss.yaml > web.yaml", "convert -file web.yaml -var port=8080"],
    flags: READING,
    validate: requireChecks,
  }),
};
