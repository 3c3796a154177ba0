/* One gesture makes one change, although the page puts other buttons under the pointer or the focus in the meantime. */

/** The usual limits of a double click, in ms and in pixels. */
const DOUBLE_CLICK = { time: 500, distance: 4 };

/** Selects the controls that lead to a change. The others, such as those of a pager, accept clicks at any rate. */
const CHANGING = 'dialog, .changing';

const isChanging = ({ target }: Event): boolean => target instanceof Element && target.closest(CHANGING) !== null;

/** A browser does not always count clicks, so a quick one on whatever has moved under the pointer is a repeat too. */
const repeats = (click: MouseEvent, first: MouseEvent): boolean =>
  click.detail > 1 ||
  (click.target !== first.target &&
    click.timeStamp - first.timeStamp < DOUBLE_CLICK.time &&
    Math.hypot(click.x - first.x, click.y - first.y) <= DOUBLE_CLICK.distance);

/** Ignores the repeats of a held Enter key, and the rest of a double click that starts or ends on a change. */
export function ignoreRepeats(): void {
  let first: MouseEvent | undefined;
  const onClick = (click: MouseEvent): void => {
    // The keyboard makes clicks without a count, and a label passes its own click on to its field.
    if (click.detail === 0 || click.timeStamp === first?.timeStamp) return;
    if (first === undefined || !repeats(click, first)) first = click;
    else if (isChanging(first) || isChanging(click)) {
      click.preventDefault();
      click.stopPropagation();
    }
  };
  addEventListener('click', onClick, { capture: true });
  addEventListener('keydown', (event) => {
    if (event.repeat && event.key === 'Enter' && !(event.target instanceof HTMLTextAreaElement)) event.preventDefault();
  });
}
