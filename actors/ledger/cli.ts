// `troupe ledger verify`, which needs no server.
import { defineCliCommand, param } from 'troupe'
import { loadCheckpoint, verifyExport } from './offline.ts'
import type { CliCommand } from 'troupe'

export const commands: readonly CliCommand[] = [
  defineCliCommand({
    name: 'ledger verify',
    summary: 'Verify a ledger export or proof offline.',
    parameters: {
      file: param.text('the export or proof, or - for stdin'),
      key: param.repeated(param.text('the fingerprint of a key that must have signed')),
      checkpoint: param.option(param.text('an earlier checkpoint or export that the ledger must extend')),
    },
    async run({ file, key, checkpoint }, { stdin }) {
      const known = checkpoint === undefined ? undefined : await loadCheckpoint(checkpoint)
      return verifyExport(file === '-' ? stdin : file, { keys: key, checkpoint: known })
    },
    render({ size, index, root, key, witnesses, isPinned }) {
      const lines = [
        index === undefined
          ? `Verified ${size} ${size === 1 ? 'entry' : 'entries'}.`
          : `Verified entry ${index}.`,
        `root     ${root}`,
        `log key  ${key}`,
        ...witnesses.map((witness) => `witness  ${witness.key}  ${witness.name}`),
      ]
      if (witnesses.length === 0)
        lines.push('Warning: no witness signed this checkpoint. Run "ledger status".')
      if (!isPinned)
        lines.push('The keys come from the file itself. Pass --key or --checkpoint to check who signed it.')
      return lines.join('\n')
    },
  }),
]
