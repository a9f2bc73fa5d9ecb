// What a simulated app's users, services and nodes did, as lines of text.
import { inspect } from 'node:util'
import type { Outcome } from '../simulation.ts'
import type { Arena } from '../workloads/story.ts'

export const workloadBegins = 'the workload begins'
const hintPrefix = 'possible cause: '

export function note({ recorder }: Arena, why: string): void {
  recorder.add('run', { type: 'note', kind: 'app', why })
}

/** Notes something that is allowed, but often explains a failure. The report of a failed seed repeats it. */
export function hint(arena: Arena, text: string): void {
  note(arena, `${hintPrefix}${text}`)
}

export function hintsOf({ log }: Outcome): string[] {
  const hints = log.flatMap((line) =>
    line.type === 'note' && line.why?.startsWith(hintPrefix) ? line.why : [],
  )
  return [...new Set(hints)]
}

export function brief(value: unknown): string {
  if (value instanceof Request) {
    const key = value.headers.get('idempotency-key')
    return `${value.method} ${value.url}${key === null ? '' : ` with key ${key}`}`
  }
  if (value instanceof Response) return String(value.status)
  if (value === undefined || value instanceof Error) return value?.message ?? ''
  return inspect(value, { breakLength: Infinity, compact: true }).slice(0, 100)
}

/** Times count from the start of the workload, as those of the faults do. */
export function timelineOf({ log }: Outcome): string[] {
  const startMs = log.find((line) => line.type === 'note' && line.why === workloadBegins)?.atMs ?? 0
  return log.flatMap((line) => {
    const time = `${Math.round(line.atMs - startMs)} ms`.padStart(10)
    if (line.type === 'note' && line.kind === 'app') return `${time}  ${line.why}`
    if (line.type !== 'fault') return []
    const where = /^(bad|service|client|isolate|split)/.test(line.fault) ? '' : ` of ${line.on.join(', ')}`
    return `${time}  FAULT ${line.fault}${where} ${line.phase}s`
  })
}
