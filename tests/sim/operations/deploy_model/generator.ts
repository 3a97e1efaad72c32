/**
 * Draws the story of a seed. Those of even seeds have a command in or just after an outage. In those that
 * end in 9, a member returns, joins or changes its tags during a deploy. In those that end in 7, only an action
 * installs a release. In those that end in 5, a deploy follows cancelled ones.
 * @module
 */
import { SeededRandom } from "../../simulator/time.ts";
import {
  ACTIVITIES,
  CLIENT_ENDS,
  type Disturbance,
  FLAWS,
  involves,
  MEMBER_FAULTS,
  type Outage,
  renamesInLockOut,
  type Round,
  SCHEDULES,
  type Story,
} from "./story.ts";

/** The edits and flaws that combine with each other, and with every disturbance. */
const MIXED_EDITS = [
  "release",
  "tuning",
  "password",
  "port",
  "migration",
  "site",
  "takeover",
  "rename",
  "warning",
  "wobble",
  "job",
] as const;
const MIXED_FLAWS = [
  "no start",
  "no answer",
  "late crash",
  "second member",
  "port alone",
  "misread password",
  "local database",
  "bad migration",
  "bad proxy",
  "kills its member",
] as const;

/** What a cancelled deploy, or the one after it, may change beside the release. */
const MORE_EDITS = ["tuning", "port", "migration", "takeover", "password"] as const;

/** The rounds of a story, and the settings that they need. */
type Plot = Partial<Story> & Pick<Story, "rounds">;

/** The story of a seed. */
export function drawStory(seed: number): Story {
  const random = new SeededRandom(`deploys ${seed}`);
  const size = random.pick([2, 2, 3]);
  const plots = seed % 2 === 0
    ? [
      drawFix,
      drawFix,
      drawFix,
      drawRollback,
      drawRollback,
      drawRollback,
      drawUnrelated,
      drawAfterOutage,
      drawAfterOutage,
      drawLastingDamage,
    ]
    : seed % 10 === 9
    ? [drawArrival, drawArrival, drawOtherRole]
    : seed % 10 === 7
    ? [drawInstaller]
    : seed % 10 === 5
    ? [drawCancelled]
    : random.chance(0.7)
    ? [drawMixed]
    : [drawCommit, drawOutsideView, drawLastingDamage, drawLaterMigration];
  const drawn: Story = {
    seed,
    size,
    drains: random.chance(0.3),
    limit: random.pick([undefined, undefined, "max-repairing", "max-failures"]),
    balancer: random.pick([undefined, undefined, undefined, "random", "each"]),
    hasThreshold: random.chance(0.2),
    restartsItself: random.chance(0.5),
    failing: random.chance(0.2) ? random.pick(SCHEDULES) : undefined,
    flaky: random.chance(0.3) ? random.pick(SCHEDULES) : undefined,
    hasSlowSchedule: random.chance(0.05),
    sharesFile: random.chance(0.15),
    ...random.pick(plots)(random, size),
  };
  const story = { ...drawn, rounds: drawn.rounds.map(withoutSplitFleet) };
  // That flaw needs two members to show, even if a third is left out.
  return involves(story, "second member") ? { ...story, size: 3 } : story;
}

/**
 * Allowance "split fleet": if a release with a rename works only on its canary, that member needs the new password,
 * and the others need the old one. No ending serves both, so this release works nowhere.
 */
function withoutSplitFleet(round: Round): Round {
  return renamesInLockOut(round) && round.flaw === "second member"
    ? { ...round, flaw: "no answer" }
    : round;
}

/** A good deploy without disturbances, in which each run of one check fails by chance. */
export function drawFlakyStory(seed: number): Story {
  const random = new SeededRandom(`flaky deploys ${seed}`);
  return {
    seed,
    size: random.pick([2, 3]),
    flaky: random.pick(["db", "app", "proxy"]),
    flakeRate: random.pick([0.05, 0.1, 0.2, 0.3]),
    rounds: [{ edits: [random.pick(["release", "release", "migration", "port"])], watches: true }],
  };
}

