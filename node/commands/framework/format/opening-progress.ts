// Logs how far a starting node has read its journal. After a restore it reads all of it, which can take minutes.
import { Progress } from './progress.ts'
import { Style } from './style.ts'
import { checkedLogOptions, writeToSink } from '../../../platform/logging/node-log.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { LogOptions } from '../../../platform/logging/node-log.ts'

/** Undefined if the log leaves out `info`. @throws {Fault} `log-invalid` */
export function openingProgress(
  node: string,
  clock: Clock,
  options: LogOptions | false,
): Progress | undefined {
  const { level = 'info', sink } = checkedLogOptions(options)
  if (level !== 'info' && level !== 'debug') return undefined
  const tell = (message: string): void =>
    void writeToSink(
      { level: 'info', time: Math.round(clock.wall()), node, path: node, event: 'log', message },
      sink,
    )
  const style = new Style({ env: {}, isTerminal: false })
  return new Progress({ clock, style, name: 'Reading the journal', counts: 'bytes', line: undefined, tell })
}
