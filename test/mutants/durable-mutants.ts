// Mutants of persistence, recovery and reliable delivery.
import { earlyUnlock } from './app-mutants.ts'
import type { Mutant } from './mutant.ts'

const tests = {
  failure: ['test/node/journal/log/log-failure.test.ts'],
  damage: ['test/node/journal/log/log-damage.slow.test.ts'],
  crash: ['test/node/journal/log/crash-states.integration.test.ts'],
  compaction: ['test/node/journal/log/compaction.test.ts'],
  contract: ['test/node/journal/disk-journal.integration.test.ts'],
  memory: ['test/node/journal/memory-journal.test.ts'],
  journal: ['test/node/journal/journal-damage.slow.test.ts'],
  disk: ['test/node/journal/journal-failure.test.ts'],
  owners: ['test/node/journal/owner-races.test.ts'],
  persist: ['test/runtime/durable/persist.test.ts'],
  snapshot: ['test/runtime/durable/snapshot.test.ts'],
  timer: ['test/runtime/durable/durable-timer.test.ts'],
  reliable: ['test/runtime/durable/reliable.test.ts'],
  once: ['test/runtime/durable/idempotent-ask.test.ts'],
  far: ['test/node/hosting/thread-rpc/journal/journal-client.slow.test.ts'],
  threads: ['test/node/hosting/threads/durable-threads.test.ts'],
  bound: ['test/node/hosting/entities/eviction.test.ts'],
  sleeping: ['test/node/hosting/entities/passivation.test.ts'],
} as const satisfies Record<string, readonly string[]>

const log: readonly Mutant[] = [
  {
    name: 'a group is acknowledged without a sync',
    file: 'node/journal/log/log-tail.ts',
    find: 'await safe\n    } catch',
    plant: '} catch',
    tests: tests.crash,
  },
  {
    name: 'a group is acknowledged before it is written',
    file: 'node/journal/log/group-commit.ts',
    find: 'if (group.count > 0) await this.#tail.write(group, () => this.#notifyWritten(group))',
    plant:
      'for (const done of group.doneCallbacks.splice(0)) done(undefined); await this.#tail.write(group, () => {})',
    tests: tests.crash,
  },
  {
    name: 'a short write counts as a whole one',
    file: 'runtime/contracts/disk-writes.ts',
    find: 'done += written',
    plant: 'done = bytes.length',
    tests: tests.failure,
  },
  {
    name: 'a sync that failed is retried and trusted',
    file: 'node/journal/log/log-tail.ts',
    find: 'throw await this.#abandonSegment(file, segment, error)',
    plant: 'await file.sync().catch(() => this.#abandonSegment(file, segment, error))',
    tests: tests.failure,
  },
  {
    name: 'a partial group stays in the file after ENOSPC',
    file: 'node/journal/log/log-tail.ts',
    find: 'await file.truncate(segment.bytes)\n',
    plant: '',
    tests: tests.failure,
  },
  {
    name: 'a new segment is used before its name is durable',
    file: 'node/journal/log/log-tail.ts',
    find: 'await disk.syncFolder(folder)',
    plant: '',
    tests: tests.crash,
  },
  {
    name: 'positions of rejected appends are not reused',
    file: 'node/journal/log/group-commit.ts',
    find: 'this.#nextPosition = this.#tail.tip',
    plant: '',
    tests: tests.failure,
  },
  {
    name: 'an unknown outcome is reported as a rejection',
    file: 'node/journal/log/log-faults.ts',
    find: "outcome: 'unknown',",
    plant: '',
    tests: tests.failure,
  },
  {
    name: 'a torn group is taken for data',
    file: 'node/journal/log/frame.ts',
    find: 'if (crc32(bytes.subarray(8)) !== bytes.readUInt32LE(4)) return undefined',
    plant: 'void crc32',
    tests: tests.damage,
  },
  {
    name: 'a torn tail stays in the file',
    file: 'node/journal/log/log-opener.ts',
    find: 'if ((await file.size()) > last.bytes) await file.truncate(last.bytes)',
    plant: '',
    tests: tests.damage,
  },
  {
    name: 'recovered data is used before it is synced',
    file: 'node/journal/log/log-opener.ts',
    find: 'await file.sync()',
    plant: '',
    tests: tests.crash,
  },
  {
    name: 'a hole in the log is not reported',
    file: 'node/journal/log/gap-tracker.ts',
    find: 'if (!mayLeap || this.#open.length > 0) this.#settle(firstPosition)',
    plant: 'this.#open = []',
    tests: tests.damage,
  },
  {
    name: 'a hole that reading meets is not reported',
    file: 'node/journal/log/log-reader.ts',
    find: 'if (gap !== undefined && frame.firstPosition > page.next)',
    plant: 'if (gap?.isTail === true)',
    tests: tests.damage,
  },
  {
    name: 'a compacted segment takes its place before it is durable',
    file: 'node/journal/log/compacted-segment.ts',
    find: 'await this.#file.sync()\n    this.#header',
    plant: 'this.#header',
    tests: tests.compaction,
  },
]

