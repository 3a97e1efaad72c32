/**
 * The `body` of a webhook: a Go template over the JSON of a notification. Only a daemon that has one
 * loads this file.
 * @module
 */
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import { renderValue } from "../../../base/go_templates/template.ts";
import type { AlertNews, Notification } from "../alert.ts";
import { composeNotification, composeTest, withoutMentions } from "../text/notification.ts";
import type { Receiver, Webhook } from "../receiver_settings.ts";

/** A value for each optional field, so that the type checker finds one that is left out. */
type Defaults<T> = { readonly [K in keyof T as undefined extends T[K] ? K : never]-?: unknown };

/**
 * Empty defaults for the optional fields of a notification, because a missing field is an error in a
 * template.
 */
export const OPTIONAL_FIELDS: {
  readonly notification: Defaults<Notification>;
  readonly alert: Defaults<AlertNews>;
} = {
  notification: { shortened: false, omitted: 0, test: false },
  alert: {
    schedule: "",
    check: "",
    node: "",
    nodes: [],
    title: "",
    description: "",
    started_at: "",
    url: "",
    ended: "",
    unknown: 0,
    recurring: false,
    flapping: false,
    minority: false,
    last_known: [],
    past: [],
    over: false,
    ended_at: "",
    ended_earlier: false,
  },
};

/**
 * Formats text as a Markdown code block, so that no chat service interprets it as markup. Links to the web UI
 * follow the block, where they are clickable. The result is at most 8 characters longer than the input.
 */
function toMarkdown(text: string, { alerts }: Notification): string {
  const urls = new Set(alerts.map(({ url }) => url));
  const { links = [], lines = [] } = Object.groupBy(
    text.split("\n"),
    (line) => urls.has(line.trim()) ? "links" : "lines",
  );
  const code = lines.join("\n").replaceAll(/`{2,}/g, (run) => "\u02cb".repeat(run.length));
  return ["```", code, "```", ...links.map((link) => link.trim())].join("\n");
}

/** Renders the body. Raises `UsageError`, which does not quote the body, because it may contain a key. */
export function renderBody({ body = "", headers }: Webhook, notification: Notification): string {
  const alerts = notification.alerts.map((alert) => ({
    ...OPTIONAL_FIELDS.alert,
    ...alert,
    reasons: alert.reasons.map((group) => ({ ...group, brief: group.brief ?? "" })),
  }));
  const text = withoutMentions(notification.text);
  const markdown = toMarkdown(text, notification);
  let rendered: string;
  try {
    rendered = renderValue(body, {
      ...OPTIONAL_FIELDS.notification,
      ...notification,
      text,
      markdown,
      alerts,
    });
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
