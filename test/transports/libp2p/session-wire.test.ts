// Runs the Wire contract on a session over libp2p.
import { afterAll, beforeAll, describe } from 'vitest'
import { SessionAcceptor } from '../../../transports/session/acceptor.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { Session } from '../../../transports/session/session.ts'
import { SlabPool } from '../../../transports/session/slab-pool.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { LoopbackNetwork } from './loopback-network.ts'
import { wireContract } from '../../contracts/wire.ts'
import type { TestNode } from './loopback-network.ts'
import type { Wire } from '../../../runtime/contracts/wire.ts'

const clock = new SystemClock()
const random = seededRandom('sessions')
let town: LoopbackNetwork
let near: TestNode
let remote: TestNode
let count = 0

beforeAll(async () => {
  town = new LoopbackNetwork()
  near = await town.node()
  remote = await town.node()
})

afterAll(async () => {
  await town[Symbol.asyncDispose]()
})

/** Returns both ends immediately; the stream attaches later. */
function connect(): [Wire, Wire] {
  const id = `session ${count++}`
  const pool = new SlabPool()
  const ends = { clock, pool, id }
  const one = new Session({
    ...ends,
    random: random.fork(`${id} one`),
    self: near.transport.peer,
    peer: remote.transport.peer,
  })
  const other = new Session({
    ...ends,
    random: random.fork(`${id} other`),
    self: remote.transport.peer,
    peer: near.transport.peer,
  })
  const reception = new SessionAcceptor({ clock, welcome: () => other })
  void town.pair(near, remote).then(([dialled, accepted]) => {
    reception.accept(accepted)
    one.join(dialled)
    // A session cut before it has a stream cannot notify its peer, so the fixture does.
    if (one.ended === 'cut') other.cut()
    if (other.ended === 'cut') one.cut()
  })
  return [one, other]
}

describe('over post-quantum TLS', () => {
  wireContract(connect)
})
