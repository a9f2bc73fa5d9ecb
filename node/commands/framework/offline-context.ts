// What a command receives when it runs in the CLI's own process, without a node.
import type { Readable, Writable } from 'node:stream'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { OfflineDeps } from '../../journal/maintenance/offline-journal.ts'
import type { CommandContext } from './context.ts'
import type { Output } from './format/output.ts'
import type { Style } from './format/style.ts'
import type { TrustContext } from './trust-context.ts'

export interface CliContext {
  readonly stdin: Readable & { readonly isTTY?: boolean }
  readonly stdout: Writable & { readonly isTTY?: boolean; readonly columns?: number }
  readonly stderr: Writable & { readonly isTTY?: boolean }
  readonly env: Readonly<Record<string, string | undefined>>
  readonly signal: AbortSignal
  readonly isJson: boolean
}

export interface OfflineContext extends CliContext, CommandContext {
  readonly clock: Clock
  readonly style: Style
  readonly output: Output
  /** Disposed of after the result is printed, or the command is cancelled. */
  readonly cleanup: AsyncDisposableStack
  /** From `--passphrase-file` before the command's name. */
  readonly passphraseFile: string | undefined
  /** Replace the machine's disks and network in tests. */
  readonly trust?: TrustContext
  readonly journal?: OfflineDeps
}
