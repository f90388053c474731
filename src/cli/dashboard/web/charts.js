// Draws a figure over the last minutes. A gap in the line means that the figure was not known.

import {byId, fill, svg} from "./dom.js";
import {number} from "./format.js";

const MARGIN = {left: 52, right: 6, top: 8, bottom: 20};
// A longer pause between two samples means that the dashboard itself was stopped.
const MAX_GAP_S = 10;

/** @typedef {{age: number, value: number | null}} Reading */

/**
 * The smallest round number that is at least `value`, and whose half is round too.
 * @param {number} value
 */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= value) || 10);
}

/**
 * Splits readings into the runs that have no gap.
 * @param {Reading[]} readings the oldest first
 */
function runsOf(readings) {
  /** @type {{age: number, value: number}[][]} */
  const runs = [[]];
  readings.forEach(({age, value}, index) => {
    if (value === null || (index > 0 && readings[index - 1].age - age > MAX_GAP_S)) runs.push([]);
    if (value !== null) runs[runs.length - 1].push({age, value});
  });
  return runs.filter((run) => run.length > 0);
}

/**
 * @param {string} id of the element that holds the chart
 * @param {Reading[]} readings the oldest first
 * @param {(value: number) => string} format
 */
export function drawChart(id, readings, format) {
  const {clientWidth: width, clientHeight: height} = byId(id);
  const runs = runsOf(readings);
  const values = runs.flat().map((one) => one.value);
  const top = roundUp(Math.max(10, ...values));
  const seconds = Math.max(60, readings.length > 0 ? readings[0].age : 0);
  const right = width - MARGIN.right;
  const bottom = height - MARGIN.bottom;
  const x = (/** @type {number} */ age) => right - (right - MARGIN.left) * age / seconds;
  const y = (/** @type {number} */ value) => bottom - (bottom - MARGIN.top) * value / top;

  const span = seconds < 120 ? `${Math.round(seconds)} s` : `${number(seconds / 60)} min`;
  const range = values.length === 0 ? "No figures" :
    `From ${format(Math.min(...values))} to ${format(Math.max(...values))}`;
  const chart = svg("svg", {width, height, "role": "img", "aria-label": `${range}, last ${span}`});
  for (const value of [0, top / 2, top]) {
    chart.append(
      svg("path", {class: "grid", d: `M${MARGIN.left},${y(value)}H${right}`}),
      svg("text", {class: "axis end", x: MARGIN.left - 6, y: y(value) + 4}, format(value)));
  }
  chart.append(svg("text", {class: "axis", x: MARGIN.left, y: height - 3}, `${span} ago`),
               svg("text", {class: "axis end", x: right, y: height - 3}, "now"));
  for (const run of runs) {
    const line = `M${run.map((one) => `${x(one.age)},${y(one.value)}`).join("L")}h0`;
    chart.append(svg("path", {class: "area", d: `${line}V${bottom}H${x(run[0].age)}Z`}),
                 svg("path", {class: "line", d: line}));
  }
  fill(id, chart);
}
