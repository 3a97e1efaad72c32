/**
 * What `gcheck` and the HTTP API write to end the maintenance and the failed drain of some members.
 *
 * A member without the feature `memberEnds` ignores the end for some members. While the cluster has such a
 * member, the maintenance is also replaced by a copy for the members that stay. Each client looks for outdated
 * copies after each of its writes, so the client that writes last also corrects the copies of concurrent ones.
 * @module
 */
import { createHash } from "node:crypto";
import { UsageError } from "../../base/errors.ts";
import { supports } from "../../base/features.ts";
import type { Clock, Random } from "../../base/platform/runtime.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import {
  coversMember,
  type ListedScope,
  type SilenceChange,
  type SilenceInfo,
  withEffect,
} from "../../model/views/silence_model.ts";
import { describeSilencedMembers } from "../../model/views/text/silence_scopes.ts";
import {
  chooseCollection,
  decodeSilence,
  divideNames,
  makeDrainEnd,
  newSilenceId,
  type StoredSilence,
} from "../../monitoring/silences/entry.ts";
import { listCovered } from "../../monitoring/silences/member_ends.ts";
import type { ApiClient } from "./api_client.ts";
import type { EntryWriter } from "./entry_changes.ts";

/** What a client needs to write silences. */
export interface SilenceClient {
  readonly api: ApiClient;
  readonly writer: EntryWriter;
  readonly author: string;
  readonly clock: Clock;
  readonly random: Pick<Random, "bytes">;
}

/** One command's ends. Its methods reject with `UsageError`, and as `ApiClient` does. */
export class MaintenanceEnds {
  readonly #options: SilenceClient;
  readonly #members: readonly MemberInfo[];
  readonly #needsCopies: boolean;

  constructor(options: SilenceClient, members: readonly MemberInfo[]) {
    this.#options = options;
    this.#members = members;
    this.#needsCopies = members.some((it) => it.runsGossipcheck && !supports(it, "memberEnds"));
  }

  /** Ends the maintenances and failed drains of the members in a scope. Returns what has ended. */
  async end(scope: ListedScope): Promise<SilenceChange[]> {
    const { api } = this.#options;
    const ending = withEffect(await api.silences(), "drain").filter((silence) =>
      listCovered(silence, this.#members).some((name) => coversMember(scope, name)) ||
      describeSilencedMembers(silence) === describeSilencedMembers(scope)
    );
    const { id } = ending.find(({ windows }) => windows) ?? {};
    if (id) throw new UsageError(`this maintenance recurs: "gcheck silence remove ${id}" ends it`);
    const drained = (await api.status()).members
      .filter(({ name, drain }) => drain?.isChanging === false && coversMember(scope, name));
    const changes = [];
    for (const silence of ending) changes.push(...await this.#endMaintenance(silence, scope));
    for (const nodes of divideNames(drained.map(({ name }) => name))) {
      changes.push(await this.#endDrains(nodes));
    }
    return changes;
  }

  async #endDrains(nodes: readonly string[]): Promise<SilenceChange> {
    const { writer, author, clock, random } = this.#options;
    const end = makeDrainEnd(nodes, author, Math.floor(clock.wallMs()));
    const silence = { id: newSilenceId(random), ...end };
    const { receipts } = await writer.addSilence(silence);
    return { silence, change: "removed", receipts, ends: "drain" };
  }

  async #endMaintenance(silence: SilenceInfo, scope: ListedScope): Promise<SilenceChange[]> {
    const { writer, random } = this.#options;
    const names = listCovered(silence, this.#members);
    const leaving = names.filter((name) => coversMember(scope, name));
    const staying = names.filter((name) => !coversMember(scope, name));
    // A removal would miss the copy that a concurrent command writes.
    const mayBeCopied = this.#needsCopies && (names.length > 1 || await this.#wasShared(silence));
    if (staying.length === 0 && !mayBeCopied) {
      const written = await writer.settleSilence(silence, remove);
      return written ? [{ silence, change: "removed", receipts: written.receipts }] : [];
    }
    const original = await this.#findOriginal(silence);
    const { kind, createdAtMs, endsAtMs, author, comment } = silence;
    const target = this.#needsCopies ? undefined : silence.target;
    // With the duration of the maintenance, an end is kept at least as long.
    const end = { kind, target, createdAtMs, endsAtMs, author, comment, removed: true };
    const changes: SilenceChange[] = [];
    for (const nodes of divideNames(leaving)) {
      const id = newSilenceId(random);
      const { receipts } = await writer.addSilence({ id, ...end, nodes, ends: original });
      const part = { ...silence, nodes, target: undefined, matched: undefined };
      changes.push({ silence: part, change: "removed", receipts, ends: "members" });
    }
    if (this.#members.some((it) => it.self && !supports(it, "memberEnds"))) {
      await this.#replace({ ...silence, nodes: staying }, original);
    } else await this.#replaceOutdated(original);
    return changes;
  }

  /** Removes a maintenance that all have left, so that it covers no member that joins later. */
  async #replaceOutdated(original: string): Promise<void> {
    for (const silence of await this.#options.api.narrowedSilences()) {
      if (!this.#needsCopies && silence.nodes!.length > 0) continue;
      if (await this.#findOriginal(silence) !== original) continue;
      await this.#replace(silence, original);
      return await this.#replaceOutdated(original);
    }
  }

  /** Replaces a stored maintenance by copies for the `nodes` that stay in it, if there are any. */
  async #replace(silence: SilenceInfo, replaces: string): Promise<void> {
    const { writer, clock } = this.#options;
    const { kind, author, comment, endsAtMs } = silence;
    for (const nodes of divideNames(silence.nodes!.toSorted())) {
      // Concurrent commands that leave the same members write the same copy.
      const id = createHash("sha256").update(`${replaces} ${nodes}`).digest("hex").slice(0, 8);
      const createdAtMs = Math.floor(clock.wallMs());
      const copy = { id, kind, nodes, author, comment, createdAtMs, endsAtMs, replaces };
      await writer.settleSilence(
        copy,
        (stored) => stored ? undefined : { ...copy, removed: false },
      );
    }
    await writer.settleSilence(silence, (stored) => remove(stored, { isReplaced: true }));
  }

  /** The id of the maintenance that an operator has started: that of `silence`, unless it is a copy. */
  async #findOriginal(silence: SilenceInfo): Promise<string> {
    return (await this.#readStored(silence))?.replaces ?? silence.id;
  }

  /** Whether other members have left a maintenance. The daemon lists it without them. */
  async #wasShared(silence: SilenceInfo): Promise<boolean> {
    const stored = await this.#readStored(silence);
    if (stored === undefined) return false;
    const { nodes, target: where, replaces } = stored;
    const targeted = this.#members.filter((member) => isTargeted(member, { where }));
    return replaces !== undefined || listCovered({ nodes }, targeted).length > 1;
  }

  async #readStored(silence: SilenceInfo): Promise<StoredSilence | undefined> {
    const { entry } = await this.#options.api.entry(chooseCollection(silence), silence.id);
    return entry?.value && decodeSilence(entry.value);
  }
}

function remove(
  stored: StoredSilence | undefined,
  more?: Pick<StoredSilence, "isReplaced">,
): StoredSilence | undefined {
  return stored?.removed === false ? { ...stored, ...more, removed: true } : undefined;
}
