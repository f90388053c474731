// Fills the parts of the page that are text.

import {byId, fill, html, table} from "./dom.js";
import {UNKNOWN, capitalized, count, dateAndTime, duration, fullName, label, number, place,
        timeOfDay, withPrefix} from "./format.js";

/** @typedef {import("./dom.js").Child} Child */

/**
 * @param {Level} level
 * @param {string} text
 */
function badge(level, text) {
  return html("span", `badge ${level}`, text);
}

/**
 * @param {HTMLElement[]} items
 * @param {string} otherwise the text in place of an empty list
 */
function list(items, otherwise) {
  return items.length > 0 ? html("ul", "items", ...items) : html("p", "note", otherwise);
}

/** @param {string} text with commands between backquotes */
function withCode(text) {
  return text.split("`").map((part, index) => index % 2 === 1 ? html("code", "", part) : part);
}

/** @param {string} text */
function warningItem(text) {
  return html("li", "warning", ...withCode(capitalized(text)));
}

/** @param {State} state */
function describeLeaderSite({sites, leader}) {
  if (sites.length === 1) return [];
  if (!leader) return ["Too few servers answer to tell who leads"];
  if (!leader.in_office) return ["No site is confirmed as the leader"];
  return [html("strong", "", sites[leader.index].name), " leads"];
}

/** @param {State} state */
export function showSummary(state) {
  fill("cluster", `Cluster “${state.cluster}” · epoch ${state.epoch}`);
  byId("change").hidden = !state.pending_change;
  fill("change", ...withCode(state.pending_change));
  byId("summary").className = `wide ${state.condition.level}`;
  fill("verdict", html("strong", "", `The cluster ${state.condition.text}.`), " ", state.outlook);
  fill("to-problems", count(state.problems.length, "problem"));
  byId("to-problems").hidden = state.problems.length === 0;
  fill("leader", ...describeLeaderSite(state));
}

/** @param {number} spare */
function describeSpare(spare) {
  if (spare > 0) return html("strong", "good", `${spare} more`);
  return html("strong", spare === 0 ? "warning" : "bad", spare === 0 ? "no more" : "exceeded");
}

/**
 * @param {Site} site
 * @param {number} index
 * @param {number} furthest the highest sequence of any site
 */
function siteCard(site, index, furthest) {
  const facts = html("dl", "");
  /** @type {(name: string, value: Child, remark?: string) => void} */
  const add = (name, value, remark = "") => facts.append(
    html("dt", "", name, " ", html("span", "note", remark && `(${remark})`)),
    html("dd", "", value));
  if (site.spare_executors === null) {
    add("Faults it can take", describeSpare(site.spare_servers));
  } else {
    add("Spare trusted nodes", describeSpare(site.spare_servers));
    add("Spare executors", describeSpare(site.spare_executors));
  }
  const {leader, latency, sequence} = site;
  if (!leader) add("Leader", "unknown");
  else add("Leader", leader.in_office ? site.servers[leader.index].name : "none",
           `view ${number(leader.view)}`);
  if (leader && leader.in_office) {
    facts.append(html("dd", "note", place(site.servers[leader.index])));
  }
  // Sites are always a few batches apart while clients write.
  const behind = sequence !== null && furthest - sequence > 10 ? furthest - sequence : 0;
  add("Sequence", sequence === null ? UNKNOWN : number(sequence),
      behind > 0 ? `${number(behind)} behind` : "");
  add("Write latency", duration(latency && latency.mean_ms));
  if (latency) {
    facts.append(html("dd", "note", `measured by ${fullName(site.servers[latency.server])}`));
  }
  const answering = `${site.servers.filter((one) => one.report).length} of ${site.servers.length}`;
  return html(
    "article", "card",
    html("div", "heading", html("h2", "", site.name),
         badge(site.condition.level, label(site.condition))),
    html("p", "note", `Site ${index} · ${site.protocol} · ${answering} answer`),
    facts);
}

/** @param {State} state */
export function showSites({sites}) {
  const furthest = Math.max(...sites.map((site) => site.sequence || 0));
  fill("sites", ...sites.map((site, index) => siteCard(site, index, furthest)));
}

