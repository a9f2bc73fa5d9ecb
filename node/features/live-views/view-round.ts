// Turns one reading of a value into its watchers' frames. Those who see the same share the work.
import { compactDiff, diff } from './json-diff.ts'
import { FlatView } from './flat-view.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isRef } from '../../../runtime/messaging/ref.ts'
import { toExactJson, unencodable } from '../../../transports/codec/exact-json.ts'
import type { Viewer } from '../../../runtime/definitions/actor.ts'

/** Characters of JSON in a snapshot or a change of a watched value. */
export const watchedCharactersMax = 4_194_304

/** Above this, changed leaves may come from a list that has shifted, so a patch is tried too. */
const leavesCharactersMost = 1_024

/** The patches that a client understands: the plain ones, also positional ones, or also changed leaves. */
export type Compactness = boolean | 'leaves'

export interface Reading {
  /** If it is the previous reading's, so is the value. */
  readonly version?: number
  valueFor(viewer: Viewer): unknown
}

/** The exact JSON of a value. Watchers that have the same value hold the same object. */
export interface Shown {
  readonly json: unknown
}

type Frames = Partial<Record<'plain' | 'compact' | 'leaves', string | undefined>>

interface RoundOptions {
  /** That of an earlier round for the same value. */
  readonly common?: Shown | undefined
  /** Whether to keep values as `FlatView`, which pays if they change often and keep their shape. */
  readonly isFlat?: boolean
}

const viewerKeys = new WeakMap<Viewer, string>()

export class ViewRound {
  /** The value, if it does not depend on the viewer. */
  common: Shown | undefined
  readonly #reading: Reading
  readonly #isFlat: boolean
  readonly #byViewer = new Map<string, Shown>()
  /** By the new value, and then by the previous one. */
  readonly #frames = new Map<Shown, Map<Shown | undefined, Frames>>()

  constructor(reading: Reading, { common, isFlat = false }: RoundOptions = {}) {
    this.#reading = reading
    this.common = common
    this.#isFlat = isFlat
  }

  /** A view that does not look at its viewer is the same for all. @param before what the watcher has */
  show(viewer: Viewer, before?: Shown): Shown {
    if (this.common !== undefined) return this.common
    const key = keyOf(viewer)
    const known = this.#byViewer.get(key)
    if (known !== undefined) return known
    let isPersonal = false
    const value = this.#reading.valueFor(
      new Proxy(viewer, {
        get(target, name): unknown {
          isPersonal = true
          return Reflect.get(target, name)
        },
        getOwnPropertyDescriptor(target, name) {
          isPersonal = true
          return Reflect.getOwnPropertyDescriptor(target, name)
        },
      }),
    )
    let shown: Shown
    try {
      shown = this.#isFlat
        ? FlatView.of(value, before instanceof FlatView ? before : undefined)
        : { json: toExactJson(value, isRef) }
    } catch (error) {
      throw unencodable('send a view', error)
    }
    if (!isPersonal) this.common = shown
    this.#byViewer.set(key, shown)
    return shown
  }

  /**
   * The frame that leads from one value to the other, without its brackets and the watch's id. The members of an object
   * begin with a quote, and those of a frame of leaves with a bracket.
   * @throws {Fault} `view-too-large`
   */
  frame(before: Shown | undefined, shown: Shown, isCompact: Compactness): string | undefined {
    const byBefore = this.#frames.get(shown) ?? new Map<Shown | undefined, Frames>()
    const frames = byBefore.get(before) ?? {}
    const form = isCompact === 'leaves' ? isCompact : isCompact ? 'compact' : 'plain'
    if (form in frames) return frames[form]
    this.#frames.set(shown, byBefore.set(before, frames))
    return (frames[form] = frameOf(before, shown, this.#reading.version, isCompact))
  }
}

/** A watcher keeps its viewer, so the key is computed once and not for each view. */
function keyOf(viewer: Viewer): string {
  let key = viewerKeys.get(viewer)
  if (key === undefined) viewerKeys.set(viewer, (key = JSON.stringify(viewer)))
  return key
}

/** Undefined if nothing has changed. @throws {Fault} `view-too-large` */
function frameOf(
  before: Shown | undefined,
  shown: Shown,
  version: number | undefined,
  isCompact: Compactness,
): string | undefined {
  const runs =
    before instanceof FlatView && shown instanceof FlatView ? shown.changesSince(before) : undefined
  if (runs?.length === 0) return undefined
  const leaves =
    runs !== undefined && isCompact === 'leaves' && version !== undefined
      ? `${JSON.stringify(runs)},${version}`
      : undefined
  if (leaves !== undefined && leaves.length <= leavesCharactersMost) return leaves
  const { json } = shown
  const patch = before === undefined ? ['set', json] : (isCompact ? compactDiff : diff)(before.json, json)
  if (patch === undefined) return undefined
  const text = JSON.stringify({ type: 'patch', version, patch })
  if (text.length <= watchedCharactersMax)
    return leaves !== undefined && leaves.length < text.length ? leaves : text.slice(1, -1)
  throw new Fault(
    'view-too-large',
    `Cannot send a watched value: it has ${text.length} characters of JSON, ${watchedCharactersMax} are allowed`,
    { hint: 'Return less from the view, or spread the data over several entities.' },
  )
}
