/**
 * `croner` (MIT): cron expressions in a time zone. Only its calculations are used. It stays at 11.0.0:
 * later versions refuse expressions such as `0 0 5L * *`, which stored schedules may have.
 * @module
 */
export { Cron } from "npm:croner@11.0.0";
