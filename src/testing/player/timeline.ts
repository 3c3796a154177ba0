import type { Browser, Drawing, PageCanvas, PageEvent } from './browser.ts';
import type { Recording } from './recording.ts';

/** The role of a lane from one time to another. */
interface RoleSpan {
  readonly lane: number;
  readonly begin: number;
  end: number;
  readonly role: string;
}

/**
 * Draws a lane for each server, with its role, disk writes and events, and the messages between lanes. Its source text
 * is embedded in a page, so it must use nothing from outside the class.
 */
export class Timeline {
  readonly #browser: Browser;
  readonly #run: Recording;
  readonly #canvas: PageCanvas;
  readonly #map: PageCanvas;
  readonly #pick: (line: number) => void;
  readonly #rows = new Map<number, number>();
  readonly #roles: RoleSpan[] = [];
  /** The longest time that a message took. */
  #slowest = 0;
  #longestWrite = 0;
  /** The message that arrives at each line of the trace. */
  readonly #arrivals = new Map<number, Recording['messages'][number]>();
  readonly #end: number;
  #from = 0;
  #span = 100;
  #line = 0;
  /** The fingers on the canvas, by id. */
  readonly #touches = new Map<number, number>();
  #moved = 0;

  constructor(browser: Browser, run: Recording, canvas: PageCanvas, map: PageCanvas, pick: (line: number) => void) {
    this.#browser = browser;
    this.#run = run;
    this.#canvas = canvas;
    this.#map = map;
    this.#pick = pick;
    this.#end = Math.max(run.simulatedMs, 1);
    run.lanes.forEach(({ id }, row) => void this.#rows.set(id, row));
    for (const message of run.messages) {
      this.#slowest = Math.max(this.#slowest, message[3] - message[2]);
      if (message[4] >= 0) this.#arrivals.set(message[4], message);
    }
    for (const [, begin, end] of run.writes) this.#longestWrite = Math.max(this.#longestWrite, end - begin);
    const open = new Map<number, RoleSpan>();
    for (const [, at, lane, field, role] of run.changes) {
      if (field !== 'role') continue;
      const before = open.get(lane);
      if (before !== undefined) before.end = at;
      const next = { lane, begin: at, end: this.#end, role };
      open.set(lane, next);
      this.#roles.push(next);
    }
    // The initial view shows about the last forty events.
    const [near, last] = [run.story.at(-40) ?? run.story[0], run.story.at(-1)];
    this.#span = Math.max(5, (last![0] - near[0]) * 1.2);
    this.#listen();
  }

  #listen(): void {
    const canvas = this.#canvas;
    canvas.addEventListener('pointerdown', (event) => {
      canvas.setPointerCapture(event.pointerId);
      this.#touches.set(event.pointerId, event.offsetX);
      this.#moved = 0;
    });
    canvas.addEventListener('pointermove', (event) => this.#move(event));
    canvas.addEventListener('pointerup', (event) => {
      if (this.#touches.size === 1 && this.#moved < 5) this.#pickAt(event);
      this.#touches.delete(event.pointerId);
    });
    canvas.addEventListener('pointercancel', (event) => void this.#touches.delete(event.pointerId));
    canvas.addEventListener(
      'wheel',
      (event) => {
        event.preventDefault();
        if (Math.abs(event.deltaX) > Math.abs(event.deltaY))
          this.#scroll((event.deltaX / canvas.clientWidth) * this.#span);
        else this.zoom(event.deltaY > 0 ? 1.25 : 0.8, event.offsetX / canvas.clientWidth);
      },
      { passive: false },
    );
    const jump = (event: PageEvent): void => {
      this.#from = (event.offsetX / this.#map.clientWidth) * this.#end - this.#span / 2;
      this.#scroll(0);
    };
    this.#map.addEventListener('pointerdown', (event) => {
      this.#map.setPointerCapture(event.pointerId);
      this.#touches.set(event.pointerId, 0);
      jump(event);
    });
    this.#map.addEventListener('pointermove', (event) => void (this.#touches.has(event.pointerId) && jump(event)));
    this.#map.addEventListener('pointerup', (event) => void this.#touches.delete(event.pointerId));
  }

  /** One finger pans, two zoom. */
  #move(event: PageEvent): void {
    const before = this.#touches.get(event.pointerId);
    if (before === undefined) return;
    const width = this.#canvas.clientWidth;
    this.#touches.set(event.pointerId, event.offsetX);
    this.#moved += Math.abs(event.offsetX - before);
    const other = [...this.#touches].find(([id]) => id !== event.pointerId)?.[1];
    if (other === undefined) return this.#scroll(((before - event.offsetX) / width) * this.#span);
    this.zoom(Math.max(20, Math.abs(other - before)) / Math.max(20, Math.abs(other - event.offsetX)), other / width);
  }

  /** Picks the event that is nearest to a point. */
  #pickAt({ offsetX, offsetY }: PageEvent): void {
    const { story } = this.#run;
    const at = this.#from + (offsetX / this.#canvas.clientWidth) * this.#span;
    const lane = this.#run.lanes[Math.floor((offsetY - 20) / this.#laneHeight)]?.id;
    let best = -1;
    const first = this.#firstAfter(story, (line) => line[0], at - this.#span / 20);
    for (let line = first; line < story.length && story[line][0] < at + this.#span / 20; line++) {
      if (story[line][1] !== lane) continue;
      if (best < 0 || Math.abs(story[line][0] - at) < Math.abs(story[best][0] - at)) best = line;
    }
    if (best >= 0) this.#pick(best);
  }

  /** The first item that is not before a time. */
  #firstAfter<T>(items: readonly T[], timeOf: (item: T) => number, at: number): number {
    let [low, high] = [0, items.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (timeOf(items[middle]) < at) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The items in view, sampled if there are many thousands. */
  #inView<T>(items: readonly T[], timeOf: (item: T) => number, longest = 0): T[] {
    const first = this.#firstAfter(items, timeOf, this.#from - longest);
    const last = this.#firstAfter(items, timeOf, this.#from + this.#span);
    const step = Math.ceil((last - first) / 3000);
    if (step <= 1) return items.slice(first, last);
    const some: T[] = [];
    for (let i = first; i < last; i += step) some.push(items[i]);
    return some;
  }

  #scroll(ms: number): void {
    this.#from = Math.min(Math.max(this.#from + ms, -this.#span * 0.1), this.#end - this.#span * 0.5);
    this.draw();
  }

