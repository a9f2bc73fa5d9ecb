// A disk journal keeps replaced states for the declared time, as a plain list of the writes says.
import fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { BodyCodec } from '../../../../node/journal/commit-codec.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { JournalPlace } from '../journal-environment.ts'

const keepMs = 4
const codec = new BodyCodec(String)
const action = fc.constantFrom(
  'state',
  'state',
  'state',
  'state',
  'timer',
  'forget',
  'compact',
  'compact',
  'crash',
  'rebuild',
)

test('keeps each state until its successor is old enough, through compactions, crashes and rebuilds', async () => {
  let nowMs = 0
  const wall = vi.spyOn(SystemClock.prototype, 'wall').mockImplementation(() => nowMs)
  onTestFinished(() => wall.mockRestore())
  await fc.assert(
    fc.asyncProperty(fc.array(action, { minLength: 30, maxLength: 50 }), async (actions) => {
      const place = Object.assign(new JournalPlace(), { segmentBytes: 400, checkpointBytes: 600 })
      const open = async () => {
        const opened = await place.open()
        opened.keepPastStates({ keepMs, covers: (id) => id === 'wallet/ada' })
        return opened
      }
      let journal = await open()
      let kept: { seq: number; kind: string; atMs: number }[] = []
      let wakeMs = Infinity
      const write = async (id: string, name: string) => {
        const claim = await journal.recover(id, undefined, () => {})
        const record = {
          seq: claim.seq + 1,
          kind: name === 'timer' ? 'commit' : 'whole',
          atMs: nowMs,
        } as const
        const body = codec.encode(name === 'state' ? { state: { version: 1, data: nowMs } } : {}, 'write')
        const bounds = name === 'timer' ? { wakeMs: nowMs } : { keepFrom: record.seq }
        const append = { ...record, ...bounds, id, epoch: claim.epoch, body, tags: [] }
        expect(await new Promise((resolve) => journal.append(append, resolve))).toBeUndefined()
        journal.release(id, claim.epoch)
        return record
      }
      for (const name of ['state', ...actions]) {
        nowMs++
        if (name === 'compact') {
          await journal.compact({})
          const untilMs = nowMs - keepMs
          kept = kept.slice(
            Math.max(
              0,
              kept.findLastIndex(({ kind, atMs }) => kind === 'whole' && atMs <= untilMs),
            ),
          )
        } else if (name === 'crash') {
          place.die()
          journal = await open()
        } else if (name === 'rebuild') {
          await journal.close()
          place.tables.remove('j/index')
          journal = await open()
        } else {
          if (name === 'forget') kept = []
          if (name === 'timer') wakeMs = nowMs
          kept.push(await write('wallet/ada', name))
          await write('secret/ada', 'state')
        }
        expect(await journal.read('wallet/ada', 0, 100)).toMatchObject(kept)
        expect(await journal.head('wallet/ada')).toMatchObject({ wakeMs, atMs: kept.at(-1)!.atMs })
        expect(await journal.read('secret/ada', 0, 100)).toHaveLength(1)
      }
      const { records } = await journal.feed(1, { countMax: 1_000 })
      expect(records.filter(({ kind }) => kind === 'snapshot')).toEqual([])
      expect((await journal.verify({})).findings).toEqual([])
      await journal.close()
    }),
    { numRuns: 25 },
  )
})
