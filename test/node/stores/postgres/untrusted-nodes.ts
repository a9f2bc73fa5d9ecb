// Starts the trusted and untrusted nodes of a PostgreSQL cluster in this process.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { onTestFinished } from 'vitest'
import { connectToJoinServer } from '../../../../node/cluster/trust/join/join-client.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../../node/platform/system/system-durable-disk.ts'
import { trustedAddresses } from '../../../../node/stores/postgres/untrusted/admission.ts'
import { SystemPathGuard } from '../../../../node/cluster/trust/path-guard.ts'
import { joinCluster } from '../../../../node/cluster/trust/trust-commands.ts'
import { app } from './lists-app.ts'
import { secret } from './servers.ts'
import type { Node } from 'troupe'

export const patient = { timeoutMs: 60_000 }
export const passphrase = 'the passphrase of the laptop'
export const load = ['../../cluster/moves/avatar.ts', './diary.ts'].map((file) =>
  join(import.meta.dirname, file),
)

export function scratchFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-untrusted-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

export async function startTrusted(url: string, name: string, port = 0) {
  const store = { url, secret, listen: [`/ip4/127.0.0.1/tcp/${port}`] }
  const node = await startNode({ name, store, apps: [app], load, log: false })
  onTestFinished(() => node.stop())
  return node
}

export function joinWith(folder: string, token: string) {
  const clock = new SystemClock()
  return joinCluster(join(folder, 'trust'), token, {
    clock,
    passphrase,
    disk: new SystemDurableDisk(),
    guard: new SystemPathGuard(),
    call: (read) => connectToJoinServer(read, clock),
  })
}

export async function startUntrusted(trusted: Node, name: string, threads = 0) {
  const folder = scratchFolder()
  await joinWith(folder, (await trusted.cluster!.joinTokens!.create({ kind: 'local' })).token)
  const seeds = trustedAddresses(trusted.cluster!.facts)
  const cluster = { folder, passphrase, seeds, listen: ['/ip4/127.0.0.1/tcp/0'] }
  const node = await startNode({ name, cluster, threads, apps: [app], load, log: false })
  onTestFinished(() => node.stop())
  await trusted.cluster!.councilClient.council.read()
  return node
}