/** One or two rounds on a healthy fleet, each with up to two disturbances. */
function drawMixed(random: SeededRandom): Plot {
  if (random.chance(0.04)) {
    const flaw = random.pick(["port alone", "no answer"]);
    // -drain refuses to take out the last server that passes its health check.
    const settings = { balancer: undefined, ...flaw === "no answer" && { drains: false } };
    return { ...settings, rounds: [{ edits: [], flaw, ignores: true }] };
  }
  const first = drawRound(random);
  const isLast = first.disturbances!.some(({ kind }) => kind === "apply") || random.chance(0.8);
  return { rounds: isLast ? [first] : [first, drawRound(random)] };
}

/** A new release during an outage. A bad one can only be told from the outage on a healthy member. */
function drawFix(random: SeededRandom, size: number): Plot {
  const outage = drawOutage(random, size);
  const edits = [
    "release",
    ...random.pick([[], [], ["migration"], ["site"], ["tuning"], ["rename"]]),
  ];
  if (random.chance(0.25)) {
    const flaw = outage.nodes.length < size ? random.pick(["no start", "no answer"]) : "no start";
    return { rounds: [{ outage, edits: [], flaw, retries: random.below(2) }] };
  }
  const disturbances = drawDisturbances(random, [CLIENT_ENDS, MEMBER_FAULTS], 0.2);
  const watches = random.chance(0.25);
  return { rounds: [{ outage, edits, disturbances, watches, staysAway: random.chance(0.5) }] };
}

/** A release passes its deploy, fails later, and is rolled back. */
function drawRollback(random: SeededRandom, size: number): Plot {
  const edits = random.pick([
    ["release"],
    ["interface"],
    ["release", "migration"],
    ["release", "port"],
  ]);
  const outage = drawOutage(random, size);
  const stuck = random.chance(0.3) ? random.pick(outage.nodes) : undefined;
  const rollback: Round = {
    edits: [],
    rollsBack: true,
    outage: { ...outage, stuck },
    retries: stuck ? random.below(2) : 0,
    watches: random.chance(0.2),
    disturbances: stuck ? [] : drawDisturbances(random, [CLIENT_ENDS], 0.25),
  };
  return { rounds: [{ edits }, rollback] };
}

/** A member returns or joins while a deploy watches its stages. */
function drawArrival(random: SeededRandom): Plot {
  const edits = random.pick([["release"], ["migration"], ["password"], ["port"], ["rename"]]);
  const disturbance: Disturbance = random.chance(0.3)
    ? { kind: "new member", at: "restart", afterMs: random.below(40_000) }
    : {
      kind: random.pick(["kill", "power cut"]),
      at: random.pick(["before", "entry"]),
      isElsewhere: random.chance(0.5),
      forMs: random.pick([20_000, 40_000, 70_000]),
    };
  const flaw = random.pick([undefined, undefined, "bad proxy", "late crash"]);
  return { size: 3, rounds: [{ edits, flaw, watches: true, disturbances: [disturbance] }] };
}

/** An action installs a release. It is good, is bad at once or later, or is rolled back in an outage. */
function drawInstaller(random: SeededRandom, size: number): Plot {
  const installer = random.pick(["script", "subscribed"] as const);
  const flaw = random.pick([undefined, "no start", "no answer", "late crash", "late crash"]);
  if (flaw === undefined && random.chance(0.5)) return { installer, ...drawRollback(random, size) };
  const disturbances = drawDisturbances(random, [CLIENT_ENDS, MEMBER_FAULTS], 0.2);
  const first: Round = {
    edits: random.pick([["release"], ["release", "migration"]]),
    flaw,
    watches: flaw === "late crash" || random.chance(0.2),
    retries: Number(flaw !== undefined && disturbances.length === 0 && random.chance(0.4)),
    disturbances,
    staysAway: random.chance(0.4),
  };
  return { installer, rounds: random.chance(0.3) ? [first, { edits: ["release"] }] : [first] };
}

