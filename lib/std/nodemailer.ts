/** `nodemailer` (MIT-0): composes mail and sends it by SMTP. @module */
export { createTransport } from "npm:nodemailer@10.6.11";
