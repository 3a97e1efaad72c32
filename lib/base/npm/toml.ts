/** `toml-eslint-parser` (MIT): a TOML 1.0 parser that keeps the offset of every value and name. @module */
export { type AST, ParseError, parseTOML } from "npm:toml-eslint-parser@1.0.3";
