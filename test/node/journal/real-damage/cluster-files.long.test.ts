// One of three real nodes returns with a damaged council log and address book.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { damages, filesIn } from './damaged-folder.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { startBank } from '../../cluster/shutdown/deposits.ts'

test(
  'the node rejoins through its seeds or names the damage, and no write is lost',
  { timeout: 400_000 },
  async () => {
    const bank = await startBank()
    const node = bank.nodes[2]!
    for (const [kind, damage] of Object.entries(damages)) {
      expect(await bank.deposit(node)).toEqual([])
      await node.stop()
      const files = filesIn(node.data, /^(council\/|peers\.json|addresses\.json)/)
      expect(files.length).toBeGreaterThan(1)
      for (const file of files)
        damage(join(node.data, file), seededRandom(`${process.env['TEST_SEED'] ?? 1} ${kind}`))
      const outputBefore = node.output().length
      await node.restart().catch(async () => {
        expect(node.output().slice(outputBefore), kind).toContain('council-damaged')
        rmSync(join(node.data, 'council'), { recursive: true })
        await node.restart()
      })
      expect(await bank.wrongDeposits(node), kind).toEqual([])
    }
    expect(bank.underReplicated()).toEqual([])
  },
)
