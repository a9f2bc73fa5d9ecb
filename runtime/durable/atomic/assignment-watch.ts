// Notices an assignment to the state of an entity that has nothing stored, even if it keeps the value as it was.
//
// The fields become accessors until the first assignment or the end of the handler. Unlike a proxy, such an object can
// be cloned, compared and encoded. An object within the state is watched from the moment at which it is read.
import { inspectCustom, valueGetters } from '../../base/own-property.ts'

export class AssignmentWatch {
  readonly #onAssigned: () => void
  /** Each object with the values of its fields. Undefined once the watch has ended. */
  #watched: Map<object, [key: string, value: unknown][]> | undefined = new Map()

  constructor(state: unknown, onAssigned: () => void) {
    this.#onAssigned = onAssigned
    this.#watch(state)
  }

  /** Makes the fields ordinary ones again. */
  end(): void {
    for (const [object, fields] of this.#watched ?? []) {
      Reflect.deleteProperty(object, inspectCustom)
      for (const [key, value] of fields)
        if (Object.getOwnPropertyDescriptor(object, key)?.get !== undefined)
          Reflect.defineProperty(object, key, { value, writable: true })
    }
    this.#watched = undefined
  }

  #watch(object: unknown): void {
    if (typeof object !== 'object' || object === null || this.#watched?.has(object) !== false) return
    const prototype: unknown = Object.getPrototypeOf(object)
    if (prototype !== Object.prototype && prototype !== Array.prototype && prototype !== null) return
    const fields = Object.entries(object)
    if (fields.length === 0) return
    this.#watched.set(object, fields)
    for (const [key, value] of fields) {
      const get = (): unknown => (this.#watch(value), value)
      const set = (next: unknown): void => {
        this.end()
        this.#onAssigned()
        Object.defineProperty(object, key, { value: next, writable: true })
      }
      valueGetters.add(get)
      Reflect.defineProperty(object, key, { get, set })
    }
    Reflect.defineProperty(object, inspectCustom, { value: plainCopy, configurable: true })
  }
}

/** `console.log` would show each field as `[Getter/Setter]`. */
function plainCopy(this: object): object {
  return Array.isArray(this) ? [...(this as unknown[])] : { ...this }
}
valueGetters.add(plainCopy)