/** One or two deploys are cancelled. The next one is good or bad, and may lose its client too. */
function drawCancelled(random: SeededRandom): Plot {
  const drawEdits = () => [
    "release",
    ...random.pick([[], [], [], ...MORE_EDITS.map((it) => [it])]),
  ];
  const drawEnd = () => ({
    kind: random.pick(CLIENT_ENDS),
    at: "restart",
    skips: random.pick([0, 1, 1, 2, 3, 9]),
    afterMs: random.below(random.pick([400, 8_000])),
  });
  const followsCancelled = Array.from({ length: random.pick([1, 1, 1, 2]) }, () => ({
    edits: drawEdits(),
    flaw: random.chance(0.15) ? random.pick(["no answer", "late crash"]) : undefined,
    end: drawEnd(),
  }));
  const flaw = random.chance(0.6)
    ? random.pick([
      "no start",
      "no answer",
      "no answer",
      "second member",
      "local database",
      "bad proxy",
    ])
    : undefined;
  const disturbances = random.chance(0.3) ? [{ ...drawEnd(), skips: random.below(2) }] : [];
  const isAlone = flaw !== undefined && disturbances.length === 0;
  const round: Round = {
    followsCancelled,
    edits: drawEdits(),
    flaw,
    disturbances,
    staysAway: random.chance(0.6),
    retries: Number(isAlone && random.chance(0.3)),
    isRegretted: isAlone && FLAWS[flaw] === "app" && random.chance(0.4),
  };
  const installer = random.pick([undefined, undefined, undefined, "script", "subscribed"] as const);
  return { size: 3, installer, rounds: [round] };
}

/** The canary or another member leaves the target for a while. */
function drawOtherRole(random: SeededRandom): Plot {
  const disturbance: Disturbance = {
    kind: "other role",
    at: random.pick(["before", "restart", "restart"]),
    afterMs: random.below(15_000),
    isElsewhere: random.chance(0.3),
    forMs: random.pick([25_000, undefined]),
  };
  const edits = random.pick([["release"], ["release", "migration"]]);
  const flaw = random.pick([undefined, "late crash"]);
  const round = { edits, flaw, watches: true, disturbances: [disturbance] };
  return { size: 3, balancer: undefined, rounds: [round] };
}

/** A key is revoked during an outage. */
function drawUnrelated(random: SeededRandom, size: number): Plot {
  return { rounds: [{ edits: ["revocation"], outage: drawOutage(random, size) }] };
}

/** Any deploy, when the checks have failed in the last minutes. */
function drawAfterOutage(random: SeededRandom, size: number): Plot {
  const { rounds: [first], ...settings } = random.pick([drawMixed, drawOutsideView])(random);
  const outage: Outage = { ...drawOutage(random, size), kind: "over", ageMs: 65_000 };
  return { ...settings, rounds: [{ ...first!, outage }] };
}

/** Only the balancer can judge the release, or only a check of the next schedule. */
function drawOutsideView(random: SeededRandom): Plot {
  const flaw = random.pick(["loopback", "loopback", "port alone", undefined]);
  const edits = random.pick([["release"], ["release", "interval"]]);
  const disturbances = drawDisturbances(random, [["balancer lost"]], 0.4)
    .map((each) => ({ ...each, at: "restart", skips: 0 }));
  return { balancer: random.pick(["random", "each"]), rounds: [{ edits, flaw, disturbances }] };
}

/** A change whose rollback may leave a member broken is repeated, and then other changes follow. */
function drawLastingDamage(random: SeededRandom): Plot {
  const flaw = random.pick(["new file", "rename alone", "rename alone", "late proxy"]);
  if (flaw === "late proxy") {
    return { hasPlainAction: true, rounds: [{ edits: [], flaw, watches: true }] };
  }
  const first = { edits: [], flaw, retries: 1 + random.below(2) };
  if (flaw === "new file") return { hasPlainAction: true, rounds: [first] };
  return { rounds: [first, { edits: [random.pick(["migration", "migration", "revocation"])] }] };
}

/** A migration and its release work on the canary, and then the migration fails on the next member. */
function drawLaterMigration(random: SeededRandom): Plot {
  const disturbances = drawDisturbances(random, [CLIENT_ENDS], 0.3);
  const round: Round = {
    edits: random.pick([[], ["release"], ["release", "tuning"]]),
    flaw: "second migration",
    disturbances,
    staysAway: random.chance(0.6),
    retries: Number(disturbances.length === 0 && random.chance(0.4)),
  };
  return { rounds: [round] };
}

