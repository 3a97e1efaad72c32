/**
 * The commands for tokens and keys, and those about `gcheck` itself.
 * @module
 */
import { ROLES } from "../../access/caller.ts";
import { UsageError } from "../../base/errors.ts";
import { INPUT_FILE, oneOf, SIGNER_NAME } from "../../config/value_kinds.ts";
import { TOKEN_PATHS } from "../flag_values.ts";
import { defineCommand } from "./command.ts";
import { ASKING, OUTPUT, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The name of a signing key without `-name`. */
export const DEFAULT_SIGNER_NAME = "operator";

/** The group in the order of help. */
export const ACCESS_COMMANDS = {
  token: defineCommand({
    brief: "manage access tokens",
    summary: "create, list and revoke access tokens for people and programs",
    details: "create prints a token for -token-file. It is shown only once, because the members " +
      "do not store it. Every daemon of the cluster accepts it. revoke invalidates a token and " +
      "closes its open connections. Run revoke again to see which members have the " +
      "revocation.\n\n" +
      "Exit codes: 0 all members have the change, 1 a member refuses it, 2 invalid usage " +
      "(nothing was changed), 3 a member is unreachable or its version is too old, 4 the daemon " +
      "is unreachable, or your token is not an admin token.",
    examples: [
      "token create ci -role check -paths /srv -expires 90d -out ci.token",
      "token list",
      "token revoke ci",
    ],
    argument: "[NAME]",
    steps: {
      create: {
        needs: "the NAME of the token",
        flags: {
          role: {
            field: "role",
            value: oneOf(ROLES, { placeholder: "ROLE" }),
            unset: "none",
            meaning: "The permissions of the token. metrics can read only /metrics and /sd. view " +
              "is read-only. operator can also silence alerts, and pause and run schedules. " +
              "check can read, and send checks that have no actions or commands. admin can do " +
              "everything.",
          },
          paths: {
            field: "paths",
            value: TOKEN_PATHS,
            unset: "all but the daemons' own files",
            meaning: "With -role check: the token's checks may refer only to these files, and to " +
              "files in these directories.",
          },
          expires: {
            ...SHARED_FLAGS.expires,
            meaning: "How long the token is valid.",
            tradeOff: undefined,
            unset: "never",
          },
          ...shared("out", "sign"),
        },
      },
      list: {},
      revoke: { needs: "the NAME of the token", completes: "tokens", flags: shared("sign") },
    },
    flags: { ...shared("v"), ...ASKING },
    validate({ args: [step], given, settings }) {
      if (step === "create" && !given.has("role")) {
        throw new UsageError(`token create needs -role: expected ${ROLES.join(", ")}`);
      }
      if (given.has("paths") && settings.role !== "check") {
        throw new UsageError(
          "flag -paths needs -role check: it limits the files that such a token can check",
        );
      }
    },
  }),
  keys: defineCommand({
    brief: "rotate the cluster key",
    summary: "list the cluster's encryption keys, or rotate them on all members without downtime",
    details: "To rotate the key that encrypts the traffic between members, install a new key, " +
      "use it, and then remove the old one. Each subcommand is sent to every member. use and " +
      "remove are sent only if every member can carry them out.\n\n" +
      "Identify a key by its fingerprint, which list shows, or by -key-file. Each member needs a " +
      "-keyring-file to store the keys.\n\n" +
      "Exit codes: 0 every member succeeded, 1 a member failed, 2 invalid usage, or the cluster " +
      "has no encryption (nothing was sent), 3 a member is failed or suspect, or did not report, " +
      "4 the daemon is unreachable.",
    examples: [
      "keys install -key-file new.key",
      "keys use -key-file new.key",
      "keys remove 5773803236cab701",
      "keys list",
    ],
    argument: "[FINGERPRINT]",
    steps: {
      install: {},
      use: { mayHaveArgument: true },
      remove: { mayHaveArgument: true },
      list: {},
    },
    flags: {
      "key-file": {
        field: "keyFile",
        value: INPUT_FILE,
        unset: "none",
        meaning:
          "File with a cluster key in base64; - is stdin. The file must be readable by its " +
          "owner only, unless it is on a read-only mount.",
      },
      ...shared("alive-only", "sign", "v"),
      ...ASKING,
      timeout: { ...SHARED_FLAGS.timeout, meaning: "How long to wait for results." },
    },
  }),
  keygen: defineCommand({
    brief: "generate a key",
    summary: "generate a cluster encryption key, or with -sign, a key for signing batches",
    details: "Without -sign, generates 32 random bytes in base64, for -keyring-file or for keys " +
      "install -key-file.\n\n" +
      "With -sign, generates an Ed25519 private key in PEM, for the flag -sign of other " +
      "commands. The public key is printed as a line for the -trusted-keys file: to stdout with " +
      "-out, and otherwise to stderr. No daemon is needed.\n\n" +
      "Exit codes: 0 the key was generated, 2 invalid usage, or the file could not be created.",
    examples: ["keygen -out new.key", "keygen -sign -name ada -out ada.key"],
    flags: {
      sign: {
        field: "signKeyFile",
        on: "",
        meaning: "Generate a signing key, and print its line for -trusted-keys.",
      },
      ...shared("out"),
      name: {
        field: "name",
        value: SIGNER_NAME,
        unset: DEFAULT_SIGNER_NAME,
        meaning: "With -sign: the name of the key in results and audit logs.",
      },
      ...OUTPUT,
    },
    validate({ given, settings }) {
      if (given.has("name") && settings.signKeyFile === undefined) {
        throw new UsageError("flag -name needs -sign: a cluster key has no name");
      }
    },
  }),
  completion: defineCommand({
    brief: "set up tab completion",
    summary: "print the shell completion script for gcheck and gossipcheckd",
    details: "The script completes commands, flags and their values. It gets the names of " +
      "members, tags, batch ids and schedules from the daemon. Load it with source <(gcheck " +
      "completion bash), in the same way for zsh, or with gcheck completion fish | source.\n\n" +
      "Exit codes: 0 the script was printed, 2 invalid usage.",
    examples: ["completion bash", "completion fish | source"],
    argument: "bash|zsh|fish",
    flags: {},
  }),
  help: defineCommand({
    brief: "explain a command",
    summary: "list the commands, or explain a command, a check type or a topic",
    details: '"gcheck help topics" lists the topics. COMMAND -h is the same as help COMMAND, and ' +
      "COMMAND -help explains each flag in full. -help alone shows all commands and all flags.",
    examples: ["help check", "help schedule add", "help disk", "help targets"],
    argument: "[COMMAND|TYPE|TOPIC]",
    flags: {},
  }),
  version: defineCommand({
    brief: "show the version",
    summary: "show the version, and the commit of the build",
    details: "The same as -version. JSON has the fields version and commit.",
    examples: ["version", "version -o json"],
    flags: OUTPUT,
  }),
};
