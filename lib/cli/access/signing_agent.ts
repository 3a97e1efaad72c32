/**
 * The ssh-agent of `-sign`: the one that `ssh://` logs in with (`IdentityAgent`), or that of `SSH_AUTH_SOCK`.
 * @module
 */
import { connectToAgent } from "../../base/deno/net/agent_socket.ts";
import { UsageError } from "../../base/errors.ts";
import {
  type AgentConnection,
  AgentError,
  isKeyInAgent,
  signWithAgent,
} from "../../operations/security/ssh_agent.ts";
import { Interrupted } from "../commands/interrupted.ts";
import { listSshArguments, type SshDestination } from "../ssh/destination.ts";

/** Signs with the first of its agents that has the key. */
export class SigningAgent {
  readonly #agents: readonly AgentConnection[];
  readonly #printError: (text: string) => void;
  #chosen: Promise<AgentConnection> | undefined;
  #hasSigned = false;
  /** The last request. They share one connection, so each waits for the one before. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(agents: readonly AgentConnection[], printError: (text: string) => void) {
    this.#agents = agents;
    this.#printError = printError;
  }

  /**
   * Rejects with `UsageError`, which promises that nothing was done. So an agent that locks after its first
   * signature ends the command with `Interrupted`, as Control-C does.
   */
  sign(publicKey: Uint8Array, data: Uint8Array): Promise<Uint8Array> {
    const signature = this.#last.then(() => this.#ask(publicKey, data));
    this.#last = signature.catch(() => {});
    return signature;
  }

  async #ask(publicKey: Uint8Array, data: Uint8Array): Promise<Uint8Array> {
    this.#chosen ??= this.#choose(publicKey);
    try {
      const signature = await signWithAgent(await this.#chosen, publicKey, data);
      this.#hasSigned = true;
      return signature;
    } catch (error) {
      if (!(error instanceof AgentError && this.#hasSigned)) throw error;
      this.#printError(`gcheck: ${error.message}\n`);
      throw new Interrupted();
    }
  }

  /** A locked agent lists no key, but may offer to unlock when it is asked to sign. */
  async #choose(publicKey: Uint8Array): Promise<AgentConnection> {
    for (const agent of this.#agents.length > 1 ? this.#agents : []) {
      if (await isKeyInAgent(agent, publicKey)) return agent;
    }
    return this.#agents[0]!;
  }
}

/** Connects to the agents. Returns why there is none, since only some keys need one. */
export async function openSigningAgent(
  destination: SshDestination | undefined,
  { environment, printError }: {
    readonly environment: Readonly<Record<string, string>>;
    readonly printError: (text: string) => void;
  },
): Promise<SigningAgent | UsageError> {
  const ofLogin = destination &&
    await (await import("../../base/deno/process/ssh.ts")).findIdentityAgent(
      listSshArguments(destination),
      environment,
    );
  const { SSH_AUTH_SOCK: own } = environment;
  const opened = await Promise.all([
    ...ofLogin && ofLogin !== own ? [connectToAgent(ofLogin, "IdentityAgent")] : [],
    ...own ? [connectToAgent(own, "SSH_AUTH_SOCK")] : [],
  ]);
  const agents = opened.flatMap((each) => each instanceof UsageError ? [] : each);
  if (agents.length > 0) return new SigningAgent(agents, printError);
  return opened.find((each) => each instanceof UsageError) ??
    new UsageError("SSH_AUTH_SOCK is not set: start ssh-agent, and run ssh-add");
}
