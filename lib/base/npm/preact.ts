/** `preact` (MIT): the components of the page. Only the browser loads it. @module */
export { createContext, Fragment, h, options, render } from "npm:preact@11.3.1";
export type { ComponentChildren, VNode } from "npm:preact@11.3.1";
export {
  useContext,
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
} from "npm:preact@11.3.1/hooks";
