/**
 * `-output prometheus`: the text exposition format, for the textfile collector of the node exporter.
 * That collector refuses timestamps and repeated series, and a batch id would make new series at
 * each run: the output has none of them.
 * @module
 */
import { isAccepted, isSuccess, isTolerated } from "../../check.ts";
import { measurementsOf } from "../../performance.ts";
import { printable } from "../../../base/printable.ts";
import { clusterVerdict } from "../clusters/cluster_part.ts";
import { listReportCases } from "../findings.ts";
import type { ReportFormat } from "../report_format.ts";

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [labels: Labels, value: number];

/** The format `prometheus`: gauges for the verdict, each cluster, each node and each check. */
export const PROMETHEUS_FORMAT: ReportFormat = {
  name: "prometheus",
  summary: "for the textfile collector",
  write(whole) {
    // With several clusters, each has a part, and its samples get the label `cluster`. A part that has no
    // report has a `gap` instead: the cluster has not answered, or was not selected.
    const parts = whole.clusters?.parts ?? [];
    const reports = whole.clusters
      ? parts.flatMap(({ cluster, report }) =>
        report ? [{ clusterLabel: { cluster }, report }] : []
      )
      : [{ clusterLabel: {}, report: whole }];
    const results = reports.flatMap(({ clusterLabel, report }) =>
      listReportCases(report).flatMap(({ node, check, result }) => {
        if (result === undefined) return [];
        const labels = { ...clusterLabel, node, check };
        return [{ labels, result, outcome: result.outcome }];
      })
    );
    // In a status, `since` lists the results that the members have really sent. A summary only counts
    // its passing checks, so the other results are placeholders without a duration.
    const timed = results.filter(({ result }) => whole.fleet?.since.has(result) ?? true);
    return [
      gauge("success", "Whether every member answered and all checks succeeded.", [
        [{}, Number(whole.verdict === "pass")],
      ]),
      gauge(
        "cluster_success",
        "The same for one of several clusters.",
        parts.map(({ cluster, report, gap }) => [
          { cluster },
          // A cluster that was not selected has no verdict, and must not raise an alert.
          Number((clusterVerdict(gap, report?.verdict) ?? "pass") === "pass"),
        ]),
      ),
      gauge(
        "cluster_answered",
        "Whether the daemon of one of several clusters has answered.",
        parts.map((
          { cluster, gap },
        ) => [{ cluster }, Number(!gap || gap.state === "not_selected")]),
      ),
      gauge(
        "node_answered",
        "Whether a targeted member reported its results.",
        reports.flatMap(({ clusterLabel, report }) =>
          report.nodes.map((
            { node, state },
          ): Sample => [{ ...clusterLabel, node }, Number(state === "done")])
        ),
      ),
      gauge(
        "node_left",
        "1 for a member that the target selects and that left the cluster.",
        reports.flatMap(({ clusterLabel, report }) =>
          (report.state?.left ?? []).map((node): Sample => [{ ...clusterLabel, node }, 1])
        ),
      ),
      gauge(
        "check_success",
        "Whether a check passed, was repaired, or was skipped as its file says.",
        results.map(({ labels, outcome }) => [labels, Number(isSuccess(outcome))]),
      ),
      gauge(
        "check_outcome",
        "1 for the outcome of a check.",
        results.map(({ labels, outcome }) => [{ ...labels, outcome: outcome.status }, 1]),
      ),
      gauge(
        "check_accepted",
        "1 for a finding that is accepted, with the reason.",
        results.filter(({ outcome }) => isAccepted(outcome))
          .map(({ labels, outcome: { reason = "" } }) => [{ ...labels, reason }, 1]),
      ),
      gauge(
        "check_tolerated",
        "1 for a failure that stays below -fail-when. It is accepted too.",
        results.filter(({ outcome }) => isTolerated(outcome)).map(({ labels }) => [labels, 1]),
      ),
      gauge(
        "check_duration_seconds",
        "How long a check took, without its action.",
        timed.map(({ labels, result }) => [labels, result.durationMs / 1_000]),
      ),
      gauge(
        "check_value",
        "A value that a check measured, in the base unit that the label unit names.",
        results.flatMap(({ labels, result: { performance = "" } }) =>
          measurementsOf(performance).map((
            { value, ...named },
          ): Sample => [{ ...labels, ...named }, value])
        ),
      ),
    ].join("");
  },
};

/** A metric family; empty without samples. Of samples with equal labels, the last one is kept. */
function gauge(suffix: string, help: string, samples: readonly Sample[]): string {
  if (samples.length === 0) return "";
  const name = `gcheck_${suffix}`;
  const series = new Map(samples.map(([labels, value]) => [labelText(labels), value]));
  const lines = Array.from(series, ([labels, value]) => `${name}${labels} ${value}\n`);
  return `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${lines.join("")}`;
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => {
    const escaped = value.replace(/[^\n]+/g, printable).replace(/[\\"]/g, "\\$&");
    return `${name}="${escaped.replaceAll("\n", "\\n")}"`;
  });
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}
