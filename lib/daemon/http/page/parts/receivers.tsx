/**
 * The receivers of alerts, with their health.
 * @module
 */
import { h, type VNode } from "../../../../base/npm/preact.ts";
import type { ReceiversRecord } from "../../api/types.ts";
import { useResource } from "../data/resource.ts";
import { useStatus } from "../data/status.tsx";
import { listReceivers } from "../model/receivers.ts";
import { Card, Some } from "./layout.tsx";
import { Badge } from "./marks.tsx";

/** The senders are asked at most this often. */
const PAUSE_MS = 5_000;

/** The card of all receivers of the cluster; nothing while they are not known. */
export function Receivers(): VNode | null {
  const { data } = useResource<ReceiversRecord>("receivers", ["status"], { pauseMs: PAUSE_MS });
  const members = useStatus({}).data?.nodes ?? [];
  if (data === undefined) return null;
  const receivers = listReceivers(data.receivers, members);
  return (
    <Card title="Alert receivers">
      <div class="rows">
        {receivers.length === 0 && (
          <p class="muted">
            No receiver is set, so nobody is notified of failures. Add one with the setting{" "}
            <code>notify</code>.
          </p>
        )}
        <Some of={receivers} first={8}>
          {({ name, detail, tone, label }) => (
            <div class="item" key={name}>
              <p class="lines">
                <span>
                  <b>{name}</b> <span class="muted">{detail}</span>
                </span>
              </p>
              <Badge tone={tone} label={label} />
            </div>
          )}
        </Some>
      </div>
    </Card>
  );
}
