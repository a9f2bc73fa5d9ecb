// The built-in lessons, lesson files, and the explanations of beginners' errors.
import { expect, test } from 'vitest'
import { scriptApi } from '../../../actors/academy/avatar/script-api.ts'
import { builtInLessons } from '../../../actors/academy/course/built-in.ts'
import { gradeLesson, verifyLesson } from '../../../actors/academy/course/grading.ts'
import { exampleOf, parseLesson } from '../../../actors/academy/course/lesson.ts'
import { tryCode } from '../../../actors/academy/course/trial.ts'
import { lessonFile } from './support.ts'

const js = (source: string) => ({ language: 'javascript', source }) as const

test('the course has at least 20 lessons, and a deployment checks the five of the first release', () => {
  expect(builtInLessons().length).toBeGreaterThanOrEqual(20)
  const checked = builtInLessons().filter(({ onDeploy }) => onDeploy)
  expect(checked.map(({ id }) => id)).toEqual(['hello', 'greet', 'sum', 'remind', 'trade'])
})

test.each(builtInLessons())(
  '$id: the solution passes, and each mistake gets its feedback',
  async (lesson) => {
    for (let run = 0; run < 3; run++)
      expect((await gradeLesson(js(lesson.solution), lesson)).feedback).toBe('Passed.')
    expect((await gradeLesson(js(lesson.starter), lesson)).isPassed).toBe(false)
    expect(lesson.mistakes).not.toEqual([])
    for (const { code, feedback } of lesson.mistakes)
      expect((await gradeLesson(js(code), lesson)).feedback).toContain(feedback)
  },
)

test.each([
  [
    'function onStart() {\n  if (true) {\n    say("}")\n}',
    /^avatar.js:1: .*The \{ on line 1 has no closing \}/,
  ],
  ['function onStart() {\n  say("a"\n}', /^avatar.js:2: .*The \( on line 2 has no closing \)/],
  ['console.log(1))', /The \) on line 1 has no opening/],
  ['console.log(“hi”)', /curly quote/],
  ['fucntion onStart() {}', /Did you mean function/],
  ['function onStart() {\n  sya("hi")\n}', /^avatar.js:2: .*Did you mean say\?/],
  ['console.log(hello)', /put it in quotes/],
  ['async function onStart() { await new Promise((r) => setTimeout(r, 5)) }', /Call after\(/],
  ['function onStart() { look.items.includes("gem") }', /look is a function.* look\(\)\.items\.$/],
  ['function onStart() { for (const item of look.items) take(item) }', /look\(\)\.items\.$/],
  ['function onStart() {\n const all = look.items\n say(all[0]) }', /look\(\)\.items\.$/],
  ['function onStart() { inventory.includes("gem") }', /inventory\(\)\.includes\.$/],
  ['function onStart() { look().itmes.length }', /^(?!.*memory).*spelling/],
  ['let a = 1\nlet a = 2', /declared twice/],
  ['let n = 0\nwhile (n < 5) { n * 2 }', /^avatar.js:2: .*The loop on line 2/],
  [
    'function onStart() {\n  for (let i = 0; i < 3; i++);\n  do {\n    for (let i = 0; i < 500; i++);\n  } while (true)\n}',
    /The loop on line 5/,
  ],
  ['function f() { f() }\nf()', /calls itself/],
])('explains %j', async (source, expected) => {
  expect((await tryCode(js(source), { event: 'onStart', data: undefined, memory: undefined })).error).toMatch(
    expected,
  )
})

test('a test event shows output, actions, timers and memory', async () => {
  const code = js(
    'function onMessage({ from, text }) { console.log(++memory.n); tell(from, text); after(500, "x") }',
  )
  expect(await tryCode(code, { event: 'onMessage', data: undefined, memory: { n: 1 } })).toEqual({
    output: ['2', '→ tell("tutor", "7")', '→ after(500, "x")'],
    memory: { n: 2 },
    error: undefined,
  })
})

test('a lesson file reads the same with a BOM, CRLF or UTF-16', () => {
  const windows = `\uFEFF${lessonFile.replaceAll('\n', '\r\n')}`
  for (const bytes of [Buffer.from(windows), Buffer.from(windows, 'utf16le')])
    expect(parseLesson('a', bytes, 'a.yaml')).toEqual(parseLesson('a', Buffer.from(lessonFile), 'a.yaml'))
})

