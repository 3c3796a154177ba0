/** Loads sorted-btree, and returns an empty tree whose keys are in the order of `<`. */
export function btree<Value>(): import('sorted-btree').default<string, Value>;
