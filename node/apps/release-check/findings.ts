// Collects what a check of a release finds, in memory that does not grow with the number of entities.

/** Different findings of one level for one type. Further ones are counted together. */
const findingsPerType = 20

export interface ReleaseFinding {
  readonly level: 'ok' | 'warning' | 'failure'
  readonly type: string
  /** The entities, timers, messages or runs that it applies to. */
  readonly count: number
  readonly text: string
  /** The path of the first. */
  readonly example?: string
}

export interface Problem {
  readonly level: 'warning' | 'failure'
  /** What is counted, if not entities. */
  readonly unit?: 'timers' | 'messages' | 'open runs'
  /** Follows the count. Problems with the same claim and line are counted together. */
  readonly claim: string
  readonly line?: string | undefined
  /** Shown for the first. */
  readonly detail?: string | undefined
}

export class TypeFindings {
  readonly type: string
  entities = 0
  openRuns = 0
  readonly #groups = new Map<string, { readonly problem: Problem; readonly example: string; count: number }>()
  readonly #notes = new Map<string, Problem['level']>()

  constructor(type: string) {
    this.type = type
  }

  add(example: string, given: Problem, count: number = 1): void {
    const keyOf = ({ level, unit, claim, line }: Problem): string => `${level} ${unit} ${claim} ${line}`
    const isFull = (): boolean =>
      [...this.#groups.values()].filter((group) => group.problem.level === given.level).length >=
      findingsPerType
    const problem =
      this.#groups.has(keyOf(given)) || !isFull()
        ? given
        : { level: given.level, claim: 'have other problems' }
    const group = this.#groups.get(keyOf(problem)) ?? { problem, example, count: 0 }
    group.count += count
    this.#groups.set(keyOf(problem), group)
  }

  /** A finding about the type as a whole. */
  note(text: string, level: Problem['level'] = 'warning'): void {
    this.#notes.set(text, level)
  }

  list(isDefined: boolean): ReleaseFinding[] {
    const { type, entities } = this
    const found = Array.from(this.#groups.values(), ({ problem, example, count }): ReleaseFinding => {
      const { level, unit, claim, detail, line } = problem
      const cause = `${detail === undefined ? '' : `: ${detail}`}${line === undefined ? '' : ` (${line})`}`
      return {
        level,
        type,
        count,
        example,
        text: `${this.#counted(count, unit)} ${claim}${cause}, such as ${example}`,
      }
    })
    const loads = isDefined && entities > 0 && found.every(({ level }) => level !== 'failure')
    return [
      ...(loads
        ? [
            {
              level: 'ok',
              type,
              count: entities,
              text: `${digits(entities)} ${entities === 1 ? 'entity loads' : 'entities load'}`,
            } as const,
          ]
        : []),
      ...found,
      ...Array.from(this.#notes, ([text, level]) => ({ level, type, count: entities, text })),
    ]
  }

  #counted(count: number, unit: Problem['unit']): string {
    if (unit === 'open runs') return `${digits(count)} of ${digits(this.openRuns)} open runs`
    return unit === undefined ? `${digits(count)} of ${digits(this.entities)}` : `${digits(count)} ${unit}`
  }
}

export function findingLines(findings: readonly ReleaseFinding[]): string[] {
  const width = Math.max(0, ...findings.map(({ type }) => type.length))
  const marks = { ok: '✔', warning: '!', failure: '✘' }
  return findings.map(({ level, type, text }) => `${marks[level]} ${type.padEnd(width)}  ${text}`)
}

function digits(count: number): string {
  return count.toLocaleString('en-US')
}
