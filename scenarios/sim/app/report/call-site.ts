// Finds the line of the app or its test that has led to a call.
import { fileURLToPath } from 'node:url'
import { isTroupes, lineText } from './source-lines.ts'

const framesKept = 32

export class CallSite {
  readonly #trace: { stack?: string | undefined }

  /** @param error takes the place of the current call */
  constructor(error?: Error) {
    this.#trace = error ?? {}
    if (error !== undefined) return
    const { stackTraceLimit } = Error
    Error.stackTraceLimit = framesKept
    Error.captureStackTrace(this.#trace)
    Error.stackTraceLimit = stackTraceLimit
  }

  /** Such as `src/app.ts:41`. Call it after the run, because a source map may be read from the disk. */
  line(): string | undefined {
    return this.lines()[0]
  }

  /** The line that has made the call, and then the lines of the app that have led to it. */
  lines(): string[] {
    const lines = new Set<string>()
    for (const frame of String(this.#trace.stack).split('\n').slice(1)) {
      const [, place, line] =
        /(?:\(|at (?:async )?)((?:file:|\/|\w:\\).*?)(?:\?[^:]*)?:(\d+):\d+\)?$/.exec(frame) ?? []
      if (place === undefined) continue
      const file = place.startsWith('file:') ? fileURLToPath(place) : place
      const isOwn = isTroupes(file)
      if (isOwn && lines.size > 0) break
      if (!isOwn && !place.includes('node_modules')) lines.add(lineText(file, Number(line)))
    }
    return [...lines]
  }

  /**
   * Such as `app.ts:41 via http.ts:7`: the outermost line first, because a helper is shared by many callers.
   * @param step the line of the calling step, whose function has left the stack if it returned a helper's promise
   */
  chain(step: string | undefined): string | undefined {
    const lines = this.lines().toReversed()
    const [own, outer] = [step, lines[0]].map((line) => /^(.*):(\d+)$/.exec(line ?? ''))
    const isWithinStep = own?.[1] === outer?.[1] && Number(outer?.[2]) >= Number(own?.[2])
    if (step !== undefined && !isWithinStep) lines.unshift(step)
    return [...lines.slice(0, 1), ...lines.slice(1).slice(-2)].join(' via ') || undefined
  }
}
