// `troupe anomaly score`, which needs no server.
import { defineCliCommand, param } from 'troupe'
import type { CliCommand } from 'troupe'

export const commands: readonly CliCommand[] = [
  defineCliCommand({
    name: 'anomaly score',
    summary: 'Score each row of a timestamp,value CSV file from 0 to 1, using earlier points only.',
    details: 'A score of 0.5 or more is an anomaly. The first 32 points and rows without a number score 0.',
    examples: ['anomaly score latency.csv'],
    parameters: {
      file: param.text('the CSV file, or - for stdin'),
      column: param.option(param.text('the column with the values; default "value"')),
      encoding: param.option(param.text('such as windows-1251; default UTF-8')),
      dates: param.option(param.choice('the order in dates such as 01/02/2025', ['dmy', 'mdy'])),
      decimal: param.option(param.choice('the decimal mark in numbers such as 1,234', ['point', 'comma'])),
    },
    async run({ file, ...options }, context) {
      const { scoreFile } = await import('./csv/score-file.ts')
      return scoreFile(file, options, context)
    },
  }),
]
