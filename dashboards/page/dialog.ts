// The button of an action, and the dialog that confirms it. The dialog also shows the equivalent command.
import { ask, errorText, ApiError } from "./api";
import { Child, h, show, text } from "./dom";
import { isStale, viewer } from "./live";
import { agent } from "./rows";
import { Signal } from "./signal";
import { prose } from "./format";

const ROLES = ["viewer", "operator", "admin"];
const TIMEOUT_MS = 65_000; // longer than the agent waits for the coordinator

export type Values = Record<string, string>; // by Field.name
export interface Field {
  name: string;
  label: string;
  value?: string;
  options?: string[];
  optional?: boolean;
}
export interface Action {
  verb: string;
  of: string;  // the object of the action
  role: "operator" | "admin";
  effect: string;
  fields?: Field[];
  mustType?: string;  // for an irreversible action: the user confirms by typing this name
  preview?(): Promise<Child>; // shown before the user can confirm
  command(values: Values): string[];
  request(values: Values): [method: string, path: string, body?: object];
}

const forShell = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`);

export const outcome = new Signal("");  // the result of the last action

export function may(role: Action["role"]): boolean {
  return agent()?.page === "full" && ROLES.indexOf(viewer.value?.role ?? "") >= ROLES.indexOf(role);
}

// Returns no button if the user lacks the permission.
export function button(action: Action): Child {
  const label = `${action.verb} ${action.of}`.slice(0, 200);
  return may(action.role) &&
    h("button", { key: action.verb, type: "button", class: action.mustType && "danger", "aria-label": label, disabled: isStale(),
      onclick: () => confirm(action) }, action.verb);
}

function requestId(): string {
  const random = crypto.getRandomValues(new Uint8Array(16));  // randomUUID() is not available over plain HTTP
  return `page-${Array.from(random, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
}

function input(field: Field, value: string, busy: boolean, changed: (value: string) => void): Child {
  const { name, options } = field;
  const oninput = (event: Event): void => changed((event.target as HTMLInputElement).value);
  return h("label", { key: name }, field.label, options
    ? h("select", { name, value, disabled: busy, onchange: oninput }, options.map((one) => h("option", { value: one }, one)))
    : h("input", { name, value, required: !field.optional, readonly: busy, maxlength: 200, autocomplete: "off", autocapitalize: "off", oninput }));
}

function openDialog(): HTMLDialogElement {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  dialog.setAttribute("aria-labelledby", "question");
  const leave = (): void => dialog.close();
  addEventListener("hashchange", leave);
  dialog.addEventListener("close", () => {
    removeEventListener("hashchange", leave);
    dialog.remove();
    // Move the focus to the view, because the action's button may disappear.
    if (outcome.value) document.querySelector("main")?.focus({ preventScroll: true });
  });
  return dialog;
}

function confirm(action: Action): void {
  const dialog = openDialog();
  const fields = [...action.fields ?? [], ...action.mustType ? [{ name: "name", label: `Type ${action.mustType} to confirm` }] : []] as Field[];
  const values: Values = Object.fromEntries(fields.map((field) => [field.name, field.value ?? ""]));
  let id = requestId();  // reused while the result is unknown, so that a retry does not repeat the action
  let busy = false;
  let problem = "";
  let preview: Child;
  const blocked = (): boolean => (!!action.preview && !preview) || (!!action.mustType && values.name?.trim() !== action.mustType);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (busy || blocked()) return;
    busy = true;
    draw();
    try {
      const [method, path, body] = action.request(values);
      const answer = await ask(path, { method, body: body && JSON.stringify(body) }, { "Muster-Request-Id": id }, TIMEOUT_MS);
      const { result, results } = JSON.parse(answer) as { result?: string; results?: string[] };
      outcome.value = `Done: ${result ?? results?.join("; ")}.`;
      dialog.close();
    } catch (error) {
      const refused = error instanceof ApiError && error.status < 500;
      if (refused) id = requestId();
      problem = `${refused ? "Failed" : "The result is unknown, and it is safe to retry"}: ${errorText(error)}.`;
      if (!dialog.open) outcome.value = problem;
    }
    busy = false;
    draw();
  };
  const changed = (name: string) => (value: string): void => {
    values[name] = value;
    id = requestId();
    draw();
  };
  const draw = (): void => show(dialog, h("form", { onsubmit: (event) => void submit(event) },
    h("h2", { id: "question" }, `${action.verb} ${action.of}?`),
    h("p", {}, action.effect),
    action.preview && h("div", { id: "preview", role: "status" }, preview || h("p", {}, "Loading the forecast…")),
    fields.map((field) => input(field, values[field.name] ?? "", busy, changed(field.name))),
    h("p", { class: "quiet" }, "Equivalent command:"),
    h("code", { class: "command" }, text(["muster", ...action.command(values)].map(forShell).join(" "), 4000)),
    h("p", { role: "alert", class: "problem" }, prose(problem)),
    h("div", { class: "buttons" },
      h("button", { type: "button", onclick: () => dialog.close() }, "Cancel"),
      h("button", { type: "submit", class: action.mustType ? "main danger" : "main", disabled: blocked(), "aria-disabled": busy && "true" },
        busy ? "Waiting…" : action.verb))));
  draw();
  dialog.showModal();
  void action.preview?.().catch((error: unknown) => h("p", { class: "problem" }, `No forecast is available: ${errorText(error)}.`))
    .then((shown) => {
      preview = shown;
      draw();
    });
}
