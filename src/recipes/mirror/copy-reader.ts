import type { ZabError } from '../../base/model/errors.ts';
import { LocalTree } from '../../client/session/local-tree.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { errorAt } from '../runtime/errors.ts';
import type { TreeCopy } from './tree-copy.ts';

const forbidden = (path: string): ZabError =>
  errorAt('NO_AUTH', path, 'the session may not read this znode, so the mirror knows neither it nor its descendants');

/** The reads of a copy. They throw NO_AUTH where they would pass off a forbidden znode as absent. */
export class CopyReader extends LocalTree {
  readonly #copy: TreeCopy;

  constructor(copy: TreeCopy, clock: Clock) {
    super(copy, clock);
    this.#copy = copy;
  }

  override getData(path: string): ZnodeData | undefined {
    return super.getData(path) ?? this.#absent(path);
  }

  override exists(path: string): ReturnType<LocalTree['exists']> {
    return super.exists(path) ?? this.#absent(path);
  }

  /** Like a server, it lists the children that may not be read too. */
  override getChildren(path: string): string[] | undefined {
    return this.#copy.namesIn(path) ?? super.getChildren(path) ?? this.#absent(path);
  }

  override getAllChildrenNumber(path: string): number | undefined {
    const count = super.getAllChildrenNumber(path) ?? this.#absent(path);
    this.#checkBelow(path);
    return count;
  }

  /** The iteration throws after the readable znodes if there are others. */
  override walk(path: string): ReturnType<LocalTree['walk']> {
    this.exists(path);
    return this.#walk(path, super.walk(path));
  }

  *#walk(path: string, readable: ReturnType<LocalTree['walk']>): ReturnType<LocalTree['walk']> {
    yield* readable;
    this.#checkBelow(path);
  }

  #absent(path: string): undefined {
    const found = this.#copy.forbidden.around(path);
    if (found !== undefined) throw forbidden(found);
  }

  #checkBelow(path: string): void {
    const found = this.#copy.forbidden.below(path);
    if (found !== undefined) throw forbidden(found);
  }
}
