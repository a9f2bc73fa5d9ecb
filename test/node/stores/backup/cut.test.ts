// A cut of two journals never has an effect without its cause, however late the requests arrive.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { BackupServer } from '../../../../node/stores/backup/backup-server.ts'
import { withCut } from '../../../../node/stores/backup/cut.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { account } from './bank-app.ts'

test.each(['backup-open', 'backup-pause', 'backup-resume'])(
  'a payment before the receiver gets %s',
  async (late) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-cut-'))
    await using sender = await startNode({ name: 'sender', journal: join(folder.path, 'sender') })
    await using receiver = await startNode({ name: 'receiver', journal: join(folder.path, 'receiver') })
    const [clock, nodes] = [new SystemClock(), [sender, receiver]]
    const servers = nodes.map(
      ({ journalUpkeep }) =>
        new BackupServer({ journal: journalUpkeep?.folder, cluster: undefined }, clock, journalUpkeep?.log),
    )
    const pay = async (note: string) => {
      for (const node of nodes) await node.entity(account, 'a').ask('note', note, { timeoutMs: 60_000 })
    }
    await pay('first')
    let [toSender, isPaid] = [Promise.resolve<unknown>(undefined), false]
    const hasPayment = await withCut(
      {
        clock,
        placement: async () => ({
          version: 0,
          others: [],
          trusted: nodes.map(({ name }) => ({ name, peer: '', addresses: [] })),
        }),
        async request({ name }, request) {
          if (name === 'sender') return await (toSender = servers[0]!.handle(request))
          if (request.type === late && !isPaid)
            await toSender.then(() => pay('payment')).then(() => (isPaid = true))
          return await servers[1]!.handle(request)
        },
      },
      (parts) =>
        Promise.all(
          parts.map(async ({ member, id }) => {
            const snapshot = servers[Number(member.name === 'receiver')]!.snapshot(id)
            return Buffer.from(await snapshot.read('log/0000000000000001.log', 0)).includes('payment')
          }),
        ),
    )
    expect(hasPayment).toEqual([true, true])
  },
)
