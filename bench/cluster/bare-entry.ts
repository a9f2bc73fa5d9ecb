// Subprocess entry for the baselines: a server without actors that counts or echoes messages.
import { BareSink, bareEcho, role } from '../threads/bare-roles.ts'
import { inputOf, tell } from './parent.ts'
import { startPipeServer } from '../limit/cluster/pipe.ts'
import { PipeLink } from '../limit/cluster/pipe-link.ts'
import type { BarePeer } from '../limit/cluster/pipe.ts'
import type { Identity } from '../limit/cluster/identity.ts'
import type { Link } from '../threads/link.ts'
import type { PayloadName } from '../threads/payload.ts'
import type { Role } from '../threads/bare-roles.ts'

export interface BareInput {
  readonly peer: BarePeer
  readonly identity: Identity
}

/** A counting job. The process responds when it is ready, and again with the sum. */
export interface BareJob {
  readonly payload: PayloadName
  readonly messages: number
}

const roles: Role[] = []
roles[role.echo] = bareEcho
let caller: Link | undefined = undefined

const { peer, identity } = await inputOf<BareInput>()
const door = await startPipeServer(peer, identity, (pipe) => {
  const link = new PipeLink(pipe)
  caller = link
  link.listen((to, kind, payload) => roles[to]?.receive(kind, payload, link))
})
tell(door.address)

process.on('message', ({ payload, messages }: BareJob) => {
  if (caller === undefined) throw new Error('no client is connected')
  const sink = new BareSink(payload, messages, [caller])
  roles[role.sink] = sink
  tell('ready')
  void sink.counted().then(tell)
})
