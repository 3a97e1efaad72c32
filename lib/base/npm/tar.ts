/**
 * `tar` (BlueOak-1.0.0), the library of npm itself: only its reader, which uses no file.
 * @module
 */
export { TarReader } from "npm:tar@8.2.9/core/raw";
