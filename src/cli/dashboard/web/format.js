// Numbers and sentences as the page shows them.

export const UNKNOWN = "–";

/** @param {number} value */
export function number(value) {
  if (value >= 1e12) return value.toExponential(0);
  return value.toLocaleString("en-US", {maximumFractionDigits: value < 10 ? 1 : 0});
}

/**
 * @param {number} value
 * @param {string} noun in the singular
 */
export function count(value, noun) {
  return `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/**
 * @param {number | null} value
 * @param {string} unit
 */
export function withPrefix(value, unit) {
  if (value === null) return UNKNOWN;
  const prefixes = ["", "k", "M", "G", "T"];
  const power = Math.min(prefixes.length - 1, Math.floor(Math.log10(Math.max(value, 1)) / 3));
  return `${number(value / 1000 ** power)} ${prefixes[power]}${unit}`.trim();
}

/** @param {number | null} ms */
export function duration(ms) {
  if (ms === null) return UNKNOWN;
  if (ms > 0 && ms < 0.1) return "< 0.1 ms";
  return ms < 1000 ? `${number(ms)} ms` : `${number(ms / 1000)} s`;
}

/** @param {number} unixMs */
export function timeOfDay(unixMs) {
  return new Date(unixMs).toLocaleTimeString("en-GB");
}

/** @param {number | null} unixMs */
export function dateAndTime(unixMs) {
  if (unixMs === null) return UNKNOWN;
  return new Date(unixMs).toLocaleString("en-GB", {dateStyle: "medium", timeStyle: "medium"});
}

/** @param {string} text */
export function capitalized(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * A condition without its subject: "is cut off" becomes "cut off".
 * @param {Condition} condition
 */
export function label(condition) {
  return condition.text.replace(/^(is|has) (a )?/, "");
}

/** @param {Server} server */
export function place(server) {
  return `${server.number} at ${server.address}`;
}

/** @param {Server} server */
export function fullName(server) {
  return `${server.name} (${place(server)})`;
}
