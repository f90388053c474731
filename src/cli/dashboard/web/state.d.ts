// The shape of /state.json, which state_json.cc writes. A figure that is not known is null.

type Level = "good" | "warning" | "bad";

interface Condition { level: Level; text: string; }
interface Leader { index: number; view: number; in_office: boolean; }
interface Transfer { pages: number; fetched_pages: number; all_known: boolean; fetched_bytes: number; }

interface Server {
  /** It never changes, unlike the number. */
  name: string;
  number: string;
  role: "server" | "trusted node" | "executor";
  address: string;
  condition: Condition;
  failure: string;
  /** What the server says of itself. */
  report: { sequence: number; resident_bytes: number; transfer: Transfer | null } | null;
}

interface Site {
  name: string;
  protocol: string;
  condition: Condition;
  leader: Leader | null;
  sequence: number | null;
  spare_servers: number;
  spare_executors: number | null;
  /** `server` is the index of the one that reports it. */
  latency: { server: number; mean_ms: number } | null;
  servers: Server[];
}

interface Link {
  one: number;
  other: number;
  state: "up" | "down" | "unknown";
  delay_ms: number | null;
  emulated_ms: number;
  forward_bits_per_s: number | null;
  backward_bits_per_s: number | null;
}

interface Accusation {
  accused: string;
  confirmed: boolean;
  claims: { offence: string; accusers: string }[];
}

interface Sample { age_s: number; updates_per_s: number | null; latency_ms: number | null; }

interface Taint {
  site: number;
  updates: number;
  corrupt: number;
  suspect: number;
  exposed: number;
  mark_count: number;
  start_epoch: number;
  marks: string[];
  tainted: { update: number; label: string; client: string; title: string; cause: string }[];
}

interface Actions {
  pending: { what: string; signers: string[] }[];
  /** The newest is first. */
  logged: {
    number: number; unix_ms: number | null; what: string; signers: string[]; has_failed: boolean;
  }[];
}

interface State {
  unix_ms: number;
  cluster: string;
  condition: Condition;
  outlook: string;
  epoch: number;
  /** A sentence, or empty. */
  pending_change: string;
  problems: string[];
  notes: string[];
  slowness: string[];
  remedy_for_slowness: string;
  leader: Leader | null;
  sites: Site[];
  links: Link[];
  accusations: Accusation[];
  history: Sample[];
  events: { unix_ms: number; subject: string; condition: Condition; details: string[] }[];
  /** It is null if the dashboard's key may not read the actions. */
  approvals: { operators_needed: number; actions: Actions | null; error: string } | null;
  accountability: { taint: Taint | null; error: string } | null;
}