const journals: readonly Mutant[] = [
  {
    name: 'a lower epoch may append',
    file: 'node/journal/owners.ts',
    find: '(owner ?? epoch) === this.claimed &&',
    plant: 'this.claimed !== undefined &&',
    tests: tests.contract,
  },
  {
    name: 'a lower epoch may append in memory',
    file: 'node/journal/memory-records.ts',
    find: '(owner ?? epoch) === this.owner &&',
    plant: 'this.owner !== undefined &&',
    tests: tests.memory,
  },
  {
    name: 'the expected number is not checked',
    file: 'node/journal/owners.ts',
    find: ': seq === this.seq + 1\n    const isAnew',
    plant: ': seq > this.seq\n    const isAnew',
    tests: tests.contract,
  },
  {
    name: 'a refused record keeps its number',
    file: 'node/journal/owners.ts',
    find: "else if (record.kind !== 'snapshot') this.seq = Math.min(this.seq, record.seq - 1)",
    plant: '',
    tests: tests.disk,
  },
  {
    name: 'a writer may append after an unknown outcome',
    file: 'node/journal/owners.ts',
    find: "if (outcome === 'unknown') this.claimed = undefined",
    plant: "if (outcome === 'unknown') this.seq = record.seq",
    tests: tests.disk,
  },
  {
    name: 'an epoch of a claim without a record is given again',
    file: 'node/journal/owners.ts',
    find: 'const floor = owner.epoch === 0 ? this.#forgottenEpoch : 0',
    plant: 'const floor = 0',
    tests: tests.contract,
  },
  {
    name: 'recovery does not wait for pending appends',
    file: 'node/journal/recovery.ts',
    find: 'if (owner.pending > 0) await owner.settled()',
    plant: 'void 0',
    tests: tests.owners,
  },
  {
    name: 'a gap between two pages is not noticed',
    file: 'node/journal/recovery.ts',
    find: 'if (record.seq > cursor.next &&',
    plant: 'if (record.seq < cursor.next &&',
    tests: tests.disk,
  },
  {
    name: 'the checkpoint is ahead of what the index holds',
    file: 'node/journal/index/checkpointer.ts',
    find: 'this.index(tip() - 1).catch',
    plant: 'this.index(tip()).catch',
    tests: tests.journal,
  },
  {
    name: 'the index forgets the tail before it is written',
    file: 'node/journal/index/checkpointer.ts',
    find: 'this.droppableBytes = await index.apply(updates, this.#checkpoint(upTo))\n    this.position = upTo\n    this.#trimTail(due, updates, upTo)',
    plant:
      'this.position = upTo\n    this.#trimTail(due, updates, upTo)\n    this.droppableBytes = await index.apply(updates, this.#checkpoint(upTo))',
    tests: tests.journal,
  },
  {
    name: 'the tail is not read again at opening',
    file: 'node/journal/open-journal.ts',
    find: 'owner.records.push(record)',
    plant: '',
    tests: tests.journal,
  },
  {
    name: 'an accepted loss is reported before it is durable',
    file: 'runtime/contracts/disk-writes.ts',
    find: 'await file.sync()',
    plant: '',
    tests: tests.disk,
  },
  {
    name: 'an actor continues after possibly losing its last record',
    file: 'node/journal/damage-tracker.ts',
    find: 'if (this.suspectUntil === 0 ||',
    plant: 'if (this.suspectUntil >= 0 ||',
    tests: tests.journal,
  },
]