/** @param {Accusation} accusation */
function accusationItem({accused, confirmed, claims}) {
  const verdict = confirmed ? [badge("bad", "confirmed"), ` ${capitalized(accused)} is faulty.`] :
    [badge("warning", "unconfirmed"),
     ` A claim against ${accused}; it may be false.`];
  const details = claims.map(
    ({offence, accusers}) => html("p", "note", `According to ${accusers}, it ${offence}.`));
  return html("li", confirmed ? "bad" : "warning", ...verdict, ...details);
}

/**
 * @param {Server} server
 * @param {Transfer} transfer
 */
function transferItem(server, transfer) {
  const bar = document.createElement("progress");
  bar.value = transfer.fetched_pages / Math.max(transfer.pages, 1);
  bar.setAttribute("aria-label", `Transfer to server ${server.name}`);
  const total = `${number(transfer.pages)}${transfer.all_known ? "" : " or more"}`;
  return html("li", "warning",
              `Server ${fullName(server)} says it has fetched ` +
              `${number(transfer.fetched_pages)} of ${total} pages ` +
              `(${withPrefix(transfer.fetched_bytes, "B")}).`, bar);
}

/** @param {State} state */
export function showTrouble(state) {
  fill("problems", list(state.problems.map(warningItem), "None."));
  fill("evidence", list(state.accusations.map(accusationItem), "None."));
  const transfers = state.sites.flatMap((site) => site.servers).flatMap(
    (one) => one.report && one.report.transfer ? [transferItem(one, one.report.transfer)] : []);
  fill("transfers", list(transfers, "None in progress."));
  const events = state.events.map(({unix_ms, subject, condition, details}) => html(
    "li", condition.level, html("span", "time", timeOfDay(unix_ms)),
    ` ${subject} ${condition.text}`, ...details.map((text) => html("p", "note", text))));
  fill("events", list(events, "Nothing has changed since the dashboard started."));
}

/** @param {State} state */
export function showSlowness({slowness, remedy_for_slowness}) {
  for (const id of ["slowness-title", "slowness"]) byId(id).hidden = slowness.length === 0;
  fill("slowness", list(slowness.map(warningItem), "None."),
       html("p", "note", remedy_for_slowness));
}

/** @param {State} state */
export function showNotes({notes}) {
  for (const id of ["notes-title", "notes"]) byId(id).hidden = notes.length === 0;
  fill("notes", list(notes.map(warningItem), "None."));
}

/** @param {string} error why the last answer may be old, or empty */
function notCurrent(error) {
  return error ? [html("p", "", badge("warning", "not current"), " ", capitalized(error))] : [];
}

/**
 * @param {Actions["pending"]} pending
 * @param {number} needed approvals
 */
function describePending(pending, needed) {
  const items = pending.map(({what, signers}) => html(
    "li", "warning", html("bdi", "", capitalized(what)),
    html("p", "note",
         `It has ${signers.length} of ${needed} approvals, by ${signers.join(", ")}.`)));
  const advice = html("p", "note", ...withCode("`steward approve` shows exactly what they do."));
  return [list(items, "None."), ...(items.length > 0 ? [advice] : [])];
}

/** @param {Actions["logged"]} logged */
function describeLog(logged) {
  if (logged.length === 0) return html("p", "note", "The log has no entry.");
  return table(["Entry", "When", "What", "By", "Approvals"], logged.map((one) => [
    String(one.number), dateAndTime(one.unix_ms),
    html("bdi", "", ...(one.has_failed ? [badge("bad", "failed"), " "] : []),
         capitalized(one.what)),
    one.signers.join(", ") || "the servers", String(one.signers.length || UNKNOWN),
  ]));
}

