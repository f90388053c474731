// Fetches the state once a second and shows it. The program has already decided what can be
// believed, so the page only presents it.

import {drawChart} from "./charts.js";
import {drawDiagram} from "./diagram.js";
import {byId, fill, html} from "./dom.js";
import {UNKNOWN, duration, number, timeOfDay, withPrefix} from "./format.js";
import {showAccountability, showLinks, showServers, showSites, showSlowness, showSummary,
        showTrouble} from "./panels.js";

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 5000;

/** @type {State | null} */
let shown = null;
let paused = false;

/** @param {State} state */
function showCharts({history}) {
  const last = history[history.length - 1] || {updates_per_s: null, latency_ms: null};
  const rate = last.updates_per_s;
  fill("throughput-now", html("strong", "figure", rate === null ? UNKNOWN : number(rate)),
       " updates/s");
  fill("latency-now", html("strong", "figure", duration(last.latency_ms)));
  drawChart("throughput", history.map((one) => ({age: one.age_s, value: one.updates_per_s})),
            (value) => withPrefix(value, ""));
  drawChart("latency", history.map((one) => ({age: one.age_s, value: one.latency_ms})), duration);
}

/** Shows the last state again, in the room that the page has now. */
function render() {
  if (!shown) return;
  byId("main").hidden = false;
  fill("updated", `${paused ? "Paused at" : "Updated"} ${timeOfDay(shown.unix_ms)}`);
  for (const show of [showSummary, showSites, showTrouble, showSlowness, showAccountability,
                      showServers, showLinks, drawDiagram, showCharts]) {
    show(shown);
  }
}

/** @returns {Promise<State | {stopped: string} | null>} null if the program does not answer */
async function fetchState() {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(), TIMEOUT_MS);
  try {
    const response = await fetch("state.json", {signal: controller.signal});
    return response.ok ? await response.json() : null;
  } catch (error) {
    return null;
  } finally {
    clearTimeout(timer);
  }
}

/** @param {string} reason why the program no longer watches the cluster */
function showStop(reason) {
  shown = null;
  byId("main").hidden = true;
  document.title = "Stopped – Steward";
  fill("stopped", `The dashboard has stopped, because ${reason}.`);
}

/** Runs for as long as the page is open. */
async function refresh() {
  const state = await fetchState();
  setTimeout(refresh, INTERVAL_MS);
  byId("stale").hidden = state !== null;
  document.body.classList.toggle("stale", state === null);
  if (!state) document.title = "Out of date – Steward";
  byId("stopped").hidden = !(state && "stopped" in state);
  if (state && "stopped" in state) {
    showStop(state.stopped);
    return;
  }
  if (!state || paused) return;
  shown = state;
  render();
}

byId("pause").addEventListener("click", () => {
  paused = !paused;
  fill("pause", paused ? "Resume" : "Pause");
  render();
});
for (const id of ["all-servers", "all-links"]) byId(id).addEventListener("toggle", render);
window.addEventListener("resize", render);
refresh();
