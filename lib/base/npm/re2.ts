/** `re2js` (MIT): the regular expressions of Go, matched in linear time. @module */
export { RE2JS, RE2JSException } from "npm:re2js@2.14.0";
