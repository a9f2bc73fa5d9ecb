// Journal contract: replicated records, fenced by the remote owner's epoch.
import { expect } from 'vitest'
import { code } from './journal-fixture.ts'
import { appendOf, keep, told, Writer } from './journal-writer.ts'
import type { Given } from './journal-fixture.ts'

export function copies(given: Given): void {
  given('are accepted for their owner, keep their epochs and recover normally', async (journal) => {
    expect(await journal.follow('ada', 9)).toBe(0)
    expect(await keep(journal, appendOf('ada', 3, 1, { owner: 9 }))).toBeUndefined()
    expect(await keep(journal, appendOf('ada', 9, 2, { owner: 9 }))).toBeUndefined()
    expect(await keep(journal, appendOf('ada', 9, 2, { owner: 9, kind: 'snapshot' }))).toBeUndefined()
    expect(await keep(journal, appendOf('ada', 9, 3, { owner: 9 }))).toBeUndefined()
    expect((await journal.read('ada', 1, 10)).map(({ epoch }) => epoch)).toEqual([3, 9, 9, 9])
    const ada = await Writer.open(journal, 'ada')
    expect(ada.epoch).toBeGreaterThan(9)
    expect(told(ada.found)).toEqual(['snapshot 2', 'commit 3'])
  })

  given('resume with the same epoch', async (journal) => {
    await journal.follow('ada', 9)
    expect(await keep(journal, appendOf('ada', 9, 1, { owner: 9 }))).toBeUndefined()
    expect(await journal.follow('ada', 9)).toBe(1)
    expect(await keep(journal, appendOf('ada', 9, 2, { owner: 9 }))).toBeUndefined()
  })

  given('are refused once a higher epoch has claimed the actor, here or elsewhere', async (journal) => {
    await journal.follow('ada', 9)
    expect(await keep(journal, appendOf('ada', 9, 1, { owner: 9 }))).toBeUndefined()
    await journal.follow('ada', 10)
    expect(await keep(journal, appendOf('ada', 9, 2, { owner: 9 }))).toEqual(code('journal-fenced'))
    await expect(journal.follow('ada', 9)).rejects.toEqual(code('journal-fenced'))
    const ada = await Writer.open(journal, 'ada')
    expect(await keep(journal, appendOf('ada', 10, 2, { owner: 10 }))).toEqual(code('journal-fenced'))
    await expect(journal.follow('ada', 10)).rejects.toEqual(code('journal-fenced'))
    expect(await ada.commit()).toBeUndefined()
  })

  given('fence the local owner', async (journal) => {
    const ada = await Writer.open(journal, 'ada')
    expect(await ada.commit()).toBeUndefined()
    expect(await journal.follow('ada', ada.epoch + 5)).toBe(1)
    expect(await ada.commit()).toEqual(code('journal-fenced'))
  })

  given('cannot bypass a claim', async (journal) => {
    const ada = await Writer.open(journal, 'ada')
    expect(await keep(journal, appendOf('ada', ada.epoch, 1, { owner: ada.epoch }))).toEqual(
      code('journal-fenced'),
    )
    await journal.follow('bob', 9)
    expect(await keep(journal, appendOf('bob', 9, 1))).toEqual(code('journal-fenced'))
    expect(await keep(journal, appendOf('bob', 10, 1, { owner: 9 }))).toEqual(code('journal-fenced'))
  })

  given('have no gaps unless reset by an end record', async (journal, { reopen }) => {
    await journal.follow('ada', 9)
    expect(await keep(journal, appendOf('ada', 9, 1, { owner: 9 }))).toBeUndefined()
    expect(await keep(journal, appendOf('ada', 9, 3, { owner: 9 }))).toEqual(code('journal-conflict'))
    expect(await keep(journal, appendOf('ada', 9, 700, { owner: 9, kind: 'end' }))).toBeUndefined()
    expect(await keep(journal, appendOf('ada', 9, 701, { owner: 9 }))).toBeUndefined()
    expect(told((await Writer.open(journal, 'ada')).found)).toEqual(['commit 701'])
    if (reopen === undefined) return
    await journal.close()
    const ada = await Writer.open(await reopen(), 'ada')
    expect([ada.seq, told(ada.found)]).toEqual([701, ['commit 701']])
  })

  given('update the head', async (journal) => {
    expect(await journal.head('ada')).toBeUndefined()
    await journal.follow('ada', 9)
    expect(await journal.head('ada')).toBeUndefined()
    expect(await keep(journal, appendOf('ada', 3, 1, { owner: 9, wakeMs: 5 }))).toBeUndefined()
    expect(await journal.head('ada')).toMatchObject({ id: 'ada', firstSeq: 1, seq: 1, epoch: 9, wakeMs: 5 })
    expect(await journal.heads(undefined, 10)).toEqual([await journal.head('ada')])
  })

  given('are distinguishable from local appends', async (journal) => {
    const bob = await Writer.open(journal, 'bob')
    await bob.commit()
    await journal.follow('ada', 9)
    expect(await keep(journal, appendOf('ada', 9, 1, { owner: 9 }))).toBeUndefined()
    const { records } = await journal.feed(1, { countMax: 10 })
    expect(records.map(({ id, isCopy }) => [id, isCopy === true])).toEqual([
      ['bob', false],
      ['ada', true],
    ])
  })
}
