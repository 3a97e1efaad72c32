/**
 * `croner` (MIT): cron expressions in a time zone. Only its calculations are used.
 * @module
 */
export { Cron } from "npm:croner@11.2.3";
