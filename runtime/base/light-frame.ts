// Makes and enters the context that holds the stores of every AsyncLocalStorage.
//
// With the public API, each new context copies a Map, which costs several times as much as a message. Node.js calls
// that Map a frame, and the frame's class can switch to any object with the same methods. The class is not public, so
// it is used only if it passes a test when this module loads.
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'

type Frame = object | undefined

interface Frames {
  readonly current: () => Frame
  readonly set: (frame: Frame) => void
}

type Storage = AsyncLocalStorage<unknown>

/** A frame with one more store than `rest`. Enter it only if `hasLightFrames`. */
export class LightFrame {
  readonly #storage: Storage
  readonly #store: unknown
  readonly #rest: LightFrame | undefined

  constructor(storage: Storage, store: unknown, rest?: LightFrame) {
    this.#storage = storage
    this.#store = store
    this.#rest = rest
  }

  has(storage: Storage): boolean {
    return storage === this.#storage || this.#rest?.has(storage) === true
  }

  get(storage: Storage): unknown {
    return storage === this.#storage ? this.#store : this.#rest?.get(storage)
  }

  /** The frame has only the runtime's storages, which are never disabled. */
  disable(): void {}

  [Symbol.iterator](): Iterator<[Storage, unknown]> {
    const own: [Storage, unknown] = [this.#storage, this.#store]
    return (this.#rest === undefined ? [own] : [...this.#rest, own]).values()
  }
}

const frames = findFrames()
export const hasLightFrames: boolean = frames !== undefined
const [currentFrame, setFrame] = [frames?.current.bind(frames), frames?.set.bind(frames)]

export function inFrame<A, B, R>(
  frame: LightFrame | undefined,
  run: (first: A, second: B) => R,
  first: A,
  second: B,
): R {
  const previous = currentFrame?.()
  setFrame?.(frame)
  try {
    return run(first, second)
  } finally {
    setFrame?.(previous)
  }
}

/**
 * A resource without any store, whatever the caller's context has. Node.js has no public way to make one: it copies the
 * caller's frame to the resource or, under `--no-async-context-frame`, the stores themselves.
 */
export function emptyResource(): AsyncResource {
  const resource = new AsyncResource('troupe')
  for (const key of Object.getOwnPropertySymbols(resource))
    if (/^(context_frame|kResourceStore|kAsyncLocalStorageContext)$/.test(key.description ?? ''))
      Reflect.set(resource, key, undefined)
  return resource
}

function findFrames(): Frames | undefined {
  const storage = new AsyncLocalStorage<boolean>()
  const resource = storage.run(true, () => new AsyncResource('troupe'))
  const key = Object.getOwnPropertySymbols(resource).find(
    ({ description }) => description === 'context_frame',
  )
  const frame = key === undefined ? undefined : (Reflect.get(resource, key) as Frame)
  storage.disable()
  const found = frame?.constructor as Frames | undefined
  try {
    // Actors see the stores within which a program has loaded the runtime, and a light frame would lack them.
    const atLoad = found?.current() as Map<Storage, unknown> | undefined
    if (atLoad?.values().some((store) => store !== undefined) === true) return undefined
    return found !== undefined && resource.runInAsyncScope(acceptsLightFrames, undefined, found)
      ? found
      : undefined
  } catch {
    // This version of Node.js expects something else of a frame.
    return undefined
  }
}

function acceptsLightFrames(found: Frames): boolean {
  const [own, other] = [new AsyncLocalStorage<boolean>(), new AsyncLocalStorage<boolean>()]
  const frame = new LightFrame(own, true)
  const isKept = (): boolean => own.getStore() === true
  found.set(frame)
  other.disable()
  return found.current() === frame && isKept() && other.getStore() === undefined && other.run(true, isKept)
}
