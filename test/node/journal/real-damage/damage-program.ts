// Damages a file in each folder that its parent names, and reports what the entities answer.
import { join } from 'node:path'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { damages, examine, filesIn } from './damaged-folder.ts'

process.on('message', ({ folder, kind, file, seed, isRunning = false }) => {
  function damage() {
    if (kind === undefined) return
    const random = seededRandom(seed)
    const tables = filesIn(folder, /\.ldb$/)
    damages[kind](join(folder, file ?? tables[random.integer(tables.length)]), random)
  }
  void examine(folder, damage, isRunning, (audit) => process.send({ audit })).then((result) =>
    process.send({ result }),
  )
})
