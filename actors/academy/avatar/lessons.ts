// The starter lessons. Each is checked by sending events to the learner's code and looking at what it does.
import { emptyState, loadProgram, runHandler, testEnvironment } from './program.ts'
import { handlers } from './protocol.ts'
import type { Action, AvatarEvent, Code, Handler, RunResult } from './protocol.ts'

interface Step extends AvatarEvent {
  readonly expected: string
  isMet(result: RunResult): boolean
}

export interface Lesson {
  readonly id: string
  readonly title: string
  readonly task: string
  readonly hint: string
  steps(random: () => number): Step[]
}

export interface Grade {
  readonly lesson: string
  readonly isPassed: boolean
  readonly feedback: string
}

export interface CodeReport {
  readonly handlers: readonly Handler[]
  readonly grades: readonly Grade[]
}

export const lessons: readonly Lesson[] = [
  {
    id: 'hello',
    title: 'Say hello',
    task: 'When your code starts, say something that contains "hello".',
    hint: "function onStart() { say('…') }",
    steps: () => [says('onStart', {}, 'hello')],
  },
  {
    id: 'greet',
    title: 'Greet visitors',
    task: 'When an avatar enters your location, say something that contains its name.',
    hint: "function onEnter({ name }) { say('Welcome, ' + …) }",
    steps: (random) =>
      [`guest${random()}`, `visitor${random()}`].map((name) => says('onEnter', { name }, name)),
  },
  {
    id: 'sum',
    title: 'Keep a total',
    task: 'When an avatar tells you a number, tell it the sum of all numbers so far. Keep the sum in memory, which survives moves and restarts.',
    hint: 'function onMessage({ from, text }) { memory.sum = (memory.sum ?? 0) + Number(text); … }',
    steps(random) {
      let sum = 0
      return [random(), random(), random()].map((value) => {
        sum += value
        return does('onMessage', { from: 'tutor', text: String(value) }, ['tell', 'tutor', String(sum)])
      })
    },
  },
  {
    id: 'remind',
    title: 'Set a timer',
    task: 'When you hear "remind me", start a timer named "reminder" for 5 seconds. When it fires, say "time is up".',
    hint: "Call after(5000, 'reminder') in onHear({ text }), and add onTimer({ name }).",
    steps: () => [
      {
        handler: 'onHear',
        data: { from: 'tutor', text: 'good morning' },
        expected: 'no reminder',
        isMet: ({ timers }) => timers.every(({ name }) => name !== 'reminder'),
      },
      {
        handler: 'onHear',
        data: { from: 'tutor', text: 'remind me' },
        expected: 'after(5000, "reminder")',
        isMet: ({ timers }) =>
          timers.some(({ name, dueMs, everyMs }) => name === 'reminder' && dueMs === 5_000 && everyMs === 0),
      },
      says('onTimer', { name: 'reminder' }, 'time is up'),
    ],
  },
  {
    id: 'trade',
    title: 'Trade',
    task: 'Accept an offer that gives you a gem, and decline any other.',
    hint: 'function onOffer({ from, gives, wants }) { … accept(from) … decline(from) }',
    steps(random) {
      const from = `trader${random()}`
      return [
        does('onOffer', { from, gives: 'pebble', wants: 'apple' }, ['decline', from]),
        does('onOffer', { from, gives: 'gem', wants: 'apple' }, ['accept', from]),
      ]
    },
  },
]

/** Compiles the code and checks every lesson. Throws the sandbox's fault if the code does not load. */
export async function gradeCode(code: Code, heapBytes?: number): Promise<CodeReport> {
  const program = await loadProgram(code, heapBytes)
  const found = handlers.filter((name) => program.has(name))
  const started = runHandler(program, { handler: 'onStart', data: {} }, emptyState, testEnvironment)

  async function firstProblem(lesson: Lesson): Promise<string | undefined> {
    let result = started
    for (const step of lesson.steps(() => 1 + Math.floor(Math.random() * 99))) {
      if (!found.includes(step.handler)) return `Add the function ${step.handler}.`
      // Reloading resets global variables, as a move does.
      if (step.handler !== 'onStart')
        result = runHandler(await loadProgram(code, heapBytes), step, result, testEnvironment)
      if (result.error !== undefined) return result.error
      if (step.isMet(result)) continue
      const actual = result.actions.map(showAction).join(', ') || 'no action'
      return `${step.handler}(${JSON.stringify(step.data)}): expected ${step.expected}, got ${actual}.`
    }
    return undefined
  }

  const grades: Grade[] = []
  for (const lesson of lessons) {
    const problem = await firstProblem(lesson)
    grades.push({ lesson: lesson.id, isPassed: problem === undefined, feedback: problem ?? 'Passed.' })
  }
  return { handlers: found, grades }
}

export function showGrades(grades: readonly Grade[]): string {
  return grades.map(({ lesson, feedback }) => `${lesson}: ${feedback}`).join('\n')
}

function says(handler: Handler, data: Step['data'], part: string): Step {
  const isMet = ({ actions }: RunResult) =>
    actions.some(([name, text = '']) => name === 'say' && text.toLowerCase().includes(part))
  return { handler, data, expected: `say("… ${part} …")`, isMet }
}

/** Expects this action and no other, apart from `say`. */
function does(handler: Handler, data: Step['data'], action: Action): Step {
  const expected = showAction(action)
  const isMet = ({ actions }: RunResult) =>
    actions
      .filter(([name]) => name !== 'say')
      .map(showAction)
      .join() === expected
  return { handler, data, expected, isMet }
}

function showAction([name, ...args]: Action): string {
  return `${name}(${args.map((arg) => JSON.stringify(arg)).join(', ')})`
}
