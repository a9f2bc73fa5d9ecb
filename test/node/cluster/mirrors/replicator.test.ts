// An abandoned replication must not interfere with its successor.
import { beforeEach, expect, test } from 'vitest'
import { checkFrame, frameHeadAt, readRecords } from '../../../../node/journal/log/frame.ts'
import { Replicator } from '../../../../node/cluster/mirrors/replicator.ts'
import { copyRetryMs } from '../../../../node/cluster/mirrors/replica-progress.ts'
import { decodeReplicationMessage } from '../../../../node/cluster/mirrors/replication-protocol.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { Writer } from '../../../contracts/journal-writer.ts'
import type {
  ReplicationRequest,
  ReplicaStatus,
} from '../../../../node/cluster/mirrors/replication-protocol.ts'

const refused = new Fault('copies-refused', 'Cannot bring it', { hint: 'Try again.' })
const notOpen: ReplicaStatus = { isOpen: false, seq: 0, epoch: 0, fence: 0 }
/** Divergent records that the replica must discard. */
const strange: ReplicaStatus = { isOpen: true, seq: 2, epoch: 77, fence: 0 }

/** A replicator and a fake peer that accepts all records and answers open requests on demand. */
class Road {
  readonly clock = new ManualClock()
  readonly journal = new MemoryJournal(this.clock)
  readonly copier: Replicator
  /** Ids of the open requests. */
  readonly openings: number[] = []
  readonly kept: string[] = []
  readonly frameBytes: number[] = []
  owner: number | undefined = 7
  #last = 0

  constructor() {
    this.copier = new Replicator({
      clock: this.clock,
      journal: this.journal,
      ownerOf: () => this.owner,
      nextNumber: () => ++this.#last,
      send: (bytes) => {
        this.#take(decodeReplicationMessage(bytes) as ReplicationRequest)
        return true
      },
    })
  }

  async say(found: ReplicaStatus): Promise<void> {
    this.copier.take({ type: 'opened', number: this.openings.at(-1)!, found: [found] })
    await this.clock.settle()
  }

  #take(question: ReplicationRequest): void {
    const { type, number } = question
    if (type === 'open') this.openings.push(number)
    if (type !== 'copy') return
    const frame = Buffer.from(question.frame)
    this.frameBytes.push(frame.length)
    const records = readRecords(checkFrame(frameHeadAt(frame, 0, 0, 0)!, frame)!, 0)
    this.kept.push(...records.map(({ kind }) => kind))
    this.clock.soon(() => this.copier.take({ type: 'copied', number, refused: [] }))
  }
}

let road = new Road()
beforeEach(async () => {
  road = new Road()
  const written = Writer.open(road.journal, 'ada', 7).then((ada) => ada.commits(3))
  await road.clock.advance(10)
  await written
})

/** Requests a full catch-up of ada. */
async function bring(): Promise<{ readonly end: Promise<unknown> }> {
  const end = road.copier.catchUp('ada').then(
    () => 'brought',
    (fault: unknown) => fault,
  )
  await road.clock.settle()
  return { end }
}

test('a replication abandoned while opening does not undo its successor', async () => {
  const first = await bring()
  const [asked] = road.openings
  expect(road.copier.abandon('ada', refused)).toBe(true)
  expect(await first.end).toBe(refused)
  const second = await bring()
  await road.say(strange)
  expect(await second.end).toBe('brought')
  road.copier.take({ type: 'opened', number: asked!, found: [strange] })
  await road.clock.advance(2 * copyRetryMs)
  expect(road.kept).toEqual(['end', 'commit', 'commit', 'commit'])
})

test('a replication abandoned before a retry does not end its successor', async () => {
  const first = await bring()
  await road.say(notOpen)
  road.copier.abandon('ada', refused)
  expect(await first.end).toBe(refused)
  const second = await bring()
  expect(road.openings).toHaveLength(2)
  // The owner is briefly unknown.
  road.owner = undefined
  await road.clock.advance(copyRetryMs)
  road.owner = 7
  await road.say(notOpen)
  await road.clock.advance(copyRetryMs)
  expect(road.openings).toHaveLength(3)
  await road.say(strange)
  expect(await second.end).toBe('brought')
})

test('a closed replicator fails requests at once', async () => {
  road.copier.close()
  const ended = new Promise((settle) => road.copier.copy({ id: 'ada', seq: 3 }, { settle }))
  expect(await ended).toMatchObject({ code: 'node-lost' })
})

test('a replica catches up although its actor replaces its state during every read of the disk', async () => {
  const { journal, copier, clock } = road
  const opening = Writer.open(journal, 'hot', 7)
  await clock.advance(10)
  const hot = await opening
  const acknowledged = []
  // A first record would need no catch-up.
  await new Promise((resolve) => journal.append(hot.next({ kind: 'whole', seq: 1, keepFrom: 1 }), resolve))
  let seq = 1
  async function write() {
    const append = hot.next({ kind: 'whole', seq: ++seq, keepFrom: seq })
    await new Promise((resolve) => journal.append(append, resolve))
    copier.copy(append, { append, settle: (fault) => acknowledged.push(fault ?? append.seq) })
  }
  const read = journal.read.bind(journal)
  journal.read = async (...range) => {
    await write()
    const records = await read(...range)
    await write()
    return records
  }
  void write()
  await clock.advance(10)
  await road.say({ ...notOpen, isOpen: true })
  await clock.advance(2 * copyRetryMs)
  expect(road.openings).toHaveLength(1)
  expect(acknowledged).toEqual(Array.from({ length: seq - 1 }, (_, index) => index + 2))
})

test('a history of large records is copied in small batches, with its snapshots', async () => {
  const { journal, clock } = road
  const record = { id: 'ada', epoch: 7, atMs: 1, tags: [], body: new Uint8Array(300_000) }
  for (let seq = 4; seq < 84; seq++) {
    journal.append({ ...record, seq, kind: 'commit' }, () => undefined)
    if (seq % 2 === 1)
      journal.append({ ...record, seq, kind: 'snapshot', body: Uint8Array.of(1) }, () => undefined)
    await clock.advance(10)
  }
  const { end } = await bring()
  await road.say({ isOpen: true, seq: 0, epoch: 0, fence: 0 })
  await clock.advance(100)
  expect(Math.max(...road.frameBytes)).toBeLessThan(1_500_000)
  expect(await end).toBe('brought')
  expect(road.kept).toEqual((await journal.read('ada', 1, 1_000)).map(({ kind }) => kind))
})
