// A value that survives a reload. If the browser forbids storage, the value lasts only as long as the page.
import { Signal } from "./signal";

export class StoredValue extends Signal<string> {
  constructor(private where: "localStorage" | "sessionStorage", private name: string) {
    super("");
    try {
      this.value = window[where].getItem(name) ?? "";
    } catch {
      // storage is forbidden
    }
  }

  store(value: string): void {
    this.value = value;
    try {
      if (value) window[this.where].setItem(this.name, value);
      else window[this.where].removeItem(this.name);
    } catch {
      // storage is forbidden or full
    }
  }
}
