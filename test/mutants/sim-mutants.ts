// Cluster, journal and supervision mutants that the simulator must detect.
import { mutants } from './mutants.ts'
import type { Mutant } from './mutant.ts'

const council: readonly Mutant[] = [
  {
    name: 'a leader decides with one voter too few',
    file: 'runtime/cluster/raft/leader.ts',
    find: 'matches[this.#state.quorum() - 1]',
    plant: 'matches[this.#state.quorum() - 2]',
  },
  {
    name: 'a voter votes for everybody',
    file: 'runtime/cluster/raft/election.ts',
    find: '(vote === 0 || vote === from)',
    plant: 'vote >= 0',
  },
  {
    name: 'a candidate that lacks entries is elected',
    file: 'runtime/cluster/raft/election.ts',
    find: 'lastTerm > log.lastTerm || (lastTerm === log.lastTerm && lastIndex >= log.lastIndex)',
    plant: 'lastTerm + lastIndex + log.lastIndex >= 0',
  },
  {
    name: 'a follower keeps entries that its leader does not have',
    file: 'runtime/cluster/raft/follower.ts',
    find: 'if (first !== undefined && first.index <= log.lastIndex) state.truncate(first.index)',
    plant: '',
  },
  {
    name: 'the epoch of a name does not rise',
    file: 'runtime/cluster/commands/home-handlers.ts',
    find: 'const epoch = tables.homes.nextEpoch()',
    plant: 'const { epoch } = home',
  },
  {
    name: 'a root that is taken over counts as running at once',
    file: 'runtime/cluster/commands/home-handlers.ts',
    find: "isSettled: cause === 'moved' }",
    plant: 'isSettled: true }',
  },
]

const standing: readonly Mutant[] = [
  {
    name: 'a lease lasts three times as long',
    file: 'runtime/cluster/failure/lease.ts',
    find: 'options.leaseMs ?? leaseMsDefault',
    plant: '3 * (options.leaseMs ?? leaseMsDefault)',
  },
  {
    name: 'a node with a full disk keeps its actors',
    file: 'node/cluster/membership/member-lifecycle.ts',
    find: "if (diagnosis?.action === 'withdraw') this.#withdraw",
    plant: 'if (diagnosis !== undefined && this.#member < 0) this.#withdraw',
  },
  {
    name: 'a node without a lease goes on',
    file: 'node/cluster/thread-bridge.ts',
    find: 'coordinator.mayActUntil(untilMs,',
    plant: 'coordinator.mayActUntil(1e15,',
  },
  {
    name: 'a node that was removed keeps its actors',
    file: 'node/cluster/thread-bridge.ts',
    find: 'handWatchesOn()\n    coordinator.disown()',
    plant: 'handWatchesOn()',
  },
  {
    name: 'watchers of a root on a lost node get never-existed',
    file: 'node/cluster/roots/cluster-resolver.ts',
    find: '#tookOver(lookup)))\n      this.#wait(this.#awaitingOwner, lookup)',
    plant: '#tookOver(lookup)))\n      answer(undefined)',
  },
  {
    name: 'the program of a removed node hears that its roots were killed',
    file: 'node/cluster/thread-bridge.ts',
    find: '    coordinator.handWatchesOn()\n',
    plant: '',
  },
  {
    name: 'roots of a lost node do not fail over',
    file: 'node/cluster/change-handlers.ts',
    find: "if (cause === 'lost' || cause === 'found' || cause === 'taken')",
    plant: "if (cause === 'found' || cause === 'taken')",
  },
  {
    name: 'asks to a lost node wait for their deadline',
    file: 'node/cluster/change-handlers.ts',
    find: "        bindings.end(member.number, change.end === 'left')\n",
    plant: '',
  },
  {
    name: 'a shard is given away while its entities are awake',
    file: 'node/hosting/shard-handoff/shard-handoff.ts',
    find: 'const empty = closing.filter(({ shard }) => !active.has(shard))',
    plant: 'const empty = closing',
  },
  {
    name: 'a group never asks for what it has missed',
    file: 'runtime/cluster/groups/groups.ts',
    find: 'else this.#send(to, want)',
    plant: '',
  },
  {
    name: 'a group remembers those of a lost node',
    file: 'runtime/cluster/groups/groups.ts',
    find: 'this.#putAll(number, entries, false)',
    plant: '',
  },
]

