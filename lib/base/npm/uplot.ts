/** `uplot` (MIT): draws the graphs of the web UI on a canvas. Only the browser loads it. @module */
export { default as UPlot } from "npm:uplot@1.6.32";
