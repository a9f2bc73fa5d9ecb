// A node with the ledger in a temporary folder.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { app as identityApp } from 'troupe/identity'
import { app, ledger } from 'troupe/ledger'
import { onTestFinished } from 'vitest'

export function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-ledger-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

export async function startLedger(data = temporaryFolder()) {
  const node = await startNode({ name: 'one', apps: [identityApp, app], data })
  onTestFinished(() => node.stop())
  const log = ledger(node)
  return {
    node,
    data,
    log,
    fill: (count, actor = 'ada') =>
      Promise.all(
        Array.from({ length: count }, (_, n) =>
          log.append({ kind: 'vote.cast', actor, data: { n, text: 'да\n' } }),
        ),
      ),
    exported: async () => (await Array.fromAsync(log.export())).join('\n'),
  }
}
