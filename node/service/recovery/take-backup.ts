// service take-backup: an operator declares that this service has the right data for its backup location.
import { Fault } from '../../../runtime/faults/fault.ts'
import { defineCommand } from '../../apps/app-command.ts'
import type { AppCommand } from '../../apps/app-command.ts'
import type { Recovery } from './recovery.ts'

export const takeBackup: AppCommand = defineCommand({
  name: 'service take-backup',
  summary: "Make this service the writer of its continuous backup, and its data the backup's newest state.",
  details:
    'Use it when the right data is refused. Earlier times stay restorable, and the previous writer is refused from then on.',
  role: 'admin',
  risk: 'high',
  async run(_, { app }) {
    const { backup } = app.state as Recovery
    if (backup === undefined)
      throw new Fault('argument-invalid', 'Cannot take over a backup: this service has none', {
        hint: 'Start it with --backup.',
      })
    const { previousWriter, missedErasures } = await backup.takeOver()
    if (missedErasures.length === 0) return { previousWriter }
    // An actor may have been used again in this data, so only the operator can decide to erase it.
    throw new Fault(
      'erase-incomplete',
      `This service now writes the backup, but its data is older than the erasure of ${missedErasures.join(', ')}`,
      {
        hint: 'Run "erase" for each of these paths again.',
        details: { paths: missedErasures },
      },
    )
  },
  render: ({ previousWriter }) =>
    `This service now writes the backup${previousWriter === null ? '' : `, after ${previousWriter}`}.`,
})
