// Checks the version of Node.js. npm only warns of an older one, on which a member would start and
// fail later, in the middle of applying an entry.

/** As `engines` in package.json. */
const majorVersionMin = 26;

/** Undefined if `version`, such as "v26.1.0", can run the package. */
export function nodeVersionFault(version: string): string | undefined {
  return Number.parseInt(version.slice(1), 10) >= majorVersionMin
    ? undefined
    : `Node.js ${majorVersionMin} or newer is required, and this is ${version}`;
}
