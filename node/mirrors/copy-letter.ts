// Messages of the replication protocol and their validating codec.
import {
  bytes,
  flag,
  list,
  record,
  variants,
  always,
  whole,
  fromBytes,
  toBytes,
} from '../../actors/cluster/state/shape.ts'
import { path } from '../../actors/cluster/state/field.ts'
import { frameBytesMax } from '../journal/log/layout.ts'
import type { HomeMark } from '../../actors/cluster/state/command.ts'
import type { Shape } from '../../actors/cluster/state/shape.ts'

const format = 1
/** No home has this epoch; a `hold` with it marks the root as out of sync. */
export const noEpoch = 0
/** Actors or roots per message. */
export const namesInLetterMax = 1_024

/** An actor to replicate, and its owner epoch for the current home. */
export interface Opening {
  readonly id: string
  readonly epoch: number
}

/** The state of a replica. */
export interface Found {
  /** Whether it accepts records. */
  readonly isOpen: boolean
  /** Of the last numbered record, 0 if there is none. */
  readonly seq: number
  readonly epoch: number
  /** If not open, the epoch that fenced it; 0 if rejected for another reason. */
  readonly fence: number
}

export type CopyQuestion =
  | { readonly type: 'open'; readonly number: number; readonly actors: readonly Opening[] }
  /** Records as a frame of the log, in order. */
  | { readonly type: 'copy'; readonly number: number; readonly frame: Uint8Array }
  /** Declares these roots fully replicated as of the given home epochs. @see Member.mirrorsSince */
  | {
      readonly type: 'hold'
      readonly number: number
      readonly since: number
      readonly roots: readonly HomeMark[]
    }

export type CopyAnswer =
  | { readonly type: 'opened'; readonly number: number; readonly found: readonly Found[] }
  /** Lists rejected records by their index in the frame. */
  | { readonly type: 'copied'; readonly number: number; readonly refused: readonly number[] }
  | { readonly type: 'held'; readonly number: number; readonly isMirror: boolean }

export type CopyLetter = CopyQuestion | CopyAnswer

type Of<T extends CopyLetter['type']> = Extract<CopyLetter, { readonly type: T }>

const letterShape: Shape<CopyLetter> = variants<CopyLetter>({
  open: [
    1,
    record<Of<'open'>>({
      type: always('open'),
      number: whole(),
      actors: list(record<Opening>({ id: path, epoch: whole() }), namesInLetterMax),
    }),
  ],
  copy: [2, record<Of<'copy'>>({ type: always('copy'), number: whole(), frame: bytes(frameBytesMax) })],
  hold: [
    3,
    record<Of<'hold'>>({
      type: always('hold'),
      number: whole(),
      since: whole(),
      roots: list(record<HomeMark>({ top: path, epoch: whole() }), namesInLetterMax),
    }),
  ],
  opened: [
    4,
    record<Of<'opened'>>({
      type: always('opened'),
      number: whole(),
      found: list(
        record<Found>({ isOpen: flag, seq: whole(), epoch: whole(), fence: whole() }),
        namesInLetterMax,
      ),
    }),
  ],
  copied: [
    5,
    record<Of<'copied'>>({ type: always('copied'), number: whole(), refused: list(whole(), Infinity) }),
  ],
  held: [6, record<Of<'held'>>({ type: always('held'), number: whole(), isMirror: flag })],
})

export function encodeCopyLetter(letter: CopyLetter): Uint8Array {
  return toBytes(letterShape, format, letter)
}

/** Never throws. @returns undefined if malformed */
export function decodeCopyLetter(letter: Uint8Array): CopyLetter | undefined {
  try {
    return fromBytes(letterShape, format, letter)
  } catch {
    return undefined
  }
}
