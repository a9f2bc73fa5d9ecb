// Finds the file and line at which a module failed to parse or threw.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'

/** Timeout for `node --check`. */
const checkMsMax = 10_000

export interface LoadPlace {
  readonly file: string
  readonly line: number
}

/** Returns the stack location in the loaded file, or else the first one outside this package, if any. */
export async function placeOf(error: unknown, url: string): Promise<LoadPlace | undefined> {
  const stack = Error.isError(error) ? (error.stack ?? '') : ''
  const place = placeIn(stack, fileURLToPath(url))
  if (place !== undefined || !(error instanceof SyntaxError)) return place
  return placeIn(await checkOutput(url), fileURLToPath(url))
}

const places = /(file:\/\/[^\s()?]+?|(?<![\w:/])\/[^\s()?]+?)(?:\?[^\s():]*)?:(\d+)/g
/** In the built package, all internal modules are in `shared`. */
const ownFloors = ['runtime', 'supervisors', 'node', 'shared'].map((floor) =>
  fileURLToPath(new URL(`../${floor}/`, import.meta.url)),
)

function placeIn(text: string, wanted: string): LoadPlace | undefined {
  const found = [...text.matchAll(places)].map(([, file = '', line]) => ({
    file: file.startsWith('file:') ? fileURLToPath(file) : file,
    line: Number(line),
  }))
  return (
    found.find(({ file }) => file === wanted) ??
    found.find(({ file }) => !ownFloors.some((floor) => file.startsWith(floor)))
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
