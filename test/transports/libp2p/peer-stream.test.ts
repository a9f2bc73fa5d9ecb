// Runs the PeerStream contract over direct and relayed libp2p connections.
import { afterAll, beforeAll, describe } from 'vitest'
import { peerStreamContract } from '../../contracts/peer-stream-contract.ts'
import { LoopbackNetwork } from './loopback-network.ts'
import type { TestNode } from './loopback-network.ts'

let town: LoopbackNetwork
let near: TestNode
let remote: TestNode
let local: TestNode

beforeAll(async () => {
  town = new LoopbackNetwork()
  near = await town.node()
  remote = await town.node()
  const relay = await town.node({ isRelay: true })
  local = await town.node({ listen: [], relays: [relay.address] })
})

afterAll(async () => {
  await town[Symbol.asyncDispose]()
})

describe('direct', () => {
  peerStreamContract(async () => await town.pair(near, remote))
})

describe('on a connection for bulk', () => {
  peerStreamContract(async () => await town.pair(remote, near, 'bulk'))
})

describe('through a relay', () => {
  peerStreamContract(async () => await town.pair(near, local))
})