const wires: readonly Mutant[] = [
  {
    name: 'received data is redelivered after a reconnect',
    file: 'transports/session/incoming-lane.ts',
    find: 'this.#isDuplicate = step < 0',
    plant: 'this.#isDuplicate = false',
  },
  {
    name: 'unacknowledged data is not resent after a reconnect',
    file: 'transports/session/outgoing-lane.ts',
    find: '      slab.sent = 0\n',
    plant: '',
  },
]

const books: readonly Mutant[] = [
  {
    name: 'messages to unknown actors are dropped silently',
    file: 'runtime/messaging/router.ts',
    find: 'host.totals.refused++\n  recordDeadLetter(host, envelope, reason, fault)',
    plant: '',
  },
]

const moves: readonly Mutant[] = [
  {
    name: 'a refused move leaves the root paused',
    file: 'node/hosting/root-moves/root-move.ts',
    find: 'if (detachedRoots.delete(departure)) {',
    plant: 'if (!detachedRoots.delete(departure)) {',
  },
  {
    name: 'a root wakes in its target before the move is decided',
    file: 'node/cluster/moves/inbound-outcome.ts',
    find: "return isSourceThere ? 'waits' : 'goes'",
    plant: "return isSourceThere ? 'comes' : 'goes'",
  },
  {
    name: 'a move that brings no answer has not happened',
    file: 'node/cluster/moves/commit.ts',
    find: "if (home?.epoch !== mark.epoch) return { type: 'gone', home }",
    plant: '',
  },
]

const journals: readonly Mutant[] = [
  {
    name: 'a reliable message is forgotten once it was handled',
    file: 'runtime/durable/delivery-state.ts',
    find: 'for (const mark of commit.handled ?? []) this.#mark(mark)',
    plant: '',
  },
  {
    name: 'a reliable message that is under way is forgotten',
    file: 'runtime/durable/delivery-state.ts',
    find: 'for (const message of commit.sent ?? []) this.#send(message)',
    plant: '',
  },
  {
    name: 'reliable messages are taken in any order',
    file: 'runtime/durable/reliable/inbox.ts',
    find: 'if (number <= upTo || number > upTo + 1) {',
    plant: 'if (number <= upTo) {',
  },
  {
    name: 'a reliable message that fails each time is tried for ever',
    file: 'runtime/durable/reliable/delivery-receipt.ts',
    find: 'return tries >= (',
    plant: 'return tries >= 50 * (',
  },
  {
    name: 'a reliable message is taken twice',
    file: 'runtime/durable/reliable/inbox.ts',
    find: 'if (number <= upTo || number > upTo + 1) {',
    plant: 'if (number > upTo + 1) {',
  },
]

/** Mutants from the other lists that the simulator must also detect. */
const shared: ReadonlySet<string> = new Set([
  'a group is acknowledged without a sync',
  'a group is acknowledged before it is written',
  'the deadline of an ask is twice as long',
  'a dead letter leaves its ask pending',
  'the budget allows one restart too many',
  'the restart window never slides',
  'a watcher is notified twice',
  'a transient actor that stopped is restarted',
  'a reply goes to the main thread',
  'a busy actor handles the next message',
  'an ask ends twice',
  'returned messages are dropped',
  'timers stay paused after an aborted move',
])

