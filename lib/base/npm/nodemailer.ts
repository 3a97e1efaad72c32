/**
 * `nodemailer` (MIT-0): composes mail.
 * @module
 */
export { createTransport } from "npm:nodemailer@11.4.4";
