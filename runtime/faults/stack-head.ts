// Safely extracts the top stack frames of a thrown value.

/** Lines that are kept: enough to find the place. */
const linesMax = 6

/** The frames above the first runtime frame; empty if there is no stack. */
export function stackHead(thrown: unknown): string[] {
  return Error.isError(thrown) ? headOf(stackOf(thrown)) : []
}

function headOf(stack: string): string[] {
  const lines = stack.split('\n').map((line) => line.trim())
  const calls = lines.filter((line) => line.startsWith('at '))
  const first = calls.findIndex((line) => isOwn(line))
  return (first > 0 ? calls.slice(0, first) : calls).slice(0, linesMax)
}

/** Where the app's code threw, such as `model.ts:41`. The folder is left out, because callers see this too. */
export function thrownLine(thrown: unknown): string | undefined {
  return Error.isError(thrown) ? lineInStack(stackOf(thrown)) : undefined
}

export function lineInStack(stack: string): string | undefined {
  const frames = headOf(stack).filter(
    (frame) => !isOwn(frame) && /:\d+:\d+\)?$/.test(frame) && !/[ (]node:/.test(frame),
  )
  const frame = frames.find((one) => !one.includes('node_modules')) ?? frames[0] ?? ''
  const [, file, line] = /([^/\\( ?]+)(?:\?[^:]*)?:(\d+):\d+\)?$/.exec(frame) ?? []
  return file === undefined ? undefined : `${file}:${line}`
}

/** A stack begins with the error's message. A long message is cut first, so that the top frames remain. */
export function shortStack(stack: string, length: number): string {
  if (stack.length <= length) return stack
  const frames = stack.indexOf('\n    at ')
  const text = frames > length / 2 ? `${stack.slice(0, length / 2)}…${stack.slice(frames)}` : stack
  return text.slice(0, length).toWellFormed()
}

function stackOf(error: Error): string {
  try {
    const { stack } = error
    return typeof stack === 'string' ? shortStack(stack, 20_000) : ''
  } catch {
    return ''
  }
}

/** In the built package all of them are in `shared`. */
const runtimeFolders = ['runtime', 'supervisors', 'shared'].map(
  (folder) => new URL(`../../${folder}/`, import.meta.url).href,
)

function isOwn(line: string): boolean {
  return runtimeFolders.some((folder) => line.includes(folder))
}
