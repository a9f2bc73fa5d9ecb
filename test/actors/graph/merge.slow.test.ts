import fc from 'fast-check'
import { LoroDoc } from 'loro-crdt'
import { expect, test } from 'vitest'
import { mergeText } from '../../../actors/graph/merge/merge-text.ts'
import { NodeDocument } from '../../../actors/graph/store/node-document.ts'
import { contents, deliver, fault, open, trio } from './support.ts'

const seed = Number(process.env['TEST_SEED'] ?? 1)
const conflict = (...versions: string[]) =>
  `<<<<<<< conflict\n${versions.join('======= or\n')}>>>>>>> end of conflict\n`
const wordsOf = (text: string) =>
  text.replace(/^(<{7} conflict|={7} or|>{7} end of conflict)$/gm, '').match(/\S+/g) ?? []

test.each([
  ['Take 10 mg\n', 'Take 20 mg\n', 'Take 15 mg\n', conflict('Take 20 mg\n', 'Take 15 mg\n')],
  ['at 10:30\n', 'at 11:30\n', 'at 10:45\n', conflict('at 11:30\n', 'at 10:45\n')],
  ['a\nb c\nd\n', 'a\nd\n', 'a\nb x\nd\n', `a\n${conflict('', 'b x\n')}d\n`],
  ['', 'one\n', 'two\n', conflict('one\n', 'two\n')],
  ['- [ ] milk\n', '- [x] milk\n', '- [ ] oat milk\n', '- [x] oat milk\n'],
  ['- [ ] a\n- [ ] b\n', '- [x] a\n- [x] b\n', '- [x] a\n- [ ] b\n- [ ] c\n', '- [x] a\n- [x] b\n- [ ] c\n'],
  ['red green blue', 'pink green blue', 'red green navy', 'pink green navy'],
  ['log\n', 'log\nbuy oat milk\n', 'log\nbuy bread\n', 'log\nbuy oat milk\nbuy bread\n'],
  ['log', 'log\none', 'log\ntwo', 'log\none\ntwo'],
  ['log\n', 'log\none\ntwo\n', 'log\none\n', 'log\none\ntwo\n'],
  ['晴れ。寒い。', '雨。寒い。', '晴れ。暑い。', '雨。暑い。'],
  ['x\ny\ny\nz\n', 'w\nx\ny\nz\n', 'x\ny\nz\n', 'w\nx\ny\nz\n'],
  ['m\ne\nb\nt\n', 'e\nb\nt\nm\n', 'e\nb\nm\nt\n', `e\nb\n${conflict('t\nm\n', 'm\nt\n')}`],
  [
    '- X\n\t- x\n- Y\n',
    '- Y\n',
    '- X\n\t- x\n\t- new\n- Y\n',
    `${conflict('', '- X\n\t- x\n\t- new\n')}- Y\n`,
  ],
  ['a\n# B\nb\n', 'a\n', 'a\n# B\nb\nc\n', `a\n${conflict('', '# B\nb\nc\n')}`],
  [
    'soup of green leeks\n',
    'tax\n',
    'soup of green leeks\nsalt\n',
    conflict('tax\n', 'soup of green leeks\nsalt\n'),
  ],
])('merges %j edited to %j and %j', (base, ours, theirs, merged) => {
  expect(mergeText(base, ours, theirs)).toBe(merged)
})

/** Replaces, inserts or removes a word or a line. */
function edit(text: string, kind: number, position: number, word: string) {
  const words = [...text.matchAll(/w\d+/g)]
  const target = words[position % words.length]
  if (target === undefined) return `${text}${word}\n`
  const [before, after] = [text.slice(0, target.index), text.slice(target.index + target[0].length)]
  const [lineStart, rest] = [before.slice(0, before.lastIndexOf('\n') + 1), after.replace(/^.*\n?/, '')]
  return [
    before + word + after,
    `${before}${target[0]} ${word}${after}`,
    before + after.replace(/^ /, ''),
    `${lineStart}${word}\n${text.slice(lineStart.length)}`,
    `${lineStart}${word}\n\n${text.slice(lineStart.length)}`,
    lineStart + rest,
  ][kind]!
}

const start = 'w1 w2 w3 w4\n\nw5 w6 w7\nw8 w9\n\nw10 w11 w12\n'
const edits = fc.array(fc.tuple(fc.nat(5), fc.nat(99)), { maxLength: 3 })

/** Two new lines that have less than half of their words in common are separate additions, and each keeps its words. */
function sharedByUnlikeLines(ours: string, theirs: string, merged: string) {
  const [kept, old] = [merged.split('\n'), new Set(wordsOf(start))]
  const [mine, other] = [ours, theirs].map((text) =>
    text
      .split('\n')
      .filter((line) => kept.includes(line))
      .map((line) => new Set(wordsOf(line)))
      .filter((words) => words.isDisjointFrom(old)),
  )
  const areUnlike = (a, b) =>
    !a.isSubsetOf(b) && !b.isSubsetOf(a) && 4 * a.intersection(b).size < a.size + b.size
  return mine.flatMap((a) => other.filter((b) => areUnlike(a, b)).flatMap((b) => [...a.intersection(b)]))
}

