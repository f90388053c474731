// Draws the sites on a ring, with their servers inside and the links between them. It is laid out
// in the pixels that it has, so text keeps its size on a phone. Sites that have too little room for
// their servers are drawn as numbered dots.

import {byId, fill, html, svg} from "./dom.js";
import {duration, fullName, label, withPrefix} from "./format.js";

const MAX_LABELLED_SITES = 4;
const MIN_DETAILED_RADIUS = 30;
const CAPTION_HEIGHT = 38;
const NAME_CHARACTER_WIDTH = 9;
const CONDITION_CHARACTER_WIDTH = 6.5;

/** @typedef {{x: number, y: number}} Point */
/** @typedef {{width: number, height: number, radius: number, centres: Point[]}} Layout */

/**
 * Points that are spread evenly on the unit circle, clockwise, and symmetric from left to right.
 * @param {number} count
 * @returns {Point[]}
 */
function ring(count) {
  if (count === 1) return [{x: 0, y: 0}];
  const first = count % 2 === 0 ? -Math.PI / count : 0;
  return Array.from({length: count}, (_, index) => {
    const angle = first + 2 * Math.PI * index / count;
    return {x: Math.sin(angle), y: -Math.cos(angle)};
  });
}

/**
 * @param {number} count of sites
 * @param {number} width
 * @returns {Layout}
 */
function layOut(count, width) {
  const height = count <= 2 ? 290 : count <= MAX_LABELLED_SITES ? 370 : Math.min(width, 460);
  const room = Math.min(width, height - 2 * CAPTION_HEIGHT);
  const crowded = room / (1 + 1.5 / Math.sin(Math.PI / count));
  const few = count === 1 ? 100 : Math.min(count === 2 ? 80 : 58, width / 7);
  const radius = count <= MAX_LABELLED_SITES ? few : Math.max(10, crowded / 2);
  const margin = radius >= MIN_DETAILED_RADIUS ? CAPTION_HEIGHT : 6;
  const points = ring(count);
  const top = Math.min(...points.map((point) => point.y));
  const bottom = Math.max(...points.map((point) => point.y));
  const right = Math.max(0.5, ...points.map((point) => point.x));
  const reach = Math.min(width / 2 - radius - 8, 210);
  const rise = height - 2 * (radius + margin);
  const centres = points.map(({x, y}) => ({
    x: width / 2 + reach * x / right,
    y: count <= 2 ? height / 2 - 16 : radius + margin + rise * (y - top) / (bottom - top),
  }));
  return {width, height, radius, centres};
}

/**
 * @param {Leader | null} leader
 * @param {number} index
 * @param {number} count of peers; one alone leads nobody
 */
function isLeader(leader, index, count) {
  return count > 1 && leader !== null && leader.in_office && leader.index === index;
}

/**
 * The symbol of a server around the origin. Its shape is its role. A server in trouble differs not
 * only in colour: it is hollow, crossed out, or has an exclamation mark.
 * @param {Pick<Server, "role" | "condition">} server
 * @param {string} text
 * @param {boolean} leads
 * @param {number} size about its radius
 */
function serverSymbol({role, condition}, text, leads, size) {
  const outline = (/** @type {number} */ r, /** @type {string} */ classes) => {
    if (role === "server") return svg("circle", {class: classes, r});
    const half = role === "executor" ? 0.85 * r : 0.92 * r;
    return svg("rect", {
      class: classes, x: -half, y: -half, width: 2 * half, height: 2 * half, rx: r / 5,
      transform: role === "executor" ? "rotate(45)" : "rotate(0)",
    });
  };
  const absent = condition.text === "does not answer";
  const symbol = svg("g", {class: `server ${condition.level}${absent ? " absent" : ""}`});
  if (leads) symbol.append(outline(size + 3.5, "crown"));
  symbol.append(outline(size, "body"));
  if (absent) {
    const arm = 0.38 * size;
    symbol.append(svg("path", {d: `M${-arm},${-arm}L${arm},${arm}M${arm},${-arm}L${-arm},${arm}`}));
  } else if (size >= 7) {
    symbol.append(svg("text", {"font-size": 1.1 * size}, condition.level === "bad" ? "!" : text));
  }
  return symbol;
}

/**
 * @param {Site} site
 * @param {number} radius
 */
function drawServers(site, radius) {
  const count = site.servers.length;
  const gap = count === 1 ? 1 : Math.sin(Math.PI / count);
  const orbit = 0.9 * radius / (1 + gap);
  const size = Math.min(19, 0.72 * gap * orbit);
  return ring(count).map(({x, y}, index) => {
    const server = site.servers[index];
    const symbol = serverSymbol(server, String(index), isLeader(site.leader, index, count), size);
    symbol.setAttribute("transform", `translate(${orbit * x},${orbit * y})`);
    symbol.append(svg("title", {}, `${server.role} ${fullName(server)} ${server.condition.text}`));
    return symbol;
  });
}

/**
 * A name that has no room loses its middle. If two labels would then be equal, all of them begin
 * with the number of their site.
 * @param {Site[]} sites
 * @param {number} width
 */
