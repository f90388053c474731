// Fetches the state once a second and shows it. The program has already decided what can be
// believed, so the page only presents it.

import {drawChart} from "./charts.js";
import {drawDiagram} from "./diagram.js";
import {byId, fill, html} from "./dom.js";
import {UNKNOWN, duration, number, timeOfDay, withPrefix} from "./format.js";
import {showAccountability, showActions, showLinks, showNotes, showServers, showSites,
        showSlowness, showSummary, showTrouble} from "./panels.js";

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 5000;

/** @type {State | null} */
let shown = null;
/** @type {State | null} It differs from `shown` while the page is paused. */
let latest = null;
let latestSince = 0;
let paused = false;
/** Why `latest` is out of date, or empty. */
let staleness = "";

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

/** Says in the banners and in the title whether the page shows the present. */
function showAge() {
  const isPaused = paused && shown !== null;
  document.body.classList.toggle("old", isPaused || staleness !== "");
  byId("stale").hidden = !staleness;
  byId("paused").hidden = !isPaused || staleness !== "";
  if (staleness) {
    fill("stale", html("code", "", "steward dashboard"),
         ` ${staleness}, so this page is out of date.`);
    document.title = "Out of date – Steward";
  } else if (shown && latest) {
    const verdict = latest.condition.text;
    fill("paused", `This page is paused, and shows the state of ${timeOfDay(shown.unix_ms)}. `,
         html("strong", "", `Now the cluster ${verdict}.`));
    document.title = `${paused ? "Paused – " : ""}Cluster “${latest.cluster}” ${verdict} – Steward`;
  }
}

/** Shows the last state again, in the room that the page has now. */
function render() {
  if (!shown) return;
  byId("main").hidden = false;
  fill("updated", `${paused ? "Paused at" : "Updated"} ${timeOfDay(shown.unix_ms)}`);
  for (const show of [showSummary, showSites, showTrouble, showSlowness, showNotes, showActions,
                      showAccountability, showServers, showLinks, drawDiagram, showCharts]) {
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
  shown = latest = null;
  staleness = "";
  showAge();
  byId("main").hidden = true;
  document.title = "Stopped – Steward";
  fill("stopped", `The dashboard has stopped, because ${reason}.`);
}

/**
 * The browser may run on another machine, so the age of a state is measured from its first arrival.
 * @param {State | null} state
 */
function take(state) {
  if (!state) {
    staleness = "does not answer";
    return;
  }
  if (!latest || state.unix_ms !== latest.unix_ms) latestSince = performance.now();
  latest = state;
  staleness = performance.now() - latestSince > TIMEOUT_MS ?
    `has had no news of the cluster since ${timeOfDay(state.unix_ms)}` : "";
}

/** A paused page keeps its state, and renews only its banner. */
function showLatest() {
  if (!paused || !shown) shown = latest;
  render();
  showAge();
}

/** Runs for as long as the page is open. */
async function refresh() {
  const state = await fetchState();
  setTimeout(refresh, INTERVAL_MS);
  byId("stopped").hidden = !(state && "stopped" in state);
  if (state && "stopped" in state) {
    showStop(state.stopped);
    return;
  }
  take(state);
  showLatest();
}

byId("pause").addEventListener("click", () => {
  paused = !paused;
  fill("pause", paused ? "Resume" : "Pause");
  showLatest();
});
for (const id of ["all-servers", "all-links"]) byId(id).addEventListener("toggle", render);
window.addEventListener("resize", render);
refresh();
