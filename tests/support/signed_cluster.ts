/**
 * A cluster for the tests of signatures.
 * @module
 */
import { TestCluster } from "./cluster.ts";
import { StolenNode } from "./faults/stolen_node.ts";
import { newSigner } from "./samples/signers.ts";

/** A cluster to which alice and bob send batches. */
export class SignedCluster extends TestCluster {
  readonly alice = newSigner("alice", { folder: this.directory });
  readonly bob = newSigner("bob", { folder: this.directory });
  readonly trustedKeys = this.path("trusted-keys");
  /** The flags of a node that trusts alice alone. */
  readonly trusting = [`-trusted-keys=${this.trustedKeys}`];
  /** The flags of a node with a cluster key. */
  readonly keyed = [`-keyring-file=${this.path("keyring.json")}`];

  constructor(options: { flags?: readonly string[] } = {}) {
    super(options);
    const key = crypto.getRandomValues(new Uint8Array(32)).toBase64();
    Deno.writeTextFileSync(this.path("keyring.json"), JSON.stringify([key]), { mode: 0o600 });
    Deno.writeTextFileSync(this.trustedKeys, `${this.alice.trustedLine}\n`);
  }

  /** A command whose runs `stamps` lists. */
  get stamp(): string {
    return `echo "$GOSSIPCHECK_NODE" >> '${this.path("runs")}'`;
  }

  /** Somebody who has all that a node has, next to the first node. */
  thief(name: string): Promise<StolenNode> {
    return StolenNode.start({ name, peer: this.origin.address });
  }
}
