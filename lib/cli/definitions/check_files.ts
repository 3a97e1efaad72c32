/**
 * The commands that write and try check files.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { SECRETS_DIRECTORY } from "../../base/secret_paths.ts";
import { DIRECTORY, durationBetween } from "../../config/value_kinds.ts";
import { defineCommand, requireChecks } from "./command.ts";
import { ASKING, OUTPUT, READING, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The group in the order of help. */
export const CHECK_FILE_COMMANDS = {
  add: defineCommand({
    brief: "write checks from a host",
    summary: "write checks that expect what is so on this host now",
    details: "TYPE is file, process, service, package, user, group, port, listening, mount, " +
      "interface, kernel_param, http, dns, cert_file or command; each NAME gets a check that " +
      "passes now. What does not exist gets one that expects that, and a line says so. Without " +
      "-file the checks are printed; with it they are added to the end of the file, which is " +
      "created if there is none, and all else in it stays as it is. Needs no daemon. Exit " +
      "status: 0 they were written, 1 the state could not be read, 2 bad usage, or a check of " +
      "that name exists.",
    examples: ["add -file web.yaml service nginx"],
    argument: "TYPE NAME…",
    maxArguments: Infinity,
    flags: {
      file: { ...SHARED_FLAGS.file, meaning: "The file to add to.", unset: "stdout" },
      format: { ...SHARED_FLAGS.format, unset: "that of -file, or else yaml" },
    },
    permissions: { processes: true, files: true },
    validate({ settings: { files = [] } }) {
      if (files.length > 1 || files.includes("-")) {
        throw new UsageError("flag -file: add writes to one file, or to stdout without the flag");
      }
    },
  }),
  validate: defineCommand({
    brief: "find errors in a file",
    summary: "show every error in a check file or a fleet file, with its position",
    details:
      "Needs no daemon and sends nothing. Each FILE is validated by itself; the files of a " +
      "repeated -file are validated as one. Exit status: 0 all files are valid, 2 one is not.",
    examples: ["validate web.yaml", "validate fleet.yaml db.yaml"],
    argument: "[FILE…]",
    maxArguments: Infinity,
    completes: "files",
    flags: { ...READING, ...OUTPUT },
    validate: requireChecks,
  }),
  "local-check": defineCommand({
    brief: "run checks on this host",
    summary: "run checks on this host only, without actions or a daemon",
    details: "Shows the outcome of every check of the file. Exit status: 0 all checks passed, 1 " +
      "a check failed or could not be decided, 2 bad usage or file.",
    examples: ["local-check web.yaml"],
    argument: "[FILE]",
    completes: "files",
    flags: {
      ...READING,
      "retry-timeout": {
        field: "retryTimeoutMs",
        value: durationBetween({ least: 0, most: 24 * 3_600_000 }),
        default: "0",
        meaning:
          "Run all checks again until they succeed or this time is over; 0 runs them once. " +
          "Only the results of the last attempt are printed.",
      },
      sleep: {
        field: "sleepMs",
        value: durationBetween({ least: 0, most: 24 * 3_600_000 }),
        default: "1s",
        meaning: "With -retry-timeout: the pause between two attempts.",
      },
      "secrets-dir": {
        field: "secretsDirectory",
        value: DIRECTORY,
        default: SECRETS_DIRECTORY,
        meaning: "Directory whose file NAME is the value of {{secrets.NAME}}.",
      },
      ...shared("quiet", "v"),
      ...OUTPUT,
    },
    permissions: { processes: true },
    validate: requireChecks,
  }),
  render: defineCommand({
    brief: "show a filled template",
    summary: "show the file that the template of a check gives for one member",
    details: "The check is SCHEDULE/CHECK, which needs the role admin, or a check of -file. " +
      "Nothing runs on the member. Secrets and variables of its environment stay names. Exit " +
      "status: 0 the file was printed, 1 the template has an error for this member, 2 bad usage " +
      "or file, 4 no daemon.",
    examples: ["render -nodes lb-1 lb/conf", "render -nodes web-1 -file web.yaml conf"],
    argument: "[SCHEDULE/]CHECK",
    flags: { ...READING, ...shared("nodes", "v"), ...ASKING },
  }),
  convert: defineCommand({
    brief: "convert Goss files",
    summary: "write check files, also those of Goss, as one check file in YAML",
    details: "Prints the checks with all that the files include. Names such as {{vars.x}} stay; " +
      "the templates of a Goss file are filled in. Needs no daemon. Exit status: 0 the checks " +
      "were printed, 2 bad usage or file.",
    examples: ["convert -file goss.yaml > web.yaml"],
    flags: READING,
    validate: requireChecks,
  }),
};
