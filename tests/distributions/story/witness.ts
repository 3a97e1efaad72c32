/**
 * What the story asserts after each step: the sites, the status, the lost requests and the receiver's messages.
 * @module
 */
import { assertEquals, assertGreater, assertMatch } from "@std/assert";
import { print } from "../../../scripts/print.ts";
import { Traffic, type TrafficAnswer } from "../../support/hosts/traffic.ts";
import { eventually } from "../../support/process.ts";
import type { Company } from "./company.ts";

/** Options of `eventually` for what takes some runs of a schedule. */
export const RUNS = { timeoutMs: 420_000, intervalMs: 3_000 };

/** What must be true after a step. */
export interface StepOutcome {
  /** The pages of the sites whose release has changed, such as `{ shop: "shop 1.1" }`. */
  readonly pages?: Readonly<Record<string, string>>;
  /** The sites that may lose requests. */
  readonly mayLose?: readonly string[];
  /** One pattern for each message of the receiver, in any order. */
  readonly messages?: readonly RegExp[];
}

/** The new server reports each repair by which it sets itself up, also after its sites answer. */
const SET_UP = /^\[REPAIR\] .* ran its repair on web-2: repaired/;

/** Repairs on several members share a notice only if they happen at about the same time. */
function splitByMember(headline: string): string[] {
  const [, before, members, after] = /^(\[REPAIR\] .*? ran its repair on )([^:]+)(:.*)/
    .exec(headline) ?? [];
  return members?.split(", ").map((name) => before + name + after) ?? [headline];
}

const hostOf = (site: string) => `${site}.example.internal`;

/** Sends each site a GET and a POST a second, and judges the steps. */
export class StoryWitness {
  readonly #company: Company;
  readonly #traffic: Traffic;
  readonly #pages = new Map<string, string>();
  readonly #answers: TrafficAnswer[] = [];
  #messageCount = 0;

  /** Use `StoryWitness.start`. */
  constructor(company: Company, traffic: Traffic) {
    this.#company = company;
    this.#traffic = traffic;
  }

  /** Starts without any site. */
  static async start(company: Company): Promise<StoryWitness> {
    return new StoryWitness(company, await Traffic.start(company.host("ops-1")));
  }

  /** Sends no further request to a site. */
  async dropSite(site: string): Promise<void> {
    this.#pages.delete(site);
    await this.#send();
  }

  #send(): Promise<void> {
    const hosts = Array.from(this.#pages.keys(), hostOf);
    return this.#traffic.send(
      hosts.flatMap((host) => [{ host, method: "GET" }, { host, method: "POST" }] as const),
    );
  }

  /** The ids of the orders that a site has acknowledged in the steps so far. */
  listOrders(site: string): number[] {
    return this.#answers.filter(({ host, method, status }) =>
      host === hostOf(site) && method === "POST" && status === 200
    ).map(({ id }) => id);
  }

  /** The headline of each alert and notice since the last step. One request to the receiver may have several. */
  async listMessages(): Promise<string[]> {
    const bodies = (await this.#company.host("ops-1").sh("cat /received")).split("\n");
    return bodies.filter(Boolean).flatMap((it) => JSON.parse(it).text.match(/^\[.*/gm))
      .flatMap(splitByMember)
      .filter((line) => !SET_UP.test(line))
      .slice(this.#messageCount);
  }

  /** Asserts the outcome of a step, and reports its lost requests as the name of a further step. */
  async judge(test: Deno.TestContext, { pages = {}, mayLose = [], messages = [] }: StepOutcome) {
    const before = new Map(this.#pages);
    for (const [site, page] of Object.entries(pages)) this.#pages.set(site, page);
    await eventually(async () => {
      for (const [site, page] of this.#pages) {
        assertEquals(
          (await this.#company.run(`curl -m 5 https://${hostOf(site)}`)).stdout,
          `${page}\n`,
        );
      }
      const { code, stdout } = await this.#company.run("gcheck status");
      assertEquals(code, 0, stdout);
    }, RUNS);
    await this.#judgeMessages(test, messages);
    const answers = await this.#traffic.take();
    this.#answers.push(...answers);
    const lost = answers.filter(({ status }) => status !== 200);
    await test.step(`${lost.length} of ${answers.length} requests are lost`, () => {
      assertEquals(lost.filter(({ host }) => !mayLose.map(hostOf).includes(host)).slice(0, 5), []);
      if (before.size > 0) assertGreater(answers.length, 0);
    });
    if (this.#pages.size > before.size) await this.#send();
  }

  async #judgeMessages(test: Deno.TestContext, patterns: readonly RegExp[]): Promise<void> {
    // An alert is resolved some seconds after the status. A message that comes later still fails the next step.
    await eventually(async () => {
      assertGreater((await this.listMessages()).length, patterns.length - 1);
    }, { timeoutMs: 90_000, intervalMs: 1_000 }).catch(() => {});
    const messages = await this.listMessages();
    this.#messageCount += messages.length;
    await test.step(`the receiver has had ${messages.length} messages`, () => {
      if (Deno.env.has("STORY_LOG")) print(messages.join("\n"));
      const all = messages.join("\n");
      assertEquals(messages.length, patterns.length, all);
      for (const pattern of new Set(patterns)) {
        assertMatch(all, new RegExp(pattern, "m"));
        const count = patterns.filter((it) => it === pattern).length;
        assertEquals(messages.filter((it) => pattern.test(it)).length, count, all);
      }
    });
  }
}
