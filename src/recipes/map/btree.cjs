/*
 * This file is CommonJS because `require` loads a module on demand in a way that bundlers follow. Only an ordered map
 * needs sorted-btree, whose import takes several ms.
 */

exports.btree = () => {
  const library = require('sorted-btree');
  return new library.default(undefined, library.simpleComparator);
};