const actors: readonly Mutant[] = [
  {
    name: 'events are applied before they are durable',
    file: 'runtime/durable/writes/actor-writes.ts',
    find: "const events = kind === 'commit' ? record.commit.events : undefined",
    plant: 'const events = void this.applyEvents(0, record.commit.events)',
    tests: tests.persist,
  },
  {
    name: 'a handler is over before its commits are durable',
    file: 'runtime/durable/writes/actor-writes.ts',
    find: 'if (!log.isDrained) await log.whenDrained()',
    plant: '',
    tests: tests.persist,
  },
  {
    name: 'an incarnation continues after an unknown commit outcome',
    file: 'runtime/durable/writes/commit-log.ts',
    find: "fault.outcome === 'unknown' ||",
    plant: '',
    tests: tests.persist,
  },
  {
    name: 'a snapshot uses an uncommitted sequence number',
    file: 'runtime/durable/state/stored-state.ts',
    find: 'this.#captureSnapshot(seq, owner',
    plant: 'this.#captureSnapshot(this.log.appendedSeq, owner',
    tests: tests.snapshot,
  },
  {
    name: 'a snapshot omits pending deliveries',
    file: 'runtime/durable/state/stored-state.ts',
    find: '{ state: this.current(), ...deliveryState }',
    plant: '{ state: this.current() }',
    tests: tests.snapshot,
  },
  {
    name: 'the wake time of a record that was refused is taken for written',
    file: 'runtime/durable/writes/commit-log.ts',
    find: 'this.wakeMs = undefined',
    plant: '',
    tests: tests.timer,
  },
  {
    name: 'the removal of a timer that has fired is not recorded',
    file: 'runtime/durable/timers/reminders.ts',
    find: ';(staged.timers ??= []).push(this.#next.timer ?? { key: this.#timer.key })',
    plant: 'if (this.#next.timer !== undefined) (staged.timers ??= []).push(this.#next.timer)',
    tests: tests.timer,
  },
  {
    name: 'a timer is cancelled in memory alone',
    file: 'runtime/durable/timers/durable-timer.ts',
    find: ';(staged.timers ??= []).push({ key })',
    plant: 'durable.deliveryState.timers.delete(key); void staged',
    tests: tests.timer,
  },
]

