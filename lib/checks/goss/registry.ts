/**
 * The registry of the resource types of Goss. To add one: a file in `types/` and a line here.
 * @module
 */
import type { GossType } from "./native.ts";
import { GROUP, USER } from "./types/accounts.ts";
import { ADDR } from "./types/addr.ts";
import { COMMAND } from "./types/command.ts";
import { DNS } from "./types/dns.ts";
import { FILE } from "./types/file.ts";
import { HTTP } from "./types/http.ts";
import { INTERFACE } from "./types/interface.ts";
import { KERNEL_PARAM } from "./types/kernel_param.ts";
import { MATCHING } from "./types/matching.ts";
import { MOUNT } from "./types/mount.ts";
import { PACKAGE } from "./types/package.ts";
import { PORT } from "./types/port.ts";
import { PROCESS } from "./types/process.ts";
import { SERVICE } from "./types/service.ts";

/** All resource types that are translated. */
export const GOSS_TYPES: readonly GossType[] = [
  FILE,
  PACKAGE,
  SERVICE,
  PORT,
  USER,
  GROUP,
  COMMAND,
  PROCESS,
  KERNEL_PARAM,
  MOUNT,
  INTERFACE,
  ADDR,
  DNS,
  HTTP,
  MATCHING,
];
