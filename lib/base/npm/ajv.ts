/** `ajv` (MIT): validates values with a JSON Schema; for tests. @module */
export { Ajv2020 } from "npm:ajv@8.21.0/dist/2020.js";
