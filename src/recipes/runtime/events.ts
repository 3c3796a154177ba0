/** The event that all recipes with listeners have. */
export interface RecipeEvents {
  /**
   * A listener of another event threw, or its promise rejected. If this event has no listener, the error goes to
   * `listenerError` of the recipe's session or node.
   */
  listenerError: [error: unknown, listener: string];
}
