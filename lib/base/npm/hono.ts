/** `hono` (MIT): routes HTTP requests, and reads and writes cookies. @module */
export { type Context, Hono, type MiddlewareHandler } from "npm:hono@5.0.10";
export { deleteCookie, getCookie, setCookie } from "npm:hono@5.0.10/cookie";