  /** Zooms out by `factor` around a point from 0 (left) to 1 (right). */
  zoom(factor: number, place = (this.#run.story[this.#line][0] - this.#from) / this.#span): void {
    const fixed = place >= 0 && place <= 1 ? place : 0.5;
    const span = Math.min(Math.max(this.#span * factor, 0.5), this.#end * 1.2);
    this.#from += (this.#span - span) * fixed;
    this.#span = span;
    this.#scroll(0);
  }

  /** Highlights a line of the trace, and pans to it if it is out of view. */
  show(line: number): void {
    this.#line = line;
    const at = this.#run.story[line][0];
    const place = (at - this.#from) / this.#span;
    if (place < 0.05 || place > 0.95)
      this.#from = at - this.#span * (place > 1 || place < 0 ? 0.7 : place < 0.5 ? 0.3 : 0.7);
    this.draw();
  }

  get #laneHeight(): number {
    return this.#browser.document.documentElement.clientWidth < 600 ? 40 : 48;
  }

  // ---- drawing ----

  draw(): void {
    const height = 20 + this.#run.lanes.length * this.#laneHeight;
    const g = this.#prepared(this.#canvas, height);
    const color = this.#colors();
    const width = this.#canvas.clientWidth;
    const x = (at: number): number => ((at - this.#from) / this.#span) * width;
    this.#drawAxis(g, color, x, width, height);
    this.#drawLanes(g, color, x, width);
    this.#drawMessages(g, color, x);
    this.#drawEvents(g, color, x, height);
    this.#drawNames(g, color);
    this.#drawMap(color);
  }

  #colors(): (name: string) => string {
    const style = this.#browser.getComputedStyle(this.#browser.document.documentElement);
    const known = new Map<string, string>();
    return (name) => {
      const color = known.get(name) ?? style.getPropertyValue(`--${name}`);
      known.set(name, color);
      return color;
    };
  }

  #prepared(canvas: PageCanvas, height: number): Drawing {
    const ratio = this.#browser.devicePixelRatio;
    const width = canvas.clientWidth;
    canvas.style.height = `${height}px`;
    if (canvas.width !== Math.round(width * ratio)) canvas.width = Math.round(width * ratio);
    if (canvas.height !== Math.round(height * ratio)) canvas.height = Math.round(height * ratio);
    const g = canvas.getContext('2d');
    g.setTransform(ratio, 0, 0, ratio, 0, 0);
    g.clearRect(0, 0, width, height);
    return g;
  }

  #drawAxis(
    g: Drawing,
    color: (name: string) => string,
    x: (at: number) => number,
    width: number,
    height: number,
  ): void {
    const wish = (this.#span / width) * 90;
    const power = 10 ** Math.floor(Math.log10(wish));
    const step = [1, 2, 5, 10].map((n) => n * power).find((n) => n >= wish) ?? wish;
    const digits = Math.max(0, -Math.floor(Math.log10(step / 1000) + 1e-9));
    g.font = '11px system-ui, sans-serif';
    for (
      let at = Math.max(0, Math.ceil(this.#from / step) * step);
      at < this.#from + this.#span && at <= this.#end;
      at += step
    ) {
      g.fillStyle = color('line');
      g.fillRect(x(at), 14, 1, height);
      g.fillStyle = color('soft');
      g.fillText(`${(at / 1000).toFixed(digits)} s`, x(at) + 3, 11);
    }
  }

  /** The middle of a lane's band. */
  #y(lane: number): number {
    return 20 + (this.#rows.get(lane) ?? 0) * this.#laneHeight + 24;
  }

  #drawLanes(g: Drawing, color: (name: string) => string, x: (at: number) => number, width: number): void {
    const until = this.#from + this.#span;
    const bar = (begin: number, end: number, y: number, height: number): void => {
      const left = Math.max(-2, x(begin));
      g.fillRect(left, y, Math.max(1, Math.min(width + 2, x(end)) - left), height);
    };
    for (const { lane, begin, end, role } of this.#roles) {
      if (end < this.#from || begin > until) continue;
      g.fillStyle = color(role);
      bar(begin, end, this.#y(lane) - 6, 12);
    }
    g.fillStyle = color('fault');
    for (const [begin, end] of this.#run.faults)
      if (end >= this.#from && begin <= until) bar(begin, end, this.#y(0) - 6, 12);
    for (const [lane, begin, end] of this.#run.pauses) {
      if (end < this.#from || begin > until) continue;
      g.fillStyle = color('pause');
      bar(begin, end, this.#y(lane) - 3, 6);
    }
    for (const [lane, begin, end, isLost] of this.#inView(this.#run.writes, (write) => write[1], this.#longestWrite)) {
      g.fillStyle = color(isLost ? 'bad' : 'disk');
      bar(begin, end < 0 ? this.#end : end, this.#y(lane) + 9, 4);
    }
  }

  /** Above everything else, so that they can be read. */
  #drawNames(g: Drawing, color: (name: string) => string): void {
    g.font = '12px system-ui, sans-serif';
    for (const { id, name } of this.#run.lanes) {
      g.fillStyle = color('back');
      g.globalAlpha = 0.8;
      g.fillRect(0, this.#y(id) - 21, name.length * 7 + 8, 14);
      g.globalAlpha = 1;
      g.fillStyle = color('text');
      g.fillText(name, 4, this.#y(id) - 10);
    }
  }

  #drawMessages(g: Drawing, color: (name: string) => string, x: (at: number) => number): void {
    const messages = this.#inView(this.#run.messages, (message) => message[2], this.#slowest);
    const arrow = ([from, to, sent, arrived]: Recording['messages'][number]): void => {
      const [y, end] = [this.#y(from), this.#y(to)];
      g.beginPath();
      g.moveTo(x(sent), y);
      if (arrived < 0) g.lineTo(x(sent) + 8, y + (end - y) * 0.4);
      else g.lineTo(x(arrived), end);
      g.stroke();
    };
    g.lineWidth = 1;
    g.globalAlpha = Math.min(1, Math.max(0.25, 400 / (messages.length + 1)));
    for (const message of messages) {
      g.strokeStyle = color(message[3] < 0 ? 'bad' : 'message');
      arrow(message);
    }
    g.globalAlpha = 1;
    const now = this.#arrivals.get(this.#line);
    if (now === undefined) return;
    g.lineWidth = 3;
    g.strokeStyle = color('mark');
    arrow(now);
  }

  #drawEvents(g: Drawing, color: (name: string) => string, x: (at: number) => number, height: number): void {
    const { story } = this.#run;
    for (const [at, lane, isDetail, text] of this.#inView(story, (line) => line[0])) {
      g.fillStyle = color(text.startsWith('FAILED') ? 'bad' : 'text');
      const size = isDetail ? 3 : 6;
      g.fillRect(x(at) - size / 2, this.#y(lane) - size / 2, size, size);
    }
    const [at, lane] = story[this.#line];
    g.fillStyle = color('mark');
    g.fillRect(x(at) - 0.5, 14, 1.5, height);
    g.beginPath();
    g.arc(x(at), this.#y(lane), 6, 0, 7);
    g.strokeStyle = color('mark');
    g.lineWidth = 2.5;
    g.stroke();
  }

  /** An overview of the whole run, with the visible range marked. */
  #drawMap(color: (name: string) => string): void {
    const g = this.#prepared(this.#map, 34);
    const width = this.#map.clientWidth;
    const x = (at: number): number => (at / this.#end) * width;
    const rows = this.#run.lanes.length;
    for (const { lane, begin, end, role } of this.#roles) {
      g.fillStyle = color(role);
      g.fillRect(x(begin), ((this.#rows.get(lane) ?? 0) * 34) / rows, Math.max(0.5, x(end) - x(begin)), 34 / rows - 1);
    }
    g.fillStyle = color('bad');
    for (const [begin, end] of this.#run.faults) g.fillRect(x(begin), 0, Math.max(1.5, x(end) - x(begin)), 34 / rows);
    g.strokeStyle = color('mark');
    g.lineWidth = 2;
    g.strokeRect(x(this.#from), 1, Math.max(3, (this.#span / this.#end) * width), 32);
  }
}