/** A commit has to prune a schedule or to store a job, and its client may die in it. */
function drawCommit(random: SeededRandom): Plot {
  const edits = [
    "release",
    ...random.pick([["new name"], ["job"], ["new name", "job"], ["password"]]),
  ];
  const disturbances = random.chance(0.6)
    ? [{ kind: "client dies", at: "commit", skips: random.below(2) }]
    : [];
  const flaw = disturbances.length === 0 && random.chance(0.4) ? "no answer" : undefined;
  const round = { edits, flaw, disturbances, staysAway: true, gainsMember: random.chance(0.6) };
  return { hasSlowSchedule: false, rounds: [round] };
}

function drawOutage(random: SeededRandom, size: number): Outage {
  const first = random.below(size);
  const length = 1 + random.below(size);
  return {
    kind: random.pick(["sick", "crash"]),
    nodes: Array.from({ length }, (_, index) => `n${(first + index) % size + 1}`),
    ageMs: random.pick([2_000, 70_000, 70_000]),
  };
}

function drawDisturbances(
  random: SeededRandom,
  groups: readonly (readonly Disturbance["kind"][])[],
  chance: number,
): Disturbance[] {
  const drawn = groups.filter(() => random.chance(chance)).slice(0, 2);
  return drawn.map((kinds) => drawDisturbance(random, random.pick(kinds)));
}

function drawRound(random: SeededRandom): Round {
  const flaw = random.chance(0.55) ? random.pick(MIXED_FLAWS) : undefined;
  const length = random.below(3) + Number(flaw === undefined);
  const edits = [...new Set(Array.from({ length }, () => random.pick(MIXED_EDITS)))];
  const disturbances = drawDisturbances(random, [CLIENT_ENDS, MEMBER_FAULTS, ACTIVITIES], 0.4);
  const isOfApp = (FLAWS[flaw] ?? "app") === "app" && flaw !== "misread password" &&
    edits.every((edit) => ["release", "site", "takeover", "warning"].includes(edit));
  const confirms = random.chance(0.1);
  const isLate = flaw === "late crash" || flaw === "kills its member";
  const round: Round = {
    edits,
    flaw,
    watches: (isLate && !confirms) || random.chance(0.05),
    confirms,
    isPartial: isOfApp && random.chance(0.3),
    hasHiccup: edits.includes("tuning") && FLAWS[flaw] !== "db" && random.chance(0.5),
    followsApply: disturbances.length === 0 && (isOfApp || FLAWS[flaw] === "app") &&
      random.chance(0.5),
    isRegretted: isOfApp && disturbances.length === 0 && random.chance(0.7),
    retries: Number(flaw !== undefined && disturbances.length === 0 && random.chance(0.4)),
    disturbances,
    staysAway: random.chance(0.4),
    sequel: random.pick(["repeat", "rollback", "old files"]),
  };
  const hasNewPassword = flaw === "misread password" || edits.includes("password");
  // `gcheck rollback` restores neither a password nor a column.
  const isReversible = !hasNewPassword && !edits.includes("rename");
  const isStored = round.sequel !== "repeat" && isReversible && length !== 2;
  // After the database's new password, the health check would never pass before the member's change.
  const hasHiccup = round.hasHiccup && !hasNewPassword;
  return { ...round, hasHiccup, sequel: isStored ? "stored rollback" : round.sequel };
}

function drawDisturbance(random: SeededRandom, kind: Disturbance["kind"]): Disturbance {
  const isOfClient = CLIENT_ENDS.includes(kind);
  const at = kind === "apply"
    ? "restart"
    : random.pick(["entry", "restart", isOfClient ? "entry" : "before"] as const);
  return {
    kind,
    at,
    skips: random.below({ before: 1, entry: random.pick([6, 18]), restart: 3 }[at]),
    afterMs: at === "before" ? 0 : random.below(random.pick([15, 400, 5_000])),
    isElsewhere: random.chance(0.3),
    forMs: random.pick([3_000, 25_000, undefined]),
  };
}
