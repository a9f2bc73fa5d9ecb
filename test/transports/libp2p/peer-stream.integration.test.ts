// Runs the PeerStream contract over direct, relayed and WebSocket libp2p connections.
import { afterAll, beforeAll, describe } from 'vitest'
import { Listener } from '../../../node/server/http/listener.ts'
import { peerStreamContract } from '../../contracts/peer-stream-contract.ts'
import { LoopbackNetwork } from './loopback-network.ts'
import type { TestNode } from './loopback-network.ts'

let town: LoopbackNetwork
let near: TestNode
let remote: TestNode
let local: TestNode
let served: TestNode
let tunnels: Listener

beforeAll(async () => {
  town = new LoopbackNetwork()
  near = await town.node()
  remote = await town.node()
  const relay = await town.node({ isRelay: true })
  local = await town.node({ listen: [], relays: [relay.address] })
  tunnels = await Listener.open({ listen: '127.0.0.1:0' })
  served = await town.node({ listen: [], tunnels, announce: [tunnels.url] })
})

afterAll(async () => {
  await town[Symbol.asyncDispose]()
  tunnels.close()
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

describe('in a WebSocket', () => {
  peerStreamContract(async () => await town.pair(near, served))
})
