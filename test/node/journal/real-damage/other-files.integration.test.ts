// Damage to a file beside the log and the index is refused with its cause, or changes no answer.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { defineApp } from 'troupe'
import { account, audit, damages, diary, filesIn, open, stock } from './damaged-folder.ts'
import { SystemPathGuard } from '../../../../node/cluster/trust/path-guard.ts'
import { foundCluster } from '../../../../node/cluster/trust/trust-commands.ts'
import { TrustFolder } from '../../../../node/cluster/trust/trust-folder.ts'
import { Trust } from '../../../../node/cluster/trust/trust.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../../node/platform/system/system-durable-disk.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { serveInProcess } from '../../../support/serve.ts'

const correct = { wrong: [], failed: [] }
const apps = [defineApp({ name: 'notes', entities: [account, diary] })]
const serve = (data: string) => serveInProcess({ apps, data, log: { level: 'silent' } })

async function auditJournal(folder: string) {
  await using node = await open(folder)
  return await audit(node)
}

describe.each(Object.keys(damages))('%s', (kind) => {
  /** Runs `use` while the file is damaged. @returns its result, or the code of its fault */
  async function whileDamaged(folder: string, file: string, use: (folder: string) => Promise<unknown>) {
    const path = join(folder, file)
    const original = fs.readFileSync(path)
    damages[kind](path, seededRandom(`${process.env['TEST_SEED'] ?? 1} ${file}`))
    const outcome = await use(folder).catch((error) => error.code ?? error)
    fs.writeFileSync(path, original, { mode: 0o600 })
    return outcome
  }

  test("the journal's identity", async () => {
    const folder = join(temporaryFolder(), 'journal')
    await stock(folder)
    expect(await whileDamaged(folder, 'identity.json', auditJournal)).toBeOneOf([
      correct,
      'journal-damaged',
      'journal-foreign',
      'journal-newer',
    ])
    expect(await auditJournal(folder)).toEqual(correct)
  })

  test("the files of a service's apps, including the identity key", async () => {
    const data = temporaryFolder()
    const user = { name: 'ada', password: 'a long password for ada' }
    await stock(join(data, 'journal'))
    await using first = await serve(data)
    await first.call('user create', user)
    await first.stop()
    const files = filesIn(data, /^apps/)
    expect(files).toContain('apps/identity/cluster.key')
    for (const file of files) {
      const outcome = await whileDamaged(data, file, async () => {
        await using service = await serve(data)
        if (file.endsWith('cluster.key'))
          expect(await service.call('service check')).toContainEqual(
            expect.objectContaining({ check: 'identity', level: 'problem' }),
          )
        return await audit(service.node)
      })
      expect(outcome, file).toEqual(correct)
    }
    await using restored = await serve(data)
    expect(await restored.call('login', user)).toHaveProperty('token')
  })

  test('the trust folder', async () => {
    const folder = join(temporaryFolder(), 'trust')
    const options = {
      clock: new SystemClock(),
      disk: new SystemDurableDisk(),
      guard: new SystemPathGuard(),
      passphrase: 'a passphrase for tests',
      scryptPower: 12,
    }
    const { peer, cluster } = await foundCluster(folder, options)
    async function identify() {
      await using trust = await Trust.open(await TrustFolder.open(folder, options), options.clock)
      return { peer: trust.identity.peer, cluster: trust.credentials.current.cluster }
    }
    const files = filesIn(folder, /./)
    expect(files.length).toBeGreaterThan(4)
    for (const file of files) {
      expect
        .soft(await whileDamaged(folder, file, identify), file)
        .toBeOneOf([{ peer, cluster }, 'trust-damaged', 'trust-missing', 'passphrase-wrong'])
      expect(await identify(), file).toEqual({ peer, cluster })
    }
  })
})
