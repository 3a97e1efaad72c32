/**
 * The command for secrets.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { defineCommand } from "./command.ts";
import { CHANGE_EXIT_CODES } from "./exit_codes.ts";
import { ASKING, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The flags of a command that changes a secret. */
export const SECRET_CHANGE = {
  "dry-run": {
    ...SHARED_FLAGS["dry-run"],
    meaning: "Send nothing. Show whether the secret would change, and which members would get or " +
      "lose it.",
  },
  comment: {
    ...SHARED_FLAGS.comment,
    meaning: "A note on why you are making the change, for the audit logs.",
  },
  ...shared("sign", "trusted-keys"),
} as const;

const UNSELECTED = "all members for `send`. `set` needs -target or -nodes";
const SELECTION = {
  target: { ...SHARED_FLAGS.target, unset: UNSELECTED },
  nodes: { ...SHARED_FLAGS.nodes, unset: UNSELECTED },
} as const;

/** The `secret` command. Help lists it with the commands that change servers. */
export const SECRET_COMMANDS = {
  secret: defineCommand({
    brief: "manage secrets",
    summary: "set, list, roll back and remove the secrets that checks use as {{secrets.NAME}}",
    details: "A secret is a value, such as a password, that is sent only to the members that " +
      "need it. The cluster must have an encryption key, and changing a secret requires an admin " +
      "token. The subcommands are:\n" +
      "- `set NAME` reads the value from stdin or from -file, and sends it to the members that " +
      "you select with -target or -nodes. At least one of them must be up. If another is down, " +
      "or joins later, it gets the value from a member that has it. In a signed cluster, that " +
      "needs `send`.\n" +
      "- `send` lets the members pass their secrets and receivers on to the members that lack " +
      "them. You need no values. Unless -nodes names each member without a pattern, it shows " +
      "the members with their tags, and asks.\n" +
      "- `send FILE` sends the secrets of a fleet file to the members that lack them. It changes " +
      "no schedule, value or target.\n" +
      "- `list` shows which members have which version of each secret, and which members are " +
      "missing it.\n" +
      "- `rollback NAME` restores the previous value, which members keep for one day.\n" +
      "- `remove NAME` deletes the current and the previous value on all members.",
    exitCodes: {
      ...CHANGE_EXIT_CODES,
      0: "All targeted members have received the change.",
      1: "A member refused the change, could not store the value, or already has a newer change.",
    },
    examples: [
      "secret set db -target role=web",
      "secret set tls.key -file site.key -nodes 'lb-*'",
      "secret send -nodes web-3",
      "secret send fleet.yaml",
      "secret list",
      "secret rollback db",
      "secret remove db",
    ],
    argument: "[NAME|FILE]",
    argumentRefusal: "a secret must not be an argument, because other users could see it: " +
      "pipe it to gcheck secret set NAME, or give -file FILE",
    steps: {
      set: {
        needs: "the NAME of the secret",
        completes: "secrets",
        flags: {
          file: {
            ...SHARED_FLAGS.file,
            brief: "file with the value, instead of stdin",
            value: { ...SHARED_FLAGS.file.value, repeated: "You can give this flag only once." },
            unset: "stdin",
            meaning: "Read the value from this file, which may be a named pipe (FIFO). The value " +
              "must be text of at most 64 KiB.",
          },
          binary: {
            field: "isExact",
            brief: "store the exact bytes of the value",
            on: true,
            meaning: "Store the exact bytes of the value, up to 32 KiB. Use this flag for binary " +
              "data, such as a Kerberos keytab. A secret that is not text cannot be embedded in " +
              "other text: it can only be the whole content of a file, or the whole stdin of a " +
              "command.",
          },
          ...SELECTION,
          ...SECRET_CHANGE,
        },
      },
      send: {
        mayHaveArgument: true,
        flags: {
          ...SELECTION,
          yes: {
            field: "isConfirmed",
            brief: "do not ask for confirmation",
            shorthand: { name: "y", text: "true" },
            on: true,
            meaning: "Do not ask whether the members that lack a value should get it.",
          },
          ...SECRET_CHANGE,
        },
      },
      list: {},
      rollback: { needs: "the NAME of the secret", completes: "secrets", flags: SECRET_CHANGE },
      remove: {
        needs: "the NAME of the secret",
        completes: "secrets",
        flags: {
          ...SECRET_CHANGE,
          force: {
            field: "forces",
            brief: "remove it even if a schedule uses it",
            on: true,
            meaning: "Remove the secret even if a schedule uses it.",
          },
        },
      },
    },
    flags: { ...shared("v"), ...ASKING },
    validate({ args: [step, file], given, settings: { files = ["-"], signKeyFile } }) {
      if (step === "send" && file !== undefined && (given.has("target") || given.has("nodes"))) {
        throw new UsageError(
          "secret send FILE sends to the targets in the file: leave out FILE, or -target and -nodes",
        );
      }
      if (step !== "set") return;
      if (!given.has("target") && !given.has("nodes")) {
        throw new UsageError(
          "secret set needs the members that get it: give -target, such as role=web, or -nodes; " +
            "-nodes '*' is all",
        );
      }
      if (files.length > 1) throw new UsageError("a secret has one value: give -file once");
      if (files[0] === "-" && signKeyFile === "-") {
        throw new UsageError(
          "stdin cannot be both the value and the key of -sign: give -file FILE",
        );
      }
    },
  }),
};