/** @param {State} state */
export function showActions({approvals}) {
  for (const id of ["logged-title", "logged"]) byId(id).hidden = !(approvals && approvals.actions);
  if (!approvals) {
    fill("pending", html("p", "note", ...withCode(
      "Actions and their log need the key of an operator or an auditor: see `--client`.")));
    return;
  }
  const {actions, operators_needed, error} = approvals;
  const parts = actions ? describePending(actions.pending, operators_needed) :
    [html("p", "note", "Waiting for an answer.")];
  fill("pending", ...notCurrent(error), ...parts);
  if (actions) fill("logged", describeLog(actions.logged));
}

/**
 * @param {State} state
 * @param {Taint} taint
 */
function describeTaint(state, taint) {
  const total = taint.corrupt + taint.suspect + taint.exposed;
  const parts = [
    html("p", "", `Of ${count(taint.updates, "update")}, ${number(taint.corrupt)} corrupt, ` +
         `${number(taint.suspect)} suspect and ${number(taint.exposed)} exposed, according to ` +
         `${state.sites[taint.site].name}.`),
    list(taint.marks.map((text) => html("li", "warning", text)), "Nothing is marked."),
  ];
  if (taint.start_epoch > 0) {
    parts.push(html("p", "note", `The graph was started in epoch ${taint.start_epoch}. Earlier ` +
                    "updates, and the writers of older data, are unknown."));
  }
  if (taint.mark_count > taint.marks.length) {
    parts.push(html("p", "note", "There are further marks."));
  }
  if (total > taint.tainted.length) {
    parts.push(html("p", "note", `These are the first ${taint.tainted.length}. `,
                    html("code", "", "steward graph affected"), " lists more."));
  }
  return parts;
}

/** @param {State} state */
export function showAccountability(state) {
  byId("accountability").hidden = !state.accountability;
  if (!state.accountability) return;
  const {taint, error} = state.accountability;
  const parts = [...notCurrent(error), ...(taint ? describeTaint(state, taint) : [])];
  fill("marks", ...(parts.length > 0 ? parts : [html("p", "note", "Waiting for an answer.")]));
  const rows = (taint ? taint.tainted : []).map((one) => [
    String(one.update), badge(one.label === "corrupt" ? "bad" : "warning", one.label),
    html("code", "", one.title), html("bdi", "", one.client),
    one.cause || (one.label === "corrupt" ? "marked" : UNKNOWN),
  ]);
  byId("tainted").hidden = rows.length === 0;
  fill("tainted", table(["Update", "Label", "What it did", "Client", "Why"], rows));
}

/**
 * @param {Site} site
 * @param {Server} server
 */
function serverRow(site, server) {
  const {name, address, role, condition, failure, report} = server;
  return [
    badge(condition.level, label(condition)), name, server.number, address, site.name, role,
    report ? number(report.sequence) : UNKNOWN,
    report ? withPrefix(report.resident_bytes, "B") : UNKNOWN,
    html("bdi", "note", failure),
  ];
}

/**
 * The condition is the first column and the worst servers are the first rows, so that a small
 * screen shows them without scrolling.
 * @param {State} state
 */
export function showServers({sites}) {
  if (!byId("all-servers").hasAttribute("open")) return;
  const rows = ["bad", "warning", "good"].flatMap((level) => sites.flatMap(
    (site) => site.servers.filter((server) => server.condition.level === level)
      .map((server) => serverRow(site, server))));
  fill("servers", table(["Condition", "Server", "Number", "Address", "Site", "Role",
                         "Its sequence", "Its memory", "Failure"], rows));
}

/** @param {State} state */
export function showLinks({sites, links}) {
  byId("all-links").hidden = links.length === 0;
  if (!byId("all-links").hasAttribute("open")) return;
  /** @type {Record<Link["state"], Level>} */
  const levels = {up: "good", unknown: "warning", down: "bad"};
  fill("links", table(["State", "From", "To", "Delay", "Emulated part", "Load", "Load back"],
    links.map((link) => [
      badge(levels[link.state], link.state), sites[link.one].name, sites[link.other].name,
      duration(link.delay_ms), link.emulated_ms > 0 ? duration(link.emulated_ms) : UNKNOWN,
      withPrefix(link.forward_bits_per_s, "bit/s"), withPrefix(link.backward_bits_per_s, "bit/s"),
    ])));
}
