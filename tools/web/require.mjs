import { createRequire } from "node:module";

/** Loads a package that `tools/install node_modules` has linked into .bin/e2e. */
export const require = createRequire(new URL("../../.bin/e2e/", import.meta.url));
