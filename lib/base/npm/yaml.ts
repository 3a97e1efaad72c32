/**
 * `js-yaml` (MIT): a YAML 1.2 parser that passes the YAML test suite and gives events with their
 * offsets in the text.
 * @module
 */
export {
  boolCoreTag,
  dump,
  DUMP_SCHEMA,
  type Event,
  EVENT_ID,
  floatCoreTag,
  getScalarValue,
  intCoreTag,
  type MappingEvent,
  NOT_RESOLVED,
  nullCoreTag,
  parseEvents,
  realMapTag,
  SCALAR_STYLE,
  type ScalarEvent,
  type ScalarTagDefinition,
  type SequenceEvent,
  strTag,
  YAMLException,
} from "npm:js-yaml@5.7.1";
