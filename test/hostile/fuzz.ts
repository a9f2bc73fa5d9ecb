// Fuzzes a node with random mutations of valid frames and control messages from another member.
import { defineActor } from 'troupe'
import { frameOf, HostileLink } from './hostile-link.ts'
import { heapBytes, StallWatch } from './fuzz-bounds.ts'
import { keeper } from './worker-actors.ts'
import { encodeMessage } from '../../runtime/cluster/raft/message-codec.ts'
import { FailureCodec } from '../../node/cluster/membership/failure-codec.ts'
import { Groups } from '../../runtime/cluster/groups/groups.ts'
import { voterIdOf } from '../../node/cluster/consensus/voter-id.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../scenarios/testing/test-cluster.ts'
import type { Frame } from '../../runtime/contracts/wire.ts'
import type { FuzzRun } from './fuzz-bounds.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { SentRecord } from './hostile-link.ts'

export interface NodeFuzzReport extends FuzzRun {
  readonly frames: number
  readonly words: number
  readonly cuts: number
  /** The longest time for one input. */
  readonly slowestMs: number
  /** The final reply of the node's actor. */
  readonly answer: unknown
}

const echo = defineActor('echo', {
  state: () => ({ last: null as unknown, count: 0 }),
  on: {
    put(self, value: unknown) {
      self.state.last = value
      self.state.count++
    },
    get(self) {
      return typeof self.state.count
    },
  },
})

const perTurn = 200
const load = [new URL('worker-actors.ts', import.meta.url).pathname]

export async function fuzzNode(seed: number, frames: number): Promise<NodeFuzzReport> {
  const random = seededRandom(seed)
  await using cluster = new TestCluster({ seed })
  const [a, b] = (await cluster.startAll(['a', 'b'], { load, threads: 1 })) as [ClusterNode, ClusterNode]
  await cluster.until(() => a.cluster.mayAct && b.cluster.mayAct)
  await cluster.through(a.node.spawn(echo, 'echo'))
  await cluster.through(a.node.spawn(keeper, { name: 'inner', place: { thread: 1 } }))
  await cluster.through(b.node.spawn(echo, 'far'))
  await cluster.until(() => a.cluster.knows('far'))
  const workerLink = a.node.coordinator!.rootHost.endpoint.router.links.get(1)!
  const report = { frames: 0, words: 0, cuts: 0 }
  const watch = new StallWatch()
  const words = new Words(a)
  // An unused member number, which is home to no root.
  let link = new HostileLink(a, 77)
  let firstBytes = 0
  while (report.frames < frames) {
    for (let count = 0; count < perTurn; count++) {
      const frame = mutated(frameOf(saidBy(random)), random)
      watch.time(() => link.bring(pick(random, ['messages', 'messages', 'signals', 'bulk'] as const), frame))
      report.frames++
      if (random.integer(4) === 0) {
        report.words++
        watch.time(() => words.say(random))
      }
      if (!link.isCut) continue
      report.cuts++
      link = new HostileLink(a, 77)
    }
    if (random.integer(50) === 0) {
      a.node.coordinator!.rootHost.endpoint.threadLost(-77)
      link = new HostileLink(a, 77)
    }
    link.wire.heard.length = 0
    await cluster.advance(10)
    if (firstBytes === 0 && report.frames >= frames / 10) firstBytes = heapBytes()
  }
  const grownBytes = heapBytes() - firstBytes
  await cluster.advance(1_000)
  // A mutation may have produced a kill; a new instance then replies.
  const last = await cluster.through(a.node.spawn(echo, 'last'))
  const answer = await cluster.through(last.ask('get'))
  const { stalls, slowestMs } = watch
  const thrown = [...cluster.thrown, ...(workerLink.isClosed ? ['the worker has cut its link'] : [])]
  return { ...report, stalls, slowestMs, thrown, answer, grownBytes }
}

/** Control messages between nodes. */
class Words {
  readonly #node: ClusterNode
  readonly #groups: Groups
  readonly #failure = new FailureCodec()

  constructor(node: ClusterNode) {
    this.#node = node
    const { clock } = node
    this.#groups = new Groups({ self: 1, clock, random: seededRandom(1), send: () => undefined })
    this.#groups.addPeer(2)
    this.#groups.close()
  }

