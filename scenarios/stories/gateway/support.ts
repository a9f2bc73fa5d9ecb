// Shared by the scenarios that call a scripted provider.
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import type { Stage } from 'troupe/testing'

/** The nodes need the provider's address before the script starts it. */
export async function freePort(): Promise<number> {
  await using server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

/** Kills the node of an actor, after moving the actor off the script's own node. */
export async function killHostOf(stage: Stage, path: string): Promise<void> {
  const { admin, name } = stage.node
  const host = async () => (await admin.actor(path))?.node ?? ''
  if ((await host()) === name) await admin.move(path, { node: 'n2' }, { timeoutMs: 60_000 })
  await stage.kill(await host())
}
