/**
 * Runs Debian's Alertmanager on the loopback interface.
 * @module
 */
import type { TestCluster } from "./cluster.ts";
import { eventually } from "./process.ts";

const ALERTMANAGER = "/usr/bin/prometheus-alertmanager";
/** Whether this machine has Alertmanager. */
export const isInstalled = await Deno.stat(ALERTMANAGER).then(() => true, () => false);
/** The end of the name of a test that needs it. */
export const because = isInstalled ? "" : " (skipped, this test needs prometheus-alertmanager)";

/** What Alertmanager posts to its own webhook. */
export interface Routed {
  readonly alerts: { status: string; labels: Record<string, string> }[];
}

/** Starts Alertmanager, which passes each alert on to `hook`. */
export function startAlertmanager(cluster: TestCluster, hook: string) {
  const config = cluster.writeChecks("alertmanager.json", {
    route: { receiver: "hook", group_by: ["..."], group_wait: "0s", group_interval: "1s" },
    receivers: [{ name: "hook", webhook_configs: [{ url: hook }] }],
  });
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const address = `127.0.0.1:${listener.addr.port}`;
  listener.close();
  const child = new Deno.Command(ALERTMANAGER, {
    args: [
      `--config.file=${config}`,
      `--storage.path=${cluster.path("alertmanager")}`,
      `--web.listen-address=${address}`,
      "--cluster.listen-address=",
    ],
    stdout: "null",
    stderr: "null",
  }).spawn();
  const stop = async () => {
    child.kill("SIGKILL");
    await child.status;
  };
  const ready = () =>
    eventually(async () => void await (await fetch(`http://${address}/-/ready`)).text());
  return { url: `http://${address}`, ready, [Symbol.asyncDispose]: stop };
}
