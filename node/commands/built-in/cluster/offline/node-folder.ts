// What the commands on a node's cluster folder have in common.
import { resolve } from 'node:path'
import { unlessAborted } from '../../../../../runtime/time/timeout.ts'
import { file, option } from '../../../framework/parameters.ts'
import { systemTrustContext } from '../../../framework/trust-context.ts'
import type { Parameters } from '../../../framework/parameters.ts'
import type { OfflineContext } from '../../../framework/offline-context.ts'
import type { KeyInput, TrustContext } from '../../../framework/trust-context.ts'

export interface FolderInput extends KeyInput {
  readonly folder: string
}

export const folderParameters: Parameters<FolderInput> = {
  folder: file("the node's folder, as passed to --cluster"),
  passphraseFile: option(file('file containing the key passphrase; default TROUPE_PASSPHRASE_FILE')),
}

/** Gives `run` the machine's disks and network, and an absolute folder. */
export function withTrust<I extends FolderInput, D>(
  run: (trust: TrustContext, input: I) => Promise<D>,
): (input: I, context: OfflineContext) => Promise<D> {
  return (input, context) => {
    const { trust = systemTrustContext(context.clock, context), passphraseFile = trust.passphraseFile } =
      context
    const given = { ...input, folder: resolve(input.folder) }
    return unlessAborted(context.signal, run({ ...trust, passphraseFile }, given))
  }
}