test.each([
  [lessonFile.replace('title', 'titel'), '"titel" is not one of'],
  [lessonFile.replace(/^title.*\n/, ''), '"title" is missing'],
  [`${lessonFile}hints:\n  - a: b`, '"hints.1" must be text'],
  [`${lessonFile}order: first`, '"order" must be a number'],
  [`${lessonFile}\ttext: [`, 'not valid YAML'],
  [lessonFile.replace('returned', 'returnd'), '"scene" failed: line 3'],
  [lessonFile.replace(/returned.*/, ''), '"scene" failed: it has none of the checks'],
  [lessonFile.replace('return n * 2', 'return n'), '"solution" does not pass: double('],
  [`${lessonFile}starter: 'const double = (n) => n + n'`, '"starter" already passes'],
])('a bad lesson file names the file and field (%#)', async (text, expected) => {
  const load = async () => verifyLesson(parseLesson('a', Buffer.from(text), 'a.yaml'), 'a.yaml')
  await expect(load()).rejects.toThrow(`a.yaml: ${expected}`)
})

test.each([
  ['variables', 'let apples = 4, pears = 3; console.log(`${apples + pears}`)'],
  ['variables', 'let apples = 4, pears = 3, sum = apples; sum += pears; console.log(sum)'],
  ['text', "let name = 'Ada'; console.log(`Hi ${name}\\n${name.length}`)"],
  ['print', "console.log('Hi'); console.log('Hello,', 'world')"],
  ['variables', "let apples = 4; const pears = 3; console.log('Total:', pears + apples)"],
  ['greet', "const onEnter = ({ name }) => say('Hi', name)"],
  ['loops', "function countdown(n) { for (; n; n--) console.log(n); console.log('Go!') }"],
  ['collect', "function onStart() { look().items.filter((item) => item !== 'pebble').forEach(take) }"],
  [
    'sum',
    'function onMessage({ from, text }) { memory.s = (memory.s || 0) + +text; tell(from, `The sum is ${memory.s}.`) }',
  ],
  [
    'trade',
    "function onOffer({ from, gives }) { (gives === 'gem' ? accept : decline)(from); tell(from, 'thanks') }",
  ],
  [
    'late',
    "function onMessage({ text }) { const [n, price] = text.split(' '); if (!(+n < memory.n)) memory = { n: +n, price } }",
  ],
  [
    'rent',
    'function onStart() { every(60000); onTimer() }\nfunction onTimer() { const [best] = look().nodes.sort((a, b) => a.price - b.price); if (best.price < look().rent) travel(best.name) }',
  ],
])('the lesson %s accepts %s', async (id, source) => {
  const lesson = builtInLessons().find((one) => one.id === id)!
  expect(await gradeLesson({ language: 'javascript', source }, lesson)).toMatchObject({ feedback: 'Passed.' })
})

test('a number must be said whole, and a # does not cut a hint silently', async () => {
  const code = { language: 'javascript', source: 'function onStart() { say(-156) }' } as const
  expect(await gradeLesson(code, { id: 'five', scene: 'said(5)' })).toMatchObject({ isPassed: false })
  expect(() => parseLesson('five', Buffer.from('hints:\n  - Use item #2\n'), 'five.yaml')).toThrow(
    'in quotes',
  )
})

const lessonOf = (id: string) => builtInLessons().find((one) => one.id === id)!
const start = (body: string) =>
  tryCode(js(`function onStart() { ${body} }`), { event: 'onStart', data: undefined, memory: undefined })

