// Finds the file and line at which a module failed to parse or threw.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'

/** Timeout for `node --check`. */
const checkMsMax = 10_000

export interface SourceLocation {
  readonly file: string
  readonly line: number
}

/** Returns the stack location in the loaded file, or else the first one outside this package, if any. */
export async function placeOf(error: unknown, url: string): Promise<SourceLocation | undefined> {
  const stack = Error.isError(error) ? (error.stack ?? '') : ''
  const place = locationIn(stack, fileURLToPath(url))
  if (place !== undefined || !(error instanceof SyntaxError)) return place
  return locationIn(await checkOutput(url), fileURLToPath(url))
}

/** A file URL, or a path at the start of a line or frame. Source maps give paths, which may contain spaces. */
const locationPattern = /(file:\/\/[^\s?]+?|(?<=^|\(|at )(?:\/|[A-Za-z]:\\)[^\n?:]+?)(?:\?[^\s():]*)?:(\d+)/gm
/** In the built package, all internal modules are in `shared`. */
const internalFolders = ['runtime', 'supervisors', 'node', 'shared'].map((folder) =>
  fileURLToPath(new URL(`../../../${folder}/`, import.meta.url)),
)

function locationIn(text: string, wanted: string): SourceLocation | undefined {
  const found = [...text.matchAll(locationPattern)].map(([, file = '', line]) => ({
    file: file.startsWith('file:') ? fileURLToPath(file) : file,
    line: Number(line),
  }))
  return (
    found.find(({ file }) => file === wanted) ??
    found.find(({ file }) => !internalFolders.some((folder) => file.startsWith(folder)))
  )
}

/** The loader omits the location of JavaScript syntax errors; `node --check` reports it without running the file. */
function checkOutput(url: string): Promise<string> {
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      ['--check', fileURLToPath(url)],
      { timeout: checkMsMax },
      (_error, _stdout, stderr) => resolve(stderr),
    )
  })
}