  say(random: Random): void {
    const { cluster } = this.#node
    const bytes = flipped(this.#word(random), random)
    const kind = random.integer(3)
    // From a non-voter, since voters are trusted more.
    if (kind === 0) cluster.councilClient.council.receive(voterIdOf('nobody'), bytes)
    else if (kind === 1) cluster.monitorDriver?.receive(2, bytes)
    else this.#groups.receive(2, bytes)
  }

  #word(random: Random): Uint8Array {
    const term = random.integer(2 ** 20)
    const head = { term, round: 1, sentAt: 0, echo: 0, hasLease: true }
    switch (random.integer(6)) {
      case 0:
        return encodeMessage({ type: 'vote', term, isPre: false, isGranted: true, leader: 2 })
      case 1:
        return encodeMessage({ type: 'append', ...head, prevIndex: 0, prevTerm: 0, commit: 9, entries: [] })
      case 2:
        return encodeMessage({ type: 'ask-index', id: term })
      case 3:
        return this.#failure.encode({ type: 'grant', sequence: term })
      case 4:
        return this.#failure.encode({ type: 'probe', nonce: term, subject: 1 })
      default:
        return Uint8Array.from({ length: random.integer(64) }, () => random.integer(256))
    }
  }
}

const paths = [
  'echo',
  'far',
  'nobody',
  'a/echo$1',
  'b/x$2',
  'echo/child',
  '',
  '/',
  '..',
  'a'.repeat(600),
  '\0',
  'system',
  '💥',
]
const names = ['put', 'get', '', 'constructor', '__proto__', 'toString', 'then']
const verbs = [
  'ping',
  'spawn',
  'verb',
  'observe',
  'unobserve',
  'ended',
  'tell-end',
  'lost',
  '',
  'constructor',
]

function saidBy(random: Random): SentRecord[] {
  return Array.from({ length: 1 + random.integer(4) }, () => {
    // Exclude kinds that stop the actor, which must reply at the end.
    const kind = pick(random, [3, 4, 4, 4, 5, 5, 6, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 200])
    const isVerb = kind === 14 || kind === 15
    return {
      kind,
      // The main thread relays the messages for its worker.
      to: random.integer(3) === 0 ? 'inner' : pick(random, paths),
      name: pick(random, names),
      ...(random.integer(2) === 0 ? {} : { from: pick(random, paths) }),
      id: pick(random, [0, 1, 2, 3, -1, 0x7fff_ffff, random.integer(100)]),
      timeoutMs: pick(random, [0, 1, 500, -1, 0x7fff_ffff]),
      flags: random.integer(2 ** 24) >>> random.integer(25),
      payload: isVerb ? [pick(random, verbs), valueOf(random, 3)] : valueOf(random, 3),
      ...(random.integer(3) > 0 ? {} : { beside: besideOf(random) }),
    }
  })
}

function besideOf(random: Random): unknown {
  const number = (): unknown => pick(random, [0, -1, -2, -77, 1, 2 ** 53, NaN, 'x', null])
  return { chain: [number(), number()], parcel: number() }
}

const plain = [null, 0, -0, NaN, Infinity, 2 ** 53, '', 'far', '\0', true, 5n, new Date(0), new Uint8Array(3)]

function valueOf(random: Random, depth: number): unknown {
  if (depth === 0 || random.integer(2) === 0) return pick(random, plain)
  const inside = (): unknown => valueOf(random, depth - 1)
  switch (random.integer(8)) {
    case 0:
      return [inside(), inside()]
    case 1:
      return new Map([[inside(), inside()]])
    case 2:
      return new Set([inside()])
    case 3:
      return { then: inside(), top: pick(random, paths), thread: inside(), epoch: inside() }
    case 4: {
      const exit = { cause: pick(random, ['killed', 'failed', 'x']), fault: inside() }
      return { watcher: pick(random, paths), path: pick(random, paths), exit }
    }
    case 5: {
      const options = { restart: inside(), within: inside() }
      return {
        definition: 'echo',
        version: 1,
        name: pick(random, paths),
        args: [inside()],
        options,
        onLoss: 'stop',
      }
    }
    case 6:
      return { act: 'run', id: inside(), name: pick(random, ['ls', 'x']), input: inside() }
    default:
      return { top: 'far', thread: -77, epoch: 2 ** 52 }
  }
}

function mutated(frame: Frame, random: Random): Frame {
  const kind = random.integer(8)
  const { words, count, body, attachments } = frame
  if (kind > 3) return frame
  if (kind === 0) return { ...frame, body: flipped(body, random) }
  if (kind === 1) return { ...frame, body: body.subarray(0, random.integer(body.byteLength)) }
  if (kind === 2) {
    const changed = words.slice()
    changed[random.integer(changed.length)] = pick(random, [
      0,
      -1,
      1,
      255,
      65_536,
      -(2 ** 31),
      random.integer(300),
    ])
    return { ...frame, words: changed }
  }
  return { words, count: random.integer(count + 1), body, attachments }
}

function flipped(bytes: Uint8Array, random: Random): Uint8Array {
  const changed = bytes.slice()
  for (let count = random.integer(4); count > 0 && changed.length > 0; count--)
    changed[random.integer(changed.length)] = pick(random, [
      0,
      0xff,
      0xc1,
      0xdd,
      0xdf,
      0xd4,
      random.integer(256),
    ])
  return changed
}

function pick<T>(random: Random, from: readonly T[]): T {
  return from[random.integer(from.length)] as T
}
