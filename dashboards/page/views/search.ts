// The search box of the header, and its results: nodes, workloads, services and checks.
import { filter, linkTo, place, setFilter } from "../address";
import { Child, h } from "../dom";
import { matching, pairs, quiet, table } from "../parts";
import { Row, rows } from "../rows";
import { checkState, nodeState, State, status, workloadState } from "../format";
import { allServices, routesOf, serviceState } from "./services";

interface Found extends Row {
  view: string;
  name: string;
  state: State;
}

function found<T>(view: string, all: readonly T[], nameOf: (one: T) => string, more: (one: T) => string,
  stateOf: (one: T) => State): Found[] {
  return matching(all, (one) => `${nameOf(one)} ${more(one)}`)
    .map((one) => ({ key: `${view}/${nameOf(one)}`, view, name: nameOf(one), state: stateOf(one) }));
}

export function search(): Child {
  const sought = filter("q").trim().toLowerCase();
  const services = allServices(60_000);
  const key = (one: Row): string => one.key;
  const all = !sought ? [] : [
    ...found("nodes", rows.nodes.all, key, (one) => `${one.address ?? ""} ${pairs(one.labels).join(" ")}`, nodeState),
    ...found("workloads", rows.workloads.all, key, () => "", workloadState),
    ...found("services", services.value?.services ?? [], (one) => one.name,
      (one) => `${one.address ?? ""} ${routesOf(one.routes).join(" ")}`, serviceState),
    ...found("checks", rows.checks.all, key, (one) => one.target, checkState),
  ];
  const rank = ({ name }: Found): number => (name === sought ? 0 : name.startsWith(sought) ? 1 : 2);
  return [
    h("h1", {}, "Search"),
    services.problem && quiet(`Services are not included: ${services.problem}.`),
    !sought ? quiet("Type a name, an address or a label.") : table("results", [
      ["Name", (one) => h("a", { href: linkTo(one.view, one.name) }, one.name)],
      ["Kind", (one) => one.view.slice(0, -1)],
      ["State", (one) => status(one.state)],
    ], all.sort((a, b) => rank(a) - rank(b))),
  ];
}

let entering = false; // the first letter was typed, and the view is about to change

export function searchBox(): Child {
  const searching = place.value.view === "search";
  entering &&= !searching;
  const box = (): HTMLInputElement => document.getElementById("search") as HTMLInputElement;
  const oninput = (): void => {
    if (place.value.view === "search") return setFilter("q", box().value);
    entering = true;
    location.hash = linkTo("search", "", { q: box().value });
  };
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    const first = searching && document.querySelector<HTMLAnchorElement>("#results a");
    if (!first) return;
    box().blur();
    first.click();
  };
  const value = entering ? box().value : searching ? filter("q") : "";
  return h("form", { role: "search", "aria-label": "Cluster", onsubmit }, h("input", {
    id: "search", type: "search", placeholder: "Search", "aria-label": "Search nodes, workloads, services and checks",
    autocomplete: "off", autocapitalize: "off", value, oninput,
  }));
}
