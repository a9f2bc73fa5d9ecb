// Process entry that appends ready-made bytes to LevelDB, with group commit and a sync per group.
import { BareLevel } from '../journal/bare-level.ts'
import { Notes } from '../journal/note.ts'
import { temporaryFolder } from '../journal/folder.ts'
import { concurrentRateOf, serveJobs } from './job.ts'

const { commit } = await BareLevel.open(temporaryFolder())
const notes = new Notes('100')
let seq = 0

await serveJobs(({ width }) =>
  concurrentRateOf(width, (writer, index) => commit.write(writer, seq++, notes.bytes(index))),
)
