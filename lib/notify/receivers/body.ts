/**
 * The `body` of a webhook: a Go template over the JSON of a notification. Only a daemon that has one
 * loads this file.
 * @module
 */
import { CheckFileError, UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import { renderValue } from "../../checks/goss/template.ts";
import type { AlertNews, Notification } from "../alert.ts";
import { composeNotification, composeTest, withoutMentions } from "../text/notification.ts";
import type { Receiver, Webhook } from "../receiver_settings.ts";

/** A missing field is an error in a template, so those that a notification may lack are empty. */
const NOTIFICATION = { shortened: false, omitted: 0, test: false };
const ALERT = {
  schedule: "",
  check: "",
  node: "",
  title: "",
  description: "",
  started_at: "",
  url: "",
  ended: "",
  unknown: 0,
  recurring: false,
};

/** Renders the body. Raises `UsageError`, which quotes none of it: it may hold a key. */
export function renderBody({ body = "", headers }: Webhook, notification: Notification): string {
  const alerts = notification.alerts.map((alert) => ({ ...ALERT, ...alert }));
  const text = withoutMentions(notification.text);
  let rendered: string;
  try {
    rendered = renderValue(body, { ...NOTIFICATION, ...notification, text, alerts });
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    const { line, column, message } = error.problems[0]!;
    throw new UsageError(`body: line ${line}, column ${column}: ${message}`);
  }
  try {
    if (/json/i.test(headers?.["content-type"] ?? "json")) JSON.parse(rendered);
  } catch {
    throw new UsageError(
      'body: the result is not JSON: write each value as in {"content": {{ .text | toJson }}}, ' +
        "or give another Content-Type in headers",
    );
  }
  return rendered;
}

/**
 * Tries the body of a receiver on a test, a failure, a recovery and a lost member. Raises `UsageError`
 * if it fails on one of them. Returns a warning if it fails only on an unusual name of a check.
 */
export function tryBody(receiver: Receiver & Webhook): string[] {
  const envelope = { cluster: { id: "0", name: "c" }, receiver, sender: "web-1", wallMs: 0 };
  const test = composeTest(envelope);
  const hard = 'a "text"\\\nof two lines';
  const reasons = [{ reason: hard, count: 1, nodes: ["web-1"] }];
  const failure = { ...test.alerts[0]!, severity: "critical", title: hard, reasons } as const;
  const samples: AlertNews[][] = [
    [{ ...failure, description: hard, url: "https://example.com/" }, failure],
    [{ ...failure, state: "resolved", reasons: [] }],
    [{ kind: "member_failed", state: "firing", severity: "critical", count: 1, reasons }],
  ];
  for (
    const notification of [
      test,
      ...samples.map((alerts) => composeNotification(alerts, 0, envelope)),
    ]
  ) {
    withSource(`notify: receiver ${receiver.name}`, () => renderBody(receiver, notification));
  }
  try {
    renderBody(receiver, composeNotification([{ ...failure, check: 'a "b" \\c' }], 0, envelope));
    return [];
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return [
      `the receiver ${receiver.name} would get no alert of a check with a quote or a backslash in ` +
      `its name: ${error.message}`,
    ];
  }
}
