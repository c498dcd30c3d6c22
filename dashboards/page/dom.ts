// A small virtual DOM. Each frame describes the view again, and only the differences are applied, which preserves
// focus, selection and typed input. Text is never parsed as markup.

type Value = string | number | boolean | undefined | ((event: Event) => void);
export type Attributes = Record<string, Value>;  // `key` identifies siblings; event handlers are functions
export interface VNode {
  tag: string;  // a "#text" node has its text in attributes.text
  attributes: Attributes;
  children: VNode[];
}
export type Child = VNode | string | number | false | null | undefined | Child[];

const TEXT_MAX = 500;
// Characters that move the cursor, change the text direction, or are invisible.
const UNSEEN = /[\0-\x08\n-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

export function sanitized(words: string, most = TEXT_MAX): string {
  const cut = words.length > most ? `${words.slice(0, most).replace(/[\ud800-\udbff]$/, "")}…` : words;
  return cut.replace(UNSEEN, (one) => (one === "\n" ? " " : `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`));
}

export function text(words: string, most = TEXT_MAX): VNode {
  return { tag: "#text", attributes: { text: sanitized(words, most) }, children: [] };
}

function gather(children: Child[], into: VNode[]): VNode[] {
  for (const child of children) {
    if (Array.isArray(child)) gather(child, into);
    else if (typeof child === "string" || typeof child === "number") into.push(text(String(child)));
    else if (child) into.push(child);
  }
  return into;
}

export function h(tag: string, attributes: Attributes = {}, ...children: Child[]): VNode {
  return { tag, attributes, children: gather(children, []) };
}

const SVG = "http://www.w3.org/2000/svg";
const vnodes = new WeakMap<Node, VNode>();  // the VNode that each DOM node was last updated to

// New nodes are the main cost of a frame, because they need layout. Once a frame has created this many nodes, an
// element with the attribute `later` stays empty until a following frame.
const NEW_NODES_MAX = 150;
let nodeBudget = 0;
let unfinished = false;

// Returns false if some elements were deferred to a following frame.
export function inOneFrame(draw: () => void): boolean {
  nodeBudget = NEW_NODES_MAX;
  unfinished = false;
  draw();
  return !unfinished;
}

function set(element: HTMLElement, name: string, value: Value): void {
  if (name.startsWith("on") || name === "value") Reflect.set(element, name, value ?? null);
  // The Content Security Policy forbids the style attribute.
  else if (name === "style") element.style.cssText = String(value ?? "");
  else if (value === undefined || value === false) element.removeAttribute(name);
  else element.setAttribute(name, value === true ? "" : String(value));
}

function update(node: Node, vnode: VNode): void {
  const before = vnodes.get(node);
  if (before === vnode) return;
  if (vnode.attributes.later && !node.firstChild && nodeBudget <= 0) {
    vnode = { ...vnode, children: [] };
    unfinished = true;
  }
  vnodes.set(node, vnode);
  const was = before?.attributes ?? {};
  if (!(node instanceof Element)) {
    if (was.text !== vnode.attributes.text) node.nodeValue = String(vnode.attributes.text);
    return;
  }
  fill(node, vnode.children);
  for (const name in was) if (!(name in vnode.attributes) && name !== "key") set(node as HTMLElement, name, undefined);
  for (const name in vnode.attributes) {
    const value = vnode.attributes[name];
    const typed = name === "value" && Reflect.get(node, name) === value;  // setting it again would move the caret
    if (name !== "key" && name !== "later" && was[name] !== value && !typed) set(node as HTMLElement, name, value);
  }
}

function create(vnode: VNode, parent: Element): Node {
  nodeBudget--;
  if (vnode.tag === "#text") return document.createTextNode("");
  const drawn = vnode.tag === "svg" || parent.namespaceURI === SVG;
  return drawn ? document.createElementNS(SVG, vnode.tag) : document.createElement(vnode.tag);
}

// Replaces the children of `parent`.
export function show(parent: Element, ...children: Child[]): void {
  fill(parent, gather(children, []));
}

// Updates the children in place, or appends them, while they match the existing nodes in order. This is the usual case;
// rearrange() handles the rest.
function fill(parent: Element, children: VNode[]): void {
  let node = parent.firstChild;
  let done = 0;
  for (const vnode of children) {
    const was = node && vnodes.get(node);
    if (node && (was?.tag !== vnode.tag || was.attributes.key !== vnode.attributes.key)) break;
    if (node) {
      update(node, vnode);
      node = node.nextSibling;
    } else parent.appendChild(createAndUpdate(vnode, parent));
    done++;
  }
  if (node) rearrange(parent, node, children.slice(done));
}

function createAndUpdate(vnode: VNode, parent: Element): Node {
  const node = create(vnode, parent);
  update(node, vnode);
  return node;
}

// Replaces `first` and all its following siblings with `children`, and reuses matching nodes.
function rearrange(parent: Element, first: ChildNode, children: VNode[]): void {
  const kindOf = (vnode?: VNode): string => `${vnode?.tag} ${vnode?.attributes.key}`;
  const spare = new Map<string, ChildNode[]>();
  const kept = first.previousSibling;
  for (let node = parent.lastChild; node && node !== kept; node = node.previousSibling) {
    const kind = kindOf(vnodes.get(node));
    if (!spare.get(kind)?.push(node)) spare.set(kind, [node]);
  }
  const wanted = children.map((vnode) => {
    const node = spare.get(kindOf(vnode))?.pop() ?? create(vnode, parent);
    update(node, vnode);
    return node;
  });
  for (const nodes of spare.values()) nodes.forEach((node) => node.remove());
  let next = kept ? kept.nextSibling : parent.firstChild;
  for (const node of wanted) {
    if (node === next) next = next.nextSibling;
    else if (node === document.activeElement || node.contains(document.activeElement)) {
      // Moving this node would take the focus away. Remove the nodes before it instead; the loop inserts them again.
      while (next && next !== node) {
        const passed: ChildNode = next;
        next = next.nextSibling;
        passed.remove();
      }
      next = node.nextSibling;
    } else parent.insertBefore(node, next);
  }
}
