/**
 * `nodemailer` (MIT-0): composes mail. It stays at version 10: version 11 silently leaves out a
 * recipient in quotes, such as `"ops@example.com"`, which the settings of a receiver accept.
 * @module
 */
export { createTransport } from "npm:nodemailer@10.6.11";
