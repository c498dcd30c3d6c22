// The sign-in view, shown when the agent does not accept the user's credentials.
import { viaPageCommand, token, signInReason } from "../api";
import { Child, h } from "../dom";
import { follow } from "../live";
import { quiet } from "../parts";

function signIn(event: Event): void {
  event.preventDefault();
  const field = (event.target as HTMLFormElement).elements.namedItem("token") as HTMLInputElement;
  const typed = field.value.trim();
  field.value = "";
  if (!/^[!-~]+$/.test(typed)) {
    signInReason.value = "a token consists of ASCII letters, digits and punctuation, without spaces";
    return;
  }
  token.store(typed);
  signInReason.value = null;
  follow();
}

export function signInView(why: string): Child {
  const problem = h("p", { role: "alert", class: "problem" }, why && `Access denied: ${why}.`);
  if (viaPageCommand.value) return [h("h1", {}, "Not signed in"), problem];
  return h("form", { id: "sign-in", onsubmit: signIn },
    h("h1", {}, "Sign in"), problem,
    h("label", {}, "Token", h("input", { name: "token", type: "password", required: true, autocomplete: "off" })),
    h("button", { type: "submit", class: "main" }, "Sign in"),
    quiet("This tab keeps the token until you close it. An admin can create a token with ", h("code", {}, "muster token create"),
      ". Or run ", h("code", {}, "muster page"), ", which needs no token in the browser."));
}
