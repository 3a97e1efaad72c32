/**
 * The commands for tokens and keys, and those about `gcheck` itself.
 * @module
 */
import { ROLES } from "../../access/caller.ts";
import { UsageError } from "../../base/errors.ts";
import { ASKING, type Commands, defineCommand, OUTPUT } from "./command.ts";

/** The group in the order of help. */
export const ACCESS_COMMANDS: Commands = {
  token: defineCommand({
    brief: "manage access tokens",
    summary: "create, list and revoke the tokens of colleagues and programs",
    details: "create prints a token for -token-file, once: the nodes do not store it. Every " +
      "daemon of the cluster accepts it. revoke ends it, and its open connections; repeat it to " +
      "see which members know of that. Exit status: 0 all members have the change, 1 a member " +
      "refuses it, 2 bad usage (nothing was changed), 3 a member is unreached or too old, 4 no " +
      "daemon, or the role is not admin.",
    examples: [
      "token create ci -role check -paths /srv -expires 90d -out ci.token",
      "token list",
      "token revoke ci",
    ],
    argument: "[NAME]",
    steps: {
      create: {
        needs: "the NAME of the token",
        flags: ["role", "paths", "expires", "out", "sign"],
      },
      list: {},
      revoke: { needs: "the NAME of the token", completes: "tokens", flags: ["sign"] },
    },
    flags: ["v", ...ASKING],
    validate({ args: [step], given, settings }) {
      if (step === "create" && !given.has("role")) {
        throw new UsageError(`token create needs -role: expected ${ROLES.join(", ")}`);
      }
      if (given.has("paths") && settings.role !== "check") {
        throw new UsageError("flag -paths needs -role check: it confines the checks of that role");
      }
    },
    run: async (context) => (await import("../commands/token.ts")).token(context),
  }),
  keys: defineCommand({
    brief: "change the cluster keys",
    summary: "list the cluster keys, or change them on every node without losing a packet",
    details: "Changes the key that encrypts the traffic between nodes, in three steps: install " +
      "a new key, use it, remove the old one. Each step is sent to every node; use and remove " +
      "are sent only if every node can carry them out. A key is named by its fingerprint, which " +
      "list shows, or by -key-file. Each node needs a -keyring-file to store the keys. Exit " +
      "status: 0 every node did it, 1 a node could not, 2 bad usage or no encryption (nothing " +
      "was sent), 3 a member is failed or suspect or did not report, 4 no daemon.",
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
    flags: ["key-file", "alive-only", "sign", "v", ...ASKING],
    run: async (context) => (await import("../commands/keys.ts")).keys(context),
  }),
  keygen: defineCommand({
    brief: "generate a key",
    summary: "generate a cluster key for -keyring-file, or with -sign a key that signs batches",
    details: "Without -sign: 32 random bytes in base64, the content of a file for -keyring-file " +
      "and for keys install -key-file. With -sign: an Ed25519 private key in PEM for check " +
      "-sign; the line with its public key for the file of -trusted-keys is printed to stdout, " +
      "or to stderr without -out. Needs no daemon. Exit status: 0 the key was generated, 2 bad " +
      "usage or the file could not be created.",
    examples: ["keygen -out new.key", "keygen -sign -name ada -out ada.key"],
    flags: ["sign", "out", "name", ...OUTPUT],
    validate({ given, settings }) {
      if (given.has("name") && settings.signKeyFile === undefined) {
        throw new UsageError("flag -name needs -sign: a cluster key has no name");
      }
    },
    run: async (context) => (await import("../commands/keygen.ts")).keygen(context),
  }),
  completion: defineCommand({
    brief: "set up Tab in a shell",
    summary: "print the script with which a shell completes gcheck and gossipcheckd",
    details: "Tab then completes commands, flags and their values; names of members, tags, " +
      "batch ids and schedules come from the daemon. Load it with source <(gcheck completion " +
      "bash), likewise in zsh, or gcheck completion fish | source. Exit status: 0 it was " +
      "printed, 2 bad usage.",
    examples: ["completion bash"],
    argument: "bash|zsh|fish",
    flags: [],
    run: async (context) => (await import("../completion/scripts.ts")).completion(context),
  }),
  help: defineCommand({
    brief: "explain a command",
    summary: "list the commands, or explain one",
    details: "-h is the same; -help without a command shows all commands and all flags.",
    examples: ["help check", "help schedule add"],
    argument: "[COMMAND]",
    flags: [],
  }),
  version: defineCommand({
    brief: "show the version",
    summary: "show the version, and the commit of the build",
    details: "The same as -version. JSON has the fields version and commit.",
    examples: ["version"],
    flags: OUTPUT,
  }),
};
