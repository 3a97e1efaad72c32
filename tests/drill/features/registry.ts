/**
 * The features of a drill.
 * @module
 */
import type { Feature } from "../feature.ts";
import type { Lab } from "../lab.ts";
import { alertmanager } from "../receivers/alertmanager.ts";
import { command } from "../receivers/command.ts";
import { mail } from "../receivers/mail.ts";
import { webhook } from "../receivers/webhook.ts";
import { actionLog } from "./action_log.ts";
import { audit } from "./audit.ts";
import { batches } from "./batches.ts";
import { deploys } from "./deploys.ts";
import { http } from "./http.ts";
import { job } from "./job.ts";
import { logs } from "./logs.ts";
import { maintenance } from "./maintenance.ts";
import { reload } from "./reload.ts";
import { repairs } from "./repairs.ts";
import { services } from "./services.ts";
import { shop } from "./shop.ts";
import { starvation } from "./starvation.ts";
import { stream } from "./stream.ts";
import { trust } from "./trust.ts";

/** In the order in which each step calls them. */
export const FEATURES: readonly ((lab: Lab) => Feature)[] = [
  starvation,
  trust,
  webhook,
  alertmanager,
  mail,
  command,
  reload,
  http,
  actionLog,
  deploys,
  services,
  job,
  logs,
  audit,
  batches,
  repairs,
  shop,
  maintenance,
  stream,
];