/** These need the simulator's `--margin`. */
export const marginMutants: readonly Mutant[] = [
  {
    name: 'a node without a mirror acknowledges writes',
    file: 'node/cluster/mirrors/in-sync/replica-sets.ts',
    find: 'inSync.length === 1 && this.#awaitsMirror(unit)',
    plant: 'false',
    also: {
      file: 'runtime/cluster/placement/next-mirrors.ts',
      find: 'redundancy !== undefined || ',
      plant: '',
    },
  },
  {
    name: 'a clean stop takes a vote below the floor',
    file: 'node/cluster/consensus/voters.ts',
    find: 'if (hasFloor(facts))',
    plant: 'if (false)',
  },
  {
    name: 'a returning node trusts its own disk',
    file: 'node/cluster/mirrors/in-sync/journal-registration.ts',
    find: 'await checkReturn(this.#context)',
    plant: 'return',
  },
  {
    name: "a write bypasses a split copy's substitute",
    file: 'node/cluster/mirrors/in-sync/replica-sets.ts',
    find: 'members.add(substitute.number)',
    plant: 'members.delete(substitute.number)',
  },
].map((mutant) => Object.assign(mutant, { tests: [] }))

/** These need the simulator's `--workload machines`. */
export const machineMutants: readonly Mutant[] = [
  {
    name: 'a torn write costs a node its copies',
    file: 'node/cluster/mirrors/in-sync/journal-registration.ts',
    find: '&& this.#isOnlyTorn)',
    plant: '&& false)',
  },
  {
    name: 'a drained or retired node rejoins as a full member',
    file: 'runtime/cluster/commands/retirement-handlers.ts',
    find: 'if (last === undefined || isRetired(tables, last)) return',
    plant: 'if (last === undefined || members.byPeer(last.peer) !== undefined) return',
  },
  {
    name: 'a stopped root gets no new copy',
    file: 'node/cluster/mirrors/in-sync/stopped-copies.ts',
    find: 'const wanted = keys.filter((key) => this.#isWanted(key))',
    plant: 'const wanted = keys.filter(() => false)',
  },
].map((mutant) => Object.assign(mutant, { tests: [] }))

/** These need the simulator's `--workload reads`. */
export const readMutants: readonly Mutant[] = [
  {
    name: 'a mirror shows a record that is not committed',
    file: 'node/features/queries/freshness/held-copies.ts',
    find: 'waiting = waiting.filter((member) => this.#unconfirmed(read, member, end).length > 0)',
    plant: 'waiting = []',
  },
  {
    name: 'an owner shows its record before the mirrors have it',
    file: 'node/features/queries/freshness/own-records.ts',
    find: 'if (from >= end || paths?.includes(id) === false) continue',
    plant: 'if (from >= 0) continue',
  },
  {
    name: 'a read lease confirms the records that arrive during it',
    file: 'node/features/queries/freshness/held-copies.ts',
    find: '!owner.hasArrivals(type, paths, end) && ',
    plant: '',
  },
].map((mutant) => Object.assign(mutant, { tests: [] }))

export const simMutants: readonly Mutant[] = [
  ...council,
  ...standing,
  ...wires,
  ...books,
  ...moves,
  ...journals,
  ...marginMutants,
  ...machineMutants,
  ...readMutants,
  ...mutants.filter(({ name }) => shared.has(name)),
]

/** For bugs that few seeds provoke: one that does, which is tried before the others. */
export const likelySeeds: Readonly<Record<string, number>> = {
  'a voter votes for everybody': 3,
  'a candidate that lacks entries is elected': 12,
  'a lease lasts three times as long': 8,
  'a node with a full disk keeps its actors': 13,
  'a node that was removed keeps its actors': 8,
  'the program of a removed node hears that its roots were killed': 24,
  'a shard is given away while its entities are awake': 3,
  'a group is acknowledged without a sync': 33,
  'a group is acknowledged before it is written': 7,
  'a watcher is notified twice': 4,
  'a dead letter leaves its ask pending': 9,
  'timers stay paused after an aborted move': 12,
  'a returning node trusts its own disk': 49,
  'a torn write costs a node its copies': 1,
  'a drained or retired node rejoins as a full member': 3,
}
