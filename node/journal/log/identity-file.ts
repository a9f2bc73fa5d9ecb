// `identity.json` records a journal's node, cluster and format, so that no other node writes to it.
import { replaceDurably } from '../../../runtime/contracts/disk-writes.ts'
import { isRecord } from '../../../runtime/base/predicates.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'
import { damaged, foreign, newer } from './log-faults.ts'
import { readBytes } from '../../../runtime/contracts/disk-reads.ts'
import { diskErrorKindOf } from '../../../runtime/contracts/disk-fault.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { LogIdentity } from './segment-header.ts'

/** Bytes of the file. */
const identityBytesMax = 65_536
const name = 'identity.json'
const copyHint =
  'If only this file is affected, copy it from a restored backup of this node, which loses no writes.'
const firstFormat = 1
/** Formats 2 to 9 are the same files, with records of format levels 4 to 11. Earlier releases refuse them. */
const newestFormat = 9
/** The first format whose release had no setting for the behaviour of earlier releases. */
const oneBehaviourFormat = 8

/**
 * Checks that the folder belongs to this node, and creates the file for a new journal.
 * @param hasSegments whether there are any
 * @throws {Fault} `journal-newer` `journal-foreign` `journal-damaged` `disk-failed`
 */
export async function checkIdentity(
  disk: DurableDisk,
  folder: string,
  own: LogIdentity,
  hasSegments: boolean,
): Promise<void> {
  const found = await readIdentity(disk, folder)
  if (found !== undefined) {
    if (found.cluster !== own.cluster || found.node !== own.node)
      throw foreign(`${folder}/${name}`, own, found)
    return
  }
  if (hasSegments) throw identityMissing(folder)
  await writeIdentity(disk, folder, own, { format: firstFormat })
}

export function identityMissing(folder: string): Fault {
  return damaged(
    `${folder}/${name}`,
    'is missing beside segments, as after an interrupted restore',
    `Move the folder away, and restore the whole backup into an empty one. ${copyHint}`,
  )
}

/**
 * Keeps earlier releases out of a journal that this process has open, and stores the secret of its ids.
 * @returns whether an earlier release has last used it with other defaults than those of this release
 * @throws {Fault} `disk-failed`
 */
export async function raiseFormat(
  disk: DurableDisk,
  folder: string,
  own: LogIdentity,
  idSecret: string,
): Promise<boolean> {
  const file = `${folder}/${name}`
  const { format, compatibility, idSecret: stored } = parsed(file, (await readText(disk, file)) ?? '')
  if (format !== newestFormat || stored !== idSecret)
    await writeIdentity(disk, folder, own, { format: newestFormat, idSecret })
  return Number(format) < oneBehaviourFormat && compatibility !== '0.8'
}

/**
 * The format level at which a node without a cluster has last used the journal. Undefined if the file does not say,
 * as for a new, an imported or a cluster member's journal.
 */
export async function readLoneLevel(disk: DurableDisk, folder: string): Promise<number | undefined> {
  const file = `${folder}/${name}`
  const { format } = parsed(file, (await readText(disk, file)) ?? '{}')
  return typeof format === 'number' && format > firstFormat ? format + 2 : undefined
}

/** Undefined unless a node without a cluster has used the journal at format level 10 or later. */
export async function readIdSecret(disk: DurableDisk, folder: string): Promise<string | undefined> {
  const file = `${folder}/${name}`
  const { idSecret } = parsed(file, (await readText(disk, file)) ?? '{}')
  return typeof idSecret === 'string' ? idSecret : undefined
}

/** @returns undefined if there is none @throws {Fault} `journal-newer` `journal-damaged` `disk-failed` */
export async function readIdentity(disk: DurableDisk, folder: string): Promise<LogIdentity | undefined> {
  const file = `${folder}/${name}`
  const text = await readText(disk, file)
  if (text === undefined) return undefined
  const { format, cluster, node } = parsed(file, text)
  if (typeof format === 'number' && format > newestFormat) throw newer(file, format, newestFormat)
  if (
    !Number.isInteger(format) ||
    Number(format) < firstFormat ||
    typeof cluster !== 'string' ||
    typeof node !== 'string'
  )
    throw damaged(file, 'lacks the format, cluster or node', copyHint)
  return { cluster, node }
}

async function readText(disk: DurableDisk, path: string): Promise<string | undefined> {
  try {
    return (await readBytes(disk, path, identityBytesMax)).toString()
  } catch (error) {
    const trouble = diskErrorKindOf(error)
    if (trouble === 'missing') return undefined
    if (trouble === 'not-a-file') throw damaged(path, 'is not a file')
    throw error
  }
}

function parsed(file: string, text: string): Readonly<Record<string, unknown>> {
  const value = tryParseJson(text)
  if (isRecord(value)) return value
  throw damaged(file, 'is not a JSON object', copyHint)
}

async function writeIdentity(
  disk: DurableDisk,
  folder: string,
  own: LogIdentity,
  { format, idSecret }: { readonly format: number; readonly idSecret?: string },
): Promise<void> {
  const text = JSON.stringify({ format, cluster: own.cluster, node: own.node, idSecret })
  await replaceDurably(disk, folder, name, Buffer.from(`${text}\n`))
}
