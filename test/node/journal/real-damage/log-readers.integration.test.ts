// Projections and queries read the log by position, and must not skip the records of a damaged file.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { damages, filesIn, open } from './damaged-folder.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { temporaryFolder } from '../../../actors/ledger/support.ts'
import { tally } from '../../stores/backup/bank-app.ts'

const keysPerFile = 20
const cases = Object.keys(damages).flatMap((kind) => [1, 3].map((files) => ({ kind, files })))

test.each(cases)('every event is counted after $kind in one of $files files', async ({ kind, files }) => {
  const original = join(temporaryFolder(), 'journal')
  for (let file = 0; file < files; file++) {
    await using node = await open(original)
    await node.journalUpkeep.log.rotate()
    for (let key = 0; key < keysPerFile; key++) await node.entity(tally, `${file}-${key}`).ask('add', 1)
  }
  expect(filesIn(original, /^log/)).toHaveLength(files)
  for (const file of filesIn(original, /^log/)) {
    const folder = join(temporaryFolder(), 'journal')
    fs.cpSync(original, folder, { recursive: true })
    damages[kind](join(folder, file), seededRandom(`${process.env['TEST_SEED'] ?? 1} ${file}`))
    await using node = await open(folder)
    const total = await node.project({
      name: 'total',
      actor: 'tally/*',
      state: () => ({ events: 0 }),
      on: { added: (state) => void state.events++ },
    })
    await total.reached()
    expect(total.state.events, file).toBe(files * keysPerFile)
    const { rows } = await node.query(tally, { where: { sum: 1 }, timeoutMs: 60_000 })
    expect(rows, file).toHaveLength(files * keysPerFile)
  }
})