test.each(builtInLessons())('$id: the example runs, and does not give the answer away', async (lesson) => {
  const example = js(exampleOf(lesson))
  expect(lesson.text).toMatch(/## Example[^]+## Your task/)
  expect((await gradeLesson(example, { id: lesson.id, scene: lesson.demo! })).feedback).toBe('Passed.')
  expect((await gradeLesson(example, lesson)).isPassed).toBe(false)
})

test.each([
  [
    'greet',
    "function onEnter() { say('Hi') }",
    /^onEnter\(\{"name":"guest\d+"\}\): expected say\(.*\), got say\("Hi"\)\.$/,
  ],
  ['hello', "function onStart() { say('Hi') }", /got say\("Hi"\)\.$/],
  ['functions', 'const area = () => 1', /^area\(\d, \d\): expected the result \d+, got 1\.$/],
  ['messages', "function onMessage({ from }) { tell(from, 'pong') }", /expected no action, .*"pong"\)\.$/],
  [
    'sum',
    'let sum = 0; function onMessage({ from, text }) { tell(from, sum += +text) }',
    /variables began again\.$/,
  ],
  ['sum', 'function onMessage({ from, text }) { tell(from, text) }', /got tell\("tutor", "\d+"\)\.$/],
  ['trade', 'function onOffer({ from }) { accept(from) }', /got accept\("trader\d+"\)\.$/],
  ['collect', 'function onStart() { take(look().items) }', /nothing after take\("\[/],
  ['collect', 'function onStart() { take(...look().items.slice(1)) }', /ignores the extra value/],
  ['rent', 'function onStart() {}', /in a room with .*"lima","price":3/],
  ['heartbeat', 'function onStart() { every(1) }', /1000 is one second/],
  ['sum', 'function onMessage() { memory.sum++ }', /a missing value/],
  ['greet', 'function onEnter() { null.a }', /This stopped onEnter\(\{"name"/],
])('%s states the facts about %s, with only the advice that applies', async (id, source, expected) => {
  expect((await gradeLesson(js(source), lessonOf(id))).feedback).toMatch(expected)
})

test('say and tell join their values, and every other function runs with a warning about an extra one', async () => {
  expect((await start("say('a', 1, [2], 'b'); tell('x', 'c', 3)")).output).toEqual([
    '→ say("a 1 [2] b")',
    '→ tell("x", "c 3")',
  ])
  for (const { name, parameters } of scriptApi.filter(
    (one) => !/^(on|say|tell|memory|console)/.test(one.name),
  )) {
    const args = [...(parameters.match(/\w+/g) ?? []).map(() => 500), '"surplus"']
    const plain = await start(`${name}(${args.slice(0, -1).join()})`)
    expect(await start(`${name}(${args.join()})`)).toEqual({
      memory: {},
      output: [expect.stringContaining('the extra value "surplus"'), ...plain.output],
    })
  }
  expect((await start("after(500, () => say('late'))")).output).toEqual([
    expect.stringContaining('onTimer'),
    '→ after(500, "null")',
  ])
  for (const name of ['take', 'say'])
    expect((await start(`['a', 'b'].forEach(${name})`)).output).toEqual([
      expect.stringContaining('forEach'),
      `→ ${name}("a")`,
      `→ ${name}("b")`,
    ])
})

test.each([
  ['hello', 'do not call `onStart` yourself'],
  ['sum', 'only inside your functions'],
  ['restarts', 'only inside your functions'],
  ['migration', 'press Check'],
])('%s states a rule on which passing depends: %s', (id, rule) => {
  expect(lessonOf(id).text).toContain(rule)
})

test('a replay has the messages, the memory, a crash and a move in order', async () => {
  const code = js("function onMessage({ from }) { memory.n = 1; tell(from, 'ok') }\nfunction onArrive() {}")
  const scene = "send('onMessage', { from: 'bank' }); restart(); move('lima'); remembers('n', 2)"
  expect((await gradeLesson(code, { id: 'a', scene })).replay).toMatchObject([
    { kind: 'state' },
    { kind: 'event', other: 'bank', memory: '{}' },
    { kind: 'state', memory: '{"n":1}' },
    { kind: 'action', other: 'bank' },
    { kind: 'crash' },
    { kind: 'restart', node: 'test', memory: '{"n":1}' },
    { kind: 'move', node: 'lima' },
    { kind: 'event' },
    { kind: 'failed' },
  ])
})

test('the largest code and memory can be checked', async () => {
  const { solution, ...lesson } = lessonOf('sum')
  const source = `${solution}\nfunction onStart() { memory.text = 'é'.repeat(60000) }\n// ${'x'.repeat(250_000)}`
  expect((await gradeLesson(js(source), lesson)).feedback).toBe('Passed.')
})

test.each([
  ['print', 'console.log = "Hello, world"', 'without ='],
  ['text', 'let name = "Ada"; console.log("Hi " + name); console.log(name.lenght)', 'Did you mean length'],
  ['text', 'let name = "Ada"; console.log("Hi ${name}"); console.log(name.length)', 'backticks'],
  ['text', 'console.log("Ada".length())', 'without brackets'],
  ['conditions', 'function weather(d) { if (d =< 0) return "ice" }', 'Write <='],
  ['conditions', 'function weather(d) { if (d => 31) return "hot" }', 'Write >='],
  ['conditions', 'function weather(d) { if (d <= 0); return "ice" }', 'ends the if'],
  ['conditions', 'function weather(d) { if (0 < d <= 30) return "mild" }', 'chained'],
  ['messages', 'function onMessage() { tell("from", "pong") }', 'without quotes'],
  [
    'sum',
    'function onMessage({ from, text }) { tell(from, memory.sum = memory.sum ?? 0 + Number(text)) }',
    'Add brackets',
  ],
])('%s: the feedback names the mistake in %s', async (id, code, advice) => {
  const lesson = builtInLessons().find((each) => each.id === id)!
  expect((await gradeLesson(js(code), lesson)).feedback).toContain(advice)
})
