/**
 * The figures and charts of one batch in clusters of up to 10,000 nodes, for
 * `tests/sim/README.md`.
 * @module
 */
import { DEFAULT_GOSSIP_SETTINGS } from "../../lib/gossip/batches/settings.ts";
import { CHOICE_MS, COMMIT_MS } from "./simulator/converged_cluster.ts";
import { type BurstFigures, type BurstOptions, HOST, measureBurst, quantile } from "./burst.ts";
import { type Chart, drawChart, formatNumber } from "./chart.ts";

/** Options of `measureScale`. */
export interface ScaleOptions {
  /** The largest cluster. */
  readonly nodes: number;
  readonly seed: number;
  /** Called with each line of the table. */
  readonly write: (line: string) => void;
}

/** The sizes of the clusters without faults. */
const SIZES = [100, 300, 1_000, 3_000];
/** The faults in the largest cluster: the share of packets lost, and of members killed. */
const FAULTS = [[0.01, 0], [0.05, 0], [0.2, 0], [0, 0.01]] as const;
/** The longest time of a packet from one host to another (`VirtualNetwork.quality`). */
const LONGEST_LEG_MS = 1;

const COLUMNS = [
  ...["nodes", "packets lost", "killed", "have the batch ms", "results at the origin ms"],
  ...[
    "copies",
    "packets/node",
    "bytes/node",
    "connections",
    "packets to the origin in 0.1 s",
    "lost there",
  ],
];

/** Measures one batch in clusters of several sizes and with faults; returns the charts by file name. */
export async function measureScale(
  { nodes, seed, write }: ScaleOptions,
): Promise<ReadonlyMap<string, string>> {
  write(`| ${COLUMNS.join(" | ")} |`);
  write(`|${" --- |".repeat(COLUMNS.length)}`);
  const measure = async (options: Omit<BurstOptions, "seed">) => {
    const figures = await measureBurst({ ...options, seed });
    write(tableRow(figures));
    return figures;
  };
  const sizes: BurstFigures[] = [];
  for (const size of [...SIZES.filter((each) => each < nodes), nodes]) {
    sizes.push(await measure({ nodes: size, loss: 0, dying: 0 }));
  }
  const faults: BurstFigures[] = [];
  for (const [loss, dying] of FAULTS) faults.push(await measure({ nodes, loss, dying }));
  const charts = {
    "push.svg": pushChart(sizes),
    "faults.svg": faultsChart([sizes.at(-1)!, ...faults]),
    "results.svg": resultsChart(sizes),
  };
  return new Map(Object.entries(charts).map(([name, chart]) => [name, drawChart(chart)]));
}

/** The levels of the push tree below its root: each node has `fanOut` below itself. */
export function treeDepth(nodes: number, fanOut = DEFAULT_GOSSIP_SETTINGS.gossipGroup): number {
  let depth = 0;
  for (let reached = 1; reached < nodes; reached += fanOut ** depth) depth++;
  return depth;
}

function tableRow(figures: BurstFigures): string {
  const times = (sorted: readonly number[]) =>
    [0.5, 0.99, 1].map((share) => formatNumber(Math.round(quantile(sorted, share)))).join(" / ");
  const cells = [
    formatNumber(figures.nodes),
    `${figures.loss * 100} %`,
    `${figures.dying * 100} %`,
    times(figures.reachedMs),
    times(figures.resultsMs),
    figures.copies.toFixed(2),
    figures.packetsPerNode.toFixed(1),
    formatNumber(Math.round(figures.bytesPerNode)),
    formatNumber(figures.connections),
    formatNumber(figures.originPeakPackets),
    formatNumber(figures.originOverflows),
  ];
  return `| ${cells.join(" | ")} |`;
}

const NODES_AXIS = {
  label: "nodes",
  ticks: [100, 1_000, 10_000, 100_000, 1_000_000],
  logarithmic: true,
} as const;

function pushChart(sizes: readonly BurstFigures[]): Chart {
  const measured = (share: number) =>
    sizes.map(({ nodes, reachedMs }) => [nodes, quantile(reachedMs, share)] as const);
  const choiceMs = (nodes: number) => (treeDepth(nodes) + 1) * CHOICE_MS * nodes;
  const hopsMs = (nodes: number) => COMMIT_MS + treeDepth(nodes) * (LONGEST_LEG_MS + HOST.packetMs);
  return {
    title: "Time until members have a batch",
    x: NODES_AXIS,
    y: { label: "ms since its issue", ticks: [1, 10, 100, 1_000, 10_000], logarithmic: true },
    series: [
      { name: "all members", points: measured(1) },
      { name: "half of the members", points: measured(0.5) },
      {
        name: "theory",
        points: steps((nodes) => choiceMs(nodes) + hopsMs(nodes)),
        predicted: true,
      },
      { name: "theory, if no node listed all members", points: steps(hopsMs), predicted: true },
    ],
  };
}

function faultsChart(runs: readonly BurstFigures[]): Chart {
  const shares = Array.from({ length: 101 }, (_, index) => Math.max(index, 0.1) / 100);
  return {
    title: `Members that have a batch, of ${formatNumber(runs[0]!.nodes)}`,
    x: {
      label: "ms since its issue",
      ticks: [5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000],
      logarithmic: true,
    },
    y: { label: "% of the members", ticks: [0, 20, 40, 60, 80, 100] },
    series: runs.map(({ loss, dying, reachedMs }) => ({
      name: dying > 0
        ? `${dying * 100} % of the members are killed meanwhile`
        : loss > 0
        ? `${loss * 100} % of the packets are lost`
        : "no faults",
      points: shares.map((share) => [quantile(reachedMs, share), share * 100] as const),
    })),
  };
}

function resultsChart(sizes: readonly BurstFigures[]): Chart {
  return {
    title: "Time until the origin has all results",
    x: NODES_AXIS,
    y: {
      label: "seconds since its issue",
      ticks: [0.01, 0.1, 1, 10, 100, 1_000],
      logarithmic: true,
    },
    series: [
      {
        name: "measured",
        points: sizes.map(({ nodes, resultsMs }) =>
          [nodes, quantile(resultsMs, 1) / 1_000] as const
        ),
      },
      {
        name: "two packets of 0.1 ms for each result",
        points: steps((nodes) => 2 * HOST.packetMs * nodes / 1_000),
        predicted: true,
      },
    ],
  };
}

/** Points of a prediction, close enough to show its steps. */
function steps(predict: (nodes: number) => number): (readonly [number, number])[] {
  return Array.from({ length: 201 }, (_, index) => {
    const nodes = Math.round(100 * 10 ** (index / 50));
    return [nodes, predict(nodes)] as const;
  });
}