function labelSites(sites, width) {
  const room = sites.length <= MAX_LABELLED_SITES ? Math.min(width / 2, 360) : 0;
  const most = Math.max(14, Math.floor(room / NAME_CHARACTER_WIDTH));
  /** @type {(name: string, length: number) => string} */
  const shorten = (name, length) => name.length <= length ? name :
    `${name.slice(0, Math.floor(length / 2))}…${name.slice(1 - Math.ceil(length / 2))}`;
  const labels = sites.map(({name}) => shorten(name, most));
  if (new Set(labels).size === labels.length) return labels;
  return sites.map(({name}, index) => `${index}: ${shorten(name, most - 3)}`);
}

/**
 * @param {State} state
 * @param {number} index
 * @param {string} name
 * @param {Layout} layout
 */
function drawSite(state, index, name, {width, height, radius, centres}) {
  const site = state.sites[index];
  const {x, y} = centres[index];
  const group = svg("g", {class: `site ${site.condition.level}`, transform: `translate(${x},${y})`},
                    svg("title", {}, `${site.name} ${site.condition.text}`));
  const leads = isLeader(state.leader, index, state.sites.length);
  if (leads) group.append(svg("circle", {class: "crown", r: radius + 4}));
  group.append(svg("circle", {class: "disc", r: radius}));
  if (radius < MIN_DETAILED_RADIUS) {
    group.append(svg("text", {class: "index"}, String(index)));
    return group;
  }
  const top = centres.length > 2 && y < height / 2 ? -radius - 25 : radius + 20;
  const half = Math.max(NAME_CHARACTER_WIDTH * name.length,
                        CONDITION_CHARACTER_WIDTH * label(site.condition).length) / 2;
  const inward = Math.max(half - x, 0) - Math.max(x + half - width, 0);
  group.append(...drawServers(site, radius),
               svg("text", {class: "name", x: inward, y: top}, name),
               svg("text", {class: "condition", x: inward, y: top + 15}, label(site.condition)));
  return group;
}

/** @param {Link} link */
function loadOf(link) {
  return (link.forward_bits_per_s || 0) + (link.backward_bits_per_s || 0);
}

/**
 * @param {Link} link
 * @param {Point[]} centres
 */
function drawLink(link, centres) {
  const [from, to] = [centres[link.one], centres[link.other]];
  const weight = Math.min(7, Math.max(1.5, 1.5 * Math.log10(loadOf(link) / 1e4)));
  return svg("path", {
    "class": `link ${link.state}`, "d": `M${from.x},${from.y}L${to.x},${to.y}`,
    "stroke-width":
      link.state === "up" ? weight * Math.min(1, MAX_LABELLED_SITES / centres.length) : 2,
  });
}

/**
 * @param {Link} link
 * @param {Point[]} centres
 */
function drawLinkLabel(link, centres) {
  const [from, to] = [centres[link.one], centres[link.other]];
  // The diagonals of four sites cross in the middle.
  const isDiagonal = centres.length === 4 && link.other - link.one === 2;
  const along = !isDiagonal ? 0.5 : link.one === 0 ? 0.39 : 0.61;
  const at = `translate(${from.x + along * (to.x - from.x)},${from.y + along * (to.y - from.y)})`;
  const group = svg("g", {class: `tag ${link.state}`, transform: at});
  if (link.state !== "up") {
    group.append(svg("rect", {x: -33, y: -11, width: 66, height: 22, rx: 6}),
                 svg("text", {class: "strong", y: 4}, link.state));
    return group;
  }
  const load = withPrefix(loadOf(link), "bit/s");
  group.append(svg("rect", {x: -37, y: -17, width: 74, height: 34, rx: 6}),
               svg("text", {class: "strong", y: -3}, duration(link.delay_ms)),
               svg("text", {y: 11}, load));
  return group;
}

/** @param {State} state */
function drawLegend(state) {
  const roles = [...new Set(state.sites.flatMap((site) => site.servers.map((one) => one.role)))];
  /** @type {(text: string, level: Level, role?: Server["role"]) => HTMLElement} */
  const entry = (text, level, role = roles[0]) => html(
    "li", "",
    svg("svg", {"viewBox": "-13 -13 26 26", "width": 22, "height": 22, "aria-hidden": "true"},
        serverSymbol({role, condition: {level, text}}, "", text === "leader", 8)),
    text);
  fill("legend", ...roles.map((role) => entry(role, "good", role)), entry("leader", "good"),
       entry("warning", "warning"), entry("faulty", "bad"), entry("does not answer", "bad"));
}

/** @param {State} state */
export function drawDiagram(state) {
  const width = byId("diagram").clientWidth;
  const layout = layOut(state.sites.length, width);
  const names = labelSites(state.sites, width);
  const description = state.sites.map((site) => `${site.name} ${site.condition.text}`).join(", ");
  const labelled = state.sites.length <= MAX_LABELLED_SITES ? state.links : [];
  const attributes = {width, "height": layout.height, "role": "img", "aria-label": description};
  fill("diagram", svg("svg", attributes,
                      ...state.links.map((link) => drawLink(link, layout.centres)),
                      ...names.map((name, site) => drawSite(state, site, name, layout)),
                      ...labelled.map((link) => drawLinkLabel(link, layout.centres))));
  drawLegend(state);
}
