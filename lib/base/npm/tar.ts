/**
 * `tar` (BlueOak-1.0.0), the library of npm itself: only its reader, which uses no file. It stays at 8.2.3: 8.2.6
 * refuses more kinds of irregular headers, which the archives of stored schedules may have.
 * @module
 */
export { TarReader } from "npm:tar@8.2.3/core/raw";
