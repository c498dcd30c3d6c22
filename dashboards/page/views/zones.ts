// Draws the nodes by zone. A small cluster shows each node's name. A large cluster has one SVG drawing per zone, with a
// mark for each node.
import { linkTo } from "../address";
import { Child, h, VNode } from "../dom";
import { byName, Node } from "../rows";
import { ifKnown, mark, nodeState, State, Tone, TONES } from "../format";

const NAMED_MAX = 100;
const CELL = 12; // pixels
// Each path draws a mark and moves from the centre of one cell to the next. The shapes match .state in style.css.
const SHAPES: Record<Tone, string> = { bad: "m-4-4l8 8m0-8l-8 8m16-4", warn: "m0-5l5 9h-10zm12 5", good: "h0m12 0", off: "m-4 0h8m8 0" };

type Zone = Record<Tone, Node[]>;

function named(node: Node): VNode {
  const state = ifKnown(nodeState(node));
  return h("a", { key: node.key, class: `chip ${state[1]}`, href: linkTo("nodes", node.key) }, h("b", {}, node.key), mark(state));
}

// Returns one SVG path for each tone in each line of marks. A node's change then leaves most paths as they are, and the
// browser does not repaint those.
function paths(zone: Zone, columns: number): VNode[] {
  const all: VNode[] = [];
  let at = 0;
  for (const tone of TONES) {
    for (const end = at + zone[tone].length; at < end;) {
      const [line, column] = [Math.floor(at / columns), at % columns];
      const marks = Math.min(end - at, columns - column);
      const d = `M${(column + 0.5) * CELL} ${(line + 0.5) * CELL}${SHAPES[tone].repeat(marks)}`;
      all.push(h("path", { key: `${tone} ${line}`, class: tone, d }));
      at += marks;
    }
  }
  return all;
}

function drawing(zone: Zone, nodes: Node[], columns: number): VNode {
  const under = (event: Event): Node | undefined => {
    const { clientX, clientY, currentTarget } = event as MouseEvent;
    const box = (currentTarget as Element).getBoundingClientRect();
    const cell = box.width / columns;
    return nodes[Math.floor((clientY - box.top) / cell) * columns + Math.floor((clientX - box.left) / cell)];
  };
  const onmousemove = (event: Event): void => {
    const node = under(event);
    (event.currentTarget as HTMLElement).title = node ? `${node.key}: ${nodeState(node)[0]}` : "";
  };
  const onclick = (event: Event): void => {
    const node = under(event);
    if (node) location.hash = linkTo("nodes", node.key);
  };
  const viewBox = `0 0 ${columns * CELL} ${Math.ceil(nodes.length / columns) * CELL}`;
  return h("div", { class: "marks", onmousemove, onclick },
    h("svg", { viewBox, role: "img", "aria-label": `A mark for each of ${nodes.length} nodes` }, paths(zone, columns)));
}

// Draws one zone. The links above the drawing give keyboard access to the same nodes.
function zoneOf(name: string, zone: Zone, columns: number): VNode {
  const nodes = zone.bad.concat(zone.warn, zone.good, zone.off);
  const counts = new Map<string, [State, number]>();
  for (const node of nodes) {
    const state = nodeState(node);
    const counted = counts.get(state[0]);
    if (counted) counted[1]++;
    else counts.set(state[0], [state, 1]);
  }
  const links = Array.from(counts, ([word, [state, number]]) =>
    h("a", { key: word, href: linkTo("nodes", "", { zone: name || "-", state: word }) }, mark(ifKnown(state) === state ? [`${number} ${word}`, state[1]] : [`${number} unknown`, "off"])));
  return h("div", { key: name, class: "zone" },
    h("div", { class: "counts" }, h("h3", {}, name ? `Zone ${name}` : "No zone"), links),
    columns ? drawing(zone, nodes, columns) : h("div", { class: "chips" }, nodes.map(named)));
}

// `width` is in pixels.
export function zones(all: readonly Node[], width: number): Child {
  const by = new Map<string, Zone>();
  for (const node of all) {
    let zone = by.get(node.zone);
    if (!zone) by.set(node.zone, (zone = { bad: [], warn: [], good: [], off: [] }));
    zone[ifKnown(nodeState(node))[1]].push(node);
  }
  const columns = all.length > NAMED_MAX ? Math.max(50, Math.floor(width / CELL)) : 0;
  return h("div", { class: columns ? "zones" : "zones few" }, byName(by.keys()).map((name) => zoneOf(name, by.get(name) as Zone, columns)));
}
