// Schedules drawing: any number of changes cause one redraw in the next frame.

let draw = (): void => {};
let due = false;

export function drawWith(how: () => void): void {
  draw = how;
  redraw();
}

export function redraw(): void {
  if (due) return;
  due = true;
  requestAnimationFrame(() => {
    due = false;
    draw();
  });
}

// A value that causes a redraw when it changes.
export class Signal<T> {
  constructor(private now: T) {}
  get value(): T {
    return this.now;
  }
  set value(next: T) {
    if (next !== this.now) redraw();
    this.now = next;
  }
}

// Wraps `make` so that it is called again only when an argument changes.
export function memoized<A extends unknown[], R>(make: (...from: A) => R): (...from: A) => R {
  let last: { from: A; made: R } | undefined;
  return (...from) => {
    if (!last || from.some((one, i) => one !== last?.from[i])) last = { from, made: make(...from) };
    return last.made;
  };
}
