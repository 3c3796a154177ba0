/*
 * The browser APIs that the player uses. The DOM types cannot be loaded for only a few files: every other file could
 * then use their globals.
 */

export interface PageEvent {
  readonly key: string;
  readonly target: PageElement;
  readonly shiftKey: boolean;
  readonly ctrlKey: boolean;
  readonly metaKey: boolean;
  readonly altKey: boolean;
  readonly pointerId: number;
  readonly offsetX: number;
  readonly offsetY: number;
  readonly deltaX: number;
  readonly deltaY: number;
  preventDefault(): void;
}

export interface PageElement {
  readonly tagName: string;
  readonly clientWidth: number;
  readonly clientHeight: number;
  readonly dataset: Record<string, string | undefined>;
  readonly style: { height: string; top: string };
  className: string;
  id: string;
  textContent: string | null;
  value: string;
  checked: boolean;
  scrollTop: number;
  append(...children: PageElement[]): void;
  replaceChildren(...children: PageElement[]): void;
  closest(selector: string): PageElement | null;
  setAttribute(name: string, value: string): void;
  setPointerCapture(id: number): void;
  focus(): void;
  addEventListener(type: string, listener: (event: PageEvent) => void, options?: { passive: boolean }): void;
}

export interface PageCanvas extends PageElement {
  width: number;
  height: number;
  getContext(kind: '2d'): Drawing;
}

export interface Drawing {
  fillStyle: string;
  strokeStyle: string;
  lineWidth: number;
  globalAlpha: number;
  font: string;
  setTransform(a: number, b: number, c: number, d: number, e: number, f: number): void;
  clearRect(x: number, y: number, width: number, height: number): void;
  fillRect(x: number, y: number, width: number, height: number): void;
  strokeRect(x: number, y: number, width: number, height: number): void;
  beginPath(): void;
  moveTo(x: number, y: number): void;
  lineTo(x: number, y: number): void;
  arc(x: number, y: number, radius: number, from: number, to: number): void;
  stroke(): void;
  fill(): void;
  fillText(text: string, x: number, y: number): void;
  setLineDash(segments: readonly number[]): void;
}

export interface Page {
  readonly documentElement: PageElement;
  getElementById(id: string): PageElement;
  createElement(tag: string): PageElement;
  addEventListener(type: string, listener: (event: PageEvent) => void): void;
}

export interface Browser {
  readonly document: Page;
  readonly devicePixelRatio: number;
  addEventListener(type: string, listener: () => void): void;
  matchMedia(query: string): { addEventListener(type: string, listener: () => void): void };
  getComputedStyle(element: PageElement): { getPropertyValue(name: string): string };
  setInterval(step: () => void, ms: number): number;
  clearInterval(timer: number): void;
}
