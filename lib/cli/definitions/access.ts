/**
 * The commands for tokens and keys, and those about `gcheck` itself.
 * @module
 */
import { ROLES } from "../../operations/security/tokens/caller.ts";
import { UsageError } from "../../base/errors.ts";
import { INPUT_FILE, oneOf, SIGNER_NAME, wordList } from "../../base/flags/value_kinds.ts";
import { TOKEN_PATHS } from "../flag_values.ts";
import { defineCommand } from "./command.ts";
import { CHANGE_EXIT_CODES, INVALID_USAGE, NO_DAEMON } from "./exit_codes.ts";
import { ASKING, OUTPUT, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The name of a signing key without `-name`. */
export const DEFAULT_SIGNER_NAME = "operator";

const SIGNING_YES = {
  field: "isConfirmed",
  brief: "do not ask; sign only what is verified",
  shorthand: { name: "y", text: "true" },
  on: true,
  meaning: "Do not ask. Only entries that a key of -trusted-keys has signed are signed.",
} as const;

/** The commands of this group, in the order in which help lists them. */
export const ACCESS_COMMANDS = {
  connect: defineCommand({
    brief: "save and use a cluster",
    summary: "save a named cluster, and make it the default for all commands",
    details: "With -server, the command asks that daemon, and saves the flags in " +
      "`~/.config/gossipcheck/clusters/NAME.yaml`. If `ssh://` names a member, up to four " +
      "other members are saved for failover. Without -server, it switches to a saved cluster.\n\n" +
      "-server, -cluster and their environment variables override the default. To have none, " +
      "delete `~/.config/gossipcheck/default-cluster`.",
    exitCodes: { 0: "The cluster is the default.", 2: INVALID_USAGE, 4: NO_DAEMON },
    examples: ["connect prod -server ssh://web-1 -trusted-keys operators", "connect staging"],
    argument: "NAME",
    flags: {
      "trusted-keys": {
        ...SHARED_FLAGS["trusted-keys"],
        unset: "none",
        meaning: "Your team's list of public keys. If the file does not exist, and the members " +
          "trust only your key, it is created.",
      },
      sign: {
        ...SHARED_FLAGS.sign,
        unset: "the first key in `~/.ssh` that is on the list, or else that the members trust",
        meaning: "The key that signs your changes.",
      },
      force: {
        field: "forces",
        brief: "replace the file of the cluster",
        on: true,
        meaning: "Replace a file with other settings, for example to save new members.",
      },
      ...shared("server", "ca-file", "token-file", "timeout"),
    },
    permissions: { files: true },
    validate({ args: [name], given, settings }) {
      if (name !== undefined && (!/^\w[\w.-]{0,63}$/.test(name) || name === "all")) {
        throw new UsageError(
          `bad name ${JSON.stringify(name)}: expected up to 64 letters, digits, dots, hyphens ` +
            'and underscores, and not "all", as in "connect prod -server ssh://web-1"',
        );
      }
      if (given.has("server") && settings.signKeyFile === "-") {
        throw new UsageError("flag -sign: stdin cannot be saved; name a file");
      }
    },
  }),
  token: defineCommand({
    brief: "manage access tokens",
    summary: "create, list and revoke access tokens for people and programs",
    details: "All subcommands require an admin token.\n" +
      "- `create NAME` prints a new token, which every daemon of the cluster accepts. Save the " +
      "token in a file, and pass that file to gcheck with -token-file. The token is shown only " +
      "once, because the members do not store it.\n" +
      "- `list` shows the name and the permissions of each token.\n" +
      "- `revoke NAME` invalidates a token, and closes the connections that use it. To see which " +
      "members have received the revocation, run the same command again.",
    exitCodes: CHANGE_EXIT_CODES,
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
            brief: "permissions, such as view or admin",
            value: oneOf(ROLES, { placeholder: "ROLE" }),
            unset: "none",
            meaning: "The permissions of the token. This flag is required, and takes one of " +
              "these values:\n" +
              "- `metrics` can read only the Prometheus endpoints `/metrics` and `/sd`.\n" +
              "- `view` has read-only access.\n" +
              "- `operator` can read, silence alerts, and pause and run schedules.\n" +
              "- `check` can read, and send checks that run no actions or commands.\n" +
              "- `admin` can do everything.",
          },
          paths: {
            field: "paths",
            brief: "the only files that the token's checks may read",
            value: TOKEN_PATHS,
            unset: "none",
            meaning: "Required with `-role check`: the files and directories that the token's " +
              "checks may read. `/` allows all but the daemons' own files.",
          },
          expires: {
            ...SHARED_FLAGS.expires,
            brief: "how long the token is valid",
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
      if (settings.role === "check" && !given.has("paths")) {
        throw new UsageError(
          "flag -role check needs -paths: name the files and directories that its checks may " +
            "read, or give -paths / for all",
        );
      }
      if (given.has("paths") && settings.role !== "check") {
        throw new UsageError(
          "flag -paths needs -role check: it limits the files that such a token can check",
        );
      }
    },
  }),
  keys: defineCommand({
    brief: "manage keys, and sign",
    summary: "set the operators' keys, sign what is stored, or rotate the encryption keys",
    details: "The cluster key encrypts the traffic between members. To rotate it, run these " +
      "subcommands in this order:\n" +
      "- `install` gives a new key to every member. The members can then decrypt with it.\n" +
      "- `use` makes every member encrypt with the new key.\n" +
      "- `remove` deletes the old key from every member.\n\n" +
      "Before `use` and `remove`, gcheck verifies that every member can carry out the step. If a " +
      "member cannot, nothing is changed. `list` shows which member has which keys.\n\n" +
      "For `use` and `remove`, identify the key either by the fingerprint that `list` shows, or " +
      "with -key-file. The daemon of each member needs a -keyring-file, in which it stores the " +
      "keys.\n\n" +
      "`sign` signs the stored schedules, silences, tokens and secrets with the key of -sign, " +
      "and changes none of them. Run it before the members require signatures. " +
      "It shows each entry and asks, unless a key of -trusted-keys has " +
      "signed it. It never signs an entry that a member refuses.\n\n" +
      "`trust FILE` makes the public keys in FILE the trusted keys of the members, also of those " +
      "that are down or join later. It shows which member gains or loses which key, and asks. " +
      "Before it removes a key, it signs that key's entries as `sign` does. A removed key " +
      "comes back only with -grant, and a stolen one never.",
    exitCodes: {
      0: "The step succeeded on every member.",
      1: "The step failed on a member, or was not sent because a member cannot " +
        "carry it out. For `list`, a member lacks a key that another member has. For `sign` " +
        "and `trust`, an entry stays unsigned. For `trust`, you have declined.",
      2: "The command line is invalid, or the cluster is not encrypted. Nothing was sent.",
      3: "A member appears to be down, or did not report its result in time. For " +
        "`use` and `remove`, the code is also 3 if a member is shut down.",
      4: NO_DAEMON,
    },
    examples: [
      "keys install -key-file new.key",
      "keys use -key-file new.key",
      "keys remove 5773803236cab701",
      "keys list",
      "keys sign -sign ada.key",
      "keys trust operators.keys -sign ada.key",
    ],
    argument: "[FINGERPRINT|FILE]",
    steps: {
      install: {},
      use: { mayHaveArgument: true },
      remove: { mayHaveArgument: true },
      list: {},
      sign: {
        flags: {
          yes: SIGNING_YES,
          force: {
            field: "forces",
            brief: "sign unseen, even what an intruder has planted",
            on: true,
            meaning: "Sign unverified entries without showing them. If a member was broken into, " +
              "this also signs the commands and tokens that the intruder has planted.",
          },
          ...shared("trusted-keys"),
        },
      },
      trust: {
        needs: "the FILE with the public keys of the operators",
        flags: {
          yes: SIGNING_YES,
          stolen: {
            field: "isStolen",
            brief: "remove keys first; sign nothing of theirs unseen",
            on: true,
            meaning: "Remove the keys first, although their schedules, silences, tokens and " +
              "secrets then stop. Afterwards, show each of those entries, and ask whether to sign " +
              "it. With -yes, none is signed.",
          },
          grant: {
            field: "grantedKeys",
            brief: "give these keys what they have lost or lack",
            value: wordList({ placeholder: "NAME,…" }),
            unset: "none",
            meaning: "The names or fingerprints of keys in FILE that may come back after a " +
              "removal, lose or widen a limit, or reach members that have fewer keys.",
          },
          "dry-run": { ...SHARED_FLAGS["dry-run"], meaning: "Show the changes, and make none." },
          target: {
            ...SHARED_FLAGS.target,
            brief: "limit the added keys to these members",
            meaning: "Limit the keys that the list adds to the members that meet these " +
              "conditions, and print their lines for FILE.",
          },
          nodes: {
            ...SHARED_FLAGS.nodes,
            brief: "refused; use -target",
            meaning: "Refused, because all members get the same list.",
          },
          ...shared("trusted-keys"),
        },
      },
    },
    flags: {
      "key-file": {
        field: "keyFile",
        brief: "file with a cluster key; - is stdin",
        value: INPUT_FILE,
        unset: "none",
        meaning: "File with a cluster key in base64. To read stdin, give `-`. The file must be " +
          "readable only by its owner, or else be on a read-only mount.",
      },
      ...shared("alive-only", "sign", "v"),
      ...ASKING,
      timeout: { ...SHARED_FLAGS.timeout, meaning: "How long to wait for results." },
    },
    validate({ args: [step], given }) {
      if (step !== "sign" && step !== "trust") return;
      const unused = (["key-file", "alive-only"] as const).find((flag) => given.has(flag));
      if (unused) {
        throw new UsageError(`flag -${unused} does not apply to keys ${step}: leave it out`);
      }
    },
  }),
  keygen: defineCommand({
    brief: "generate a key",
    summary: "generate an encryption key for a cluster, or a key for signing requests",
    details: "By default, the command generates a cluster key, which is 32 random bytes in " +
      "base64. Use it as the daemon's -keyring-file, or with `gcheck keys install -key-file " +
      "FILE`.\n\n" +
      "With -sign, the command generates an Ed25519 private key in PEM format, which you can " +
      "pass to the -sign flag of other commands. It also prints the public key, as a line to add " +
      "to the members' -trusted-keys file. With -out, the private key goes to the file, and the " +
      "public key to stdout. Without -out, the private key goes to stdout, and the public key to " +
      "stderr.\n\n" +
      "No daemon is needed.",
    exitCodes: {
      0: "The key was generated.",
      2: "The command line is invalid, or the file could not be created.",
    },
    examples: ["keygen -out new.key", "keygen -sign -name ada -out ada.key"],
    flags: {
      sign: {
        field: "signKeyFile",
        brief: "generate a signing key",
        on: "",
        meaning: "Generate a signing key instead of a cluster key.",
      },
      ...shared("out"),
      name: {
        field: "name",
        brief: "name of a signing key",
        value: SIGNER_NAME,
        unset: DEFAULT_SIGNER_NAME,
        meaning: "With -sign: the name under which results and audit logs show the key.",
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
    details: "The script completes commands, flags and their values. It asks the daemon for the " +
      "names of members, tags, batches and schedules. To load the script, add one of these lines " +
      "to the start-up file of your shell:\n" +
      "- Bash: `source <(gcheck completion bash)`\n" +
      "- zsh: `source <(gcheck completion zsh)`\n" +
      "- fish: `gcheck completion fish | source`",
    exitCodes: {
      0: "The script was printed.",
      2: INVALID_USAGE,
    },
    examples: ["completion bash", "completion fish | source"],
    argument: "bash|zsh|fish",
    flags: {},
  }),
  help: defineCommand({
    brief: "explain a command",
    summary: "list the commands, or explain a command, a check type or a topic",
    details: "There are several forms of help:\n" +
      "- `gcheck help` lists the commands, and `gcheck help topics` lists the topics.\n" +
      "- `gcheck help COMMAND` shows examples, and one line for each flag. Adding -h to the " +
      "command does the same.\n" +
      "- Adding -help to a command explains each of its flags in full.\n" +
      "- `gcheck help flags` explains the flags of all commands.",
    examples: ["help check", "help schedule add", "help disk", "help targets"],
    argument: "[COMMAND|TYPE|TOPIC]",
    flags: {},
  }),
  version: defineCommand({
    brief: "show the version",
    summary: "show the version, and the commit of the build",
    details: "`gcheck -version` does the same. The JSON output has the fields `version` and " +
      "`commit`.",
    examples: ["version", "version -o json"],
    flags: OUTPUT,
  }),
};