test('without a conflict, a merge has exactly the words that the edits leave, each once', () => {
  const property = fc.property(edits, edits, edits, (shared, left, right) => {
    let count = 100
    const apply = (text: string, steps: [number, number][]) =>
      steps.reduce((result, [kind, position]) => edit(result, kind, position, `w${count++}`), text)
    const both = apply(start, shared)
    const [ours, theirs] = [apply(both, left), apply(both, right)]
    const merged = mergeText(start, ours, theirs)
    const [base, mine, other] = [start, ours, theirs].map((text) => new Set(wordsOf(text)))
    const expected = mine!.union(other!).difference(base!).union(mine!.intersection(other!))
    if (merged.includes('<<<<<<<')) expect(expected.difference(new Set(wordsOf(merged))).size).toBe(0)
    else
      expect(wordsOf(merged).toSorted()).toEqual(
        [...expected, ...sharedByUnlikeLines(ours, theirs, merged)].toSorted(),
      )
  })
  fc.assert(property, { seed, numRuns: Number(process.env['TEST_RUNS'] ?? 2_000) })
})

test('after any concurrent edits, devices agree, every word was typed, and no edit vanished', async () => {
  const { devices, settle } = await trio()
  const step = fc.tuple(fc.nat(2), fc.nat(2), fc.nat(9), fc.nat(99))
  const runs = fc.sample(fc.array(step, { minLength: 6, maxLength: 24, size: 'max' }), { seed, numRuns: 15 })
  for (const [run, steps] of runs.entries()) {
    const id = `note ${run}`
    const [typed, removed] = [new Set(wordsOf(start)), new Set<string>()]
    devices[0].put(id, start)
    settle()
    for (const [index, [one, other, kind, position]] of steps.entries()) {
      const device = devices[one]!
      if (kind > 6) {
        deliver(device, devices[other]!)
        continue
      }
      // Kind 6 is a stale save, which edits the previous version.
      const base = device.graph.history(id)[kind === 6 ? 1 : 0]?.version ?? device.graph.get(id).version
      const { text } = device.graph.get(id, base)
      const edited = edit(text, kind % 6, position, `w${100 + index}`)
      device.put(id, edited, { base })
      typed.add(`w${100 + index}`)
      for (const word of wordsOf(text))
        if (
          wordsOf(edited).filter((each) => each === word).length <
          wordsOf(text).filter((each) => each === word).length
        )
          removed.add(word)
      if (!wordsOf(edited).includes(`w${100 + index}`)) typed.delete(`w${100 + index}`)
    }
    settle()
    const { text } = devices[0].graph.get(id)
    const words = new Set(wordsOf(text))
    expect([...words.difference(typed)], text).toEqual([])
    expect([...typed.difference(removed).difference(words)], text).toEqual([])
    expect(devices[0].graph.conflicts({ id }).length > 0).toBe(text.includes('<<<<<<<'))
  }
  for (const device of devices)
    expect([contents(device), device.graph.conflicts(), device.warnings]).toEqual([
      contents(devices[0]),
      devices[0].graph.conflicts(),
      [],
    ])
})

test('keeps a conflict of three devices through later edits, until one resolves it', async () => {
  const { devices, settle } = await trio()
  const [a, b, c] = devices
  a.put('dose', 'Take 10 mg\n\nNotes\n', { properties: { mg: 10 } })
  settle()
  for (const [index, device] of devices.entries())
    device.put('dose', `Take 2${index} mg\n\nNotes\n`, { properties: { mg: 20 + index } })
  settle()
  for (const device of [a, b]) device.put('dose', `${device.graph.get('dose').text}More\n`)
  settle()
  const [text, property] = c.graph.conflicts()[0]!.conflicts
  expect(text!.versions.toSorted()).toEqual(['Take 20 mg\n', 'Take 21 mg\n', 'Take 22 mg\n'])
  expect([property!.field, property!.versions.toSorted()]).toEqual(['property:mg', [20, 21, 22]])
  expect(() => c.graph.resolve('dose', { keep: 4 })).toThrow(fault('graph-conflict-unknown'))
  c.graph.resolve('dose', { keep: text!.versions.indexOf('Take 21 mg\n') + 1 })
  b.graph.resolve('dose', { conflict: 2, keep: property!.versions.indexOf(21) + 1 })
  settle()
  expect(a.graph.conflicts()).toEqual([])
  expect(a.graph.get('dose')).toMatchObject({ text: 'Take 21 mg\n\nNotes\nMore\n', properties: { mg: 21 } })
})

test('a stale save and an undo that overlap a later edit give one conflict, also when retried', async () => {
  const { graph, put } = await open()
  const base = put('saved', 'Tuesday\n')
  put('saved', 'Thursday\n')
  put('undone', 'Tuesday\n')
  const version = put('undone', 'Thursday\n')
  put('undone', 'Saturday\n')
  expect(graph.undo(version).conflicted).toEqual(['undone'])
  expect(graph.undo(version).changed).toEqual([])
  expect(put('saved', 'Friday\n', { base })).toBe(put('saved', 'Friday\n', { base }))
  expect(graph.get('saved').text).toBe(conflict('Thursday\n', 'Friday\n'))
  expect(graph.get('undone').text).toBe(conflict('Saturday\n', 'Tuesday\n'))
})

test('edits of release 0.1 keep the merge that their authors saw, unless it makes up a word', () => {
  const merged = (...texts: string[]) => {
    const base = new LoroDoc()
    base.getText('t').insert(0, 'Take 10 mg')
    const updates = texts.map((text) => {
      const fork = base.fork()
      fork.getText('t').update(text)
      return fork.export({ mode: 'update' })
    })
    using document = new NodeDocument(updates)
    return document.read().text
  }
  expect(merged('Take 20 mg', 'Take 10 mg daily')).toBe('Take 20 mg daily')
  expect(merged('Take 20 mg', 'Take 15 mg').match(/\d+/g)?.toSorted()).toEqual(['15', '20'])
})
