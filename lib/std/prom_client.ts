/**
 * `prom-client` (Apache-2.0): metrics in the text format of Prometheus. Its index would also load
 * Node's HTTP client and OpenTelemetry, so the four classes come from their own files.
 * @module
 */
import type * as Library from "npm:prom-client@15.1.3";
import counter from "npm:prom-client@15.1.3/lib/counter.js";
import gauge from "npm:prom-client@15.1.3/lib/gauge.js";
import histogram from "npm:prom-client@15.1.3/lib/histogram.js";
import registry from "npm:prom-client@15.1.3/lib/registry.js";

/** A value that only rises. */
export const Counter: typeof Library.Counter = counter;
/** A value that rises and falls. */
export const Gauge: typeof Library.Gauge = gauge;
/** Counts observations in buckets. */
export const Histogram: typeof Library.Histogram = histogram;
/** A set of metrics, which it renders as text. */
export const Registry: typeof Library.Registry = registry;
