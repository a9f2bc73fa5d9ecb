// Generates and runs random programs against the workload actors.
import fc from 'fast-check'
import { startTestNode } from 'troupe/testing'
import { Workload, paths, roots } from './workload.ts'
import type { WorkloadOptions, Job, Send } from './workload.ts'
import type { History } from '../../scenarios/testing/history/history.ts'

export type Step =
  | Send
  | { readonly act: 'settle' }
  | { readonly act: 'advance'; readonly ms: number }
  | { readonly act: 'watch' | 'kill' | 'stop' | 'spawn'; readonly target: string }

export interface Program {
  readonly seed: number
  readonly options: WorkloadOptions
  readonly steps: readonly Step[]
}

/** Exceeds every deadline and delay in a program; node shutdown interrupts anything longer. */
const lastMs = 1_000

function only<const T>(...values: T[]): fc.Arbitrary<T> {
  return fc.constantFrom(...values)
}

const target = only(...paths)
// Chosen so that deadlines coincide with replies and with each other.
const ms = only(0, 1, 10, 50, 100)
const timeoutMs = only(1, 10, 50, 100)

type PlainJob = Exclude<
  Job,
  { readonly target: string } | { readonly ms: number } | { readonly times: number }
>

const plain = (...acts: Exclude<PlainJob['act'], 'become'>[]): fc.Arbitrary<Job> =>
  fc.constantFrom(...acts.map((act) => ({ act })))

const simple: fc.Arbitrary<Job> = fc.oneof(
  { weight: 10, arbitrary: plain('note') },
  { weight: 6, arbitrary: plain('fault', 'aside', 'aside', 'unaside', 'unwatch', 'spawn') },
  { weight: 2, arbitrary: plain('crash', 'crash', 'stop') },
  { weight: 1, arbitrary: fc.record({ act: only('become'), behaviour: only('on', 'night') }) },
  { weight: 3, arbitrary: fc.record({ act: only('pause'), times: fc.integer({ min: 0, max: 4 }) }) },
  { weight: 3, arbitrary: fc.record({ act: only('wait', 'wait', 'after', 'every'), ms }) },
  { weight: 6, arbitrary: fc.record({ act: only('watch'), target }) },
  { weight: 1, arbitrary: fc.record({ act: only('kill', 'end'), target }) },
)

function sendOf(job: fc.Arbitrary<Job>): fc.Arbitrary<Send> {
  return fc.record({
    act: only('send'),
    how: only('tell', 'tell', 'ask', 'ask', 'offer'),
    name: only('work', 'work', 'work', 'workAsync', 'workAsync', 'workAsync', 'nonsense'),
    target,
    job,
    timeoutMs,
  })
}

const inner = fc.oneof({ weight: 30, arbitrary: simple }, fc.constant<Job>({ act: 'never' }))
const middle = fc.oneof({ weight: 3, arbitrary: inner }, sendOf(inner))
const outer = fc.oneof({ weight: 2, arbitrary: inner }, sendOf(middle))

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 20, arbitrary: sendOf(outer) },
  { weight: 2, arbitrary: fc.constant<Step>({ act: 'settle' }) },
  { weight: 2, arbitrary: fc.record({ act: only('advance'), ms }) },
  { weight: 3, arbitrary: fc.record({ act: only('watch', 'watch', 'kill', 'stop'), target }) },
  { weight: 2, arbitrary: fc.record({ act: only('spawn'), target: only(...roots) }) },
)

export const programs: fc.Arbitrary<Program> = fc.record({
  seed: fc.integer(),
  options: fc.record({
    messagesMax: only(2, 5, 100),
    overflow: only('reject', 'drop-newest', 'drop-oldest'),
    strategy: only('one-for-one', 'one-for-all', 'rest-for-one'),
    restarts: fc.array(only('permanent', 'transient', 'temporary'), { minLength: 4, maxLength: 4 }),
  }),
  steps: fc.array(step, { minLength: 10, maxLength: 100, size: 'max' }),
})

/**
 * Runs a program until node shutdown and returns its history.
 * @throws {Fault} `books-unbalanced`
 */
export async function run({ seed, options, steps }: Program): Promise<History> {
  const node = await startTestNode({ seed })
  const workload = new Workload(node, options)
  for (const path of roots) await workload.spawn(path)
  for (const next of steps) await perform(workload, next, node)
  await node.advance(lastMs)
  await node[Symbol.asyncDispose]()
  await node.settle()
  workload.close()
  return workload.history
}

async function perform(
  workload: Workload,
  next: Step,
  node: Awaited<ReturnType<typeof startTestNode>>,
): Promise<void> {
  switch (next.act) {
    case 'send':
      workload.send('outside', next).catch(() => undefined)
      return
    case 'settle':
      await node.settle()
      workload.history.push({ type: 'books', path: '', account: node.audit() })
      return
    case 'advance':
      return node.advance(next.ms)
    case 'spawn':
      return workload.spawn(next.target)
    case 'watch':
      workload.watch(next.target)
      return
    case 'kill':
    case 'stop':
      workload.ref(next.target)?.[next.act]()
  }
}