const letters: readonly Mutant[] = [
  {
    name: 'a delivery receipt is not committed with the state change',
    file: 'runtime/durable/writes/actor-writes.ts',
    find: 'withEvents(events, this.log.owner.takeStaged())',
    plant: 'withEvents(events, undefined)',
    tests: tests.reliable,
  },
  {
    name: 'a reliable message is acknowledged before its commit',
    file: 'runtime/durable/reliable/inbox.ts',
    find: 'const receipt = new',
    plant: 'inbox.acknowledge(from, sender, { upTo: number, hasGap: false })\n  const receipt = new',
    tests: tests.reliable,
  },
  {
    name: 'reliable messages leave before their commit is durable',
    file: 'runtime/durable/reliable/outbox.ts',
    find: 'unacked: () => this.#durable.deliveryState.unacked.get(to) ?? none,',
    plant:
      'unacked: () => [...(this.#durable.deliveryState.unacked.get(to) ?? none), ...this.#durable.ahead.flatMap(({ sent = [] }) => sent.filter((one) => one.to === to))],',
    tests: tests.reliable,
  },
  {
    name: 'a reply with a key is given before it is kept',
    file: 'runtime/durable/keys/idempotent-ask.ts',
    find: 'await this.#storeReply(',
    plant: 'void this.#storeReply(',
    tests: tests.once,
  },
  {
    name: 'reliable messages that have not arrived are written down as arrived',
    file: 'runtime/durable/delivery-state.ts',
    find: 'first === undefined ? last : first.number - 1',
    plant: 'first === undefined ? last : last',
    tests: tests.snapshot,
  },
  {
    name: 'a reliable message is handled before the one before it',
    file: 'runtime/durable/reliable/inbox.ts',
    find: 'if (number <= upTo || number > upTo + 1) {',
    plant: 'if (number <= upTo) {',
    tests: tests.reliable,
  },
  {
    name: 'the reliable messages of a new sender of the same path are taken for handled',
    file: 'runtime/durable/reliable/inbox.ts',
    find: 'known?.sender === sender ? known.upTo : 0',
    plant: 'known === undefined ? 0 : known.upTo',
    tests: tests.reliable,
  },
]

const threads: readonly Mutant[] = [
  {
    name: 'a journal proxy acknowledges on send',
    file: 'node/hosting/thread-rpc/journal/journal-client.ts',
    find: 'const answered = (): void => {',
    plant: 'batch.answer(null)\n    this.#schedule()\n    const answered = (): void => {',
    tests: tests.far,
  },
  {
    name: 'a claim from a thread overtakes what was appended before it',
    file: 'node/hosting/thread-rpc/journal/journal-client.ts',
    find: 'this.#enqueue(() => void this.#deps.call(method, input).then(resolve, reject))',
    plant: 'void this.#deps.call(method, input).then(resolve, reject)',
    tests: tests.far,
  },
  {
    name: 'a lost thread keeps its claims',
    file: 'node/hosting/thread-rpc/journal/journal-server.ts',
    find: 'if (this.#isAlive(thread)) this.#own(',
    plant: 'if (thread >= 0) this.#own(',
    tests: tests.far,
  },
  {
    name: 'an actor that moves gives up its claim',
    file: 'runtime/migration/captured-subtree.ts',
    find: 'extras.durable = undefined',
    plant: 'extras.durable?.release()\n  extras.durable = undefined',
    tests: tests.threads,
  },
  {
    name: 'a moved actor loses its claim when its old thread dies',
    file: 'node/hosting/thread-rpc/journal/journal-server.ts',
    find: 'owner.thread = homeOf(id) ?? thread',
    plant: 'void homeOf',
    tests: tests.threads,
  },
  {
    name: 'an entity passivates with queued messages',
    file: 'node/hosting/entities/passivation-policy.ts',
    find: 'hasMail: !mailbox.isEmpty ||',
    plant: 'hasMail:',
    tests: tests.bound,
  },
  {
    name: 'an entity passivates despite a message arriving during its final write',
    file: 'node/hosting/entities/passivation.ts',
    find: "if (activation.isChanged || mark !== activation.mark) return 'mail'",
    plant: '',
    tests: tests.sleeping,
  },
]

const transactions: readonly Mutant[] = [
  earlyUnlock,
  {
    name: 'a decider answers without writing',
    file: 'runtime/durable/transaction/participant.ts',
    find: 'durable.atomic?.appendAside([])',
    plant: '',
  },
].map((mutant) => ({ ...mutant, tests: ['test/runtime/durable/transaction.test.ts'] }))

export const durableMutants: readonly Mutant[] = [
  transactions,
  log,
  journals,
  actors,
  letters,
  threads,
].flat()
