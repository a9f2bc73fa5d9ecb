// Assigns object keys that come from outside without touching the prototype.

/** Like `record[key] = value`, except that `__proto__` becomes an ordinary property, as in `JSON.parse`. */
export function setOwn(record: Record<string, unknown>, key: string, value: unknown): void {
  if (key === '__proto__')
    Object.defineProperty(record, key, { value, enumerable: true, writable: true, configurable: true })
  else record[key] = value
}

export const inspectCustom: symbol = Symbol.for('nodejs.util.inspect.custom')

/** Getters and `inspectCustom` methods of the runtime that stand for a plain value, and run no code of an app. */
export const valueGetters: WeakSet<object> = new WeakSet()

/** Like `Object.getOwnPropertyDescriptor`, except that a property with one of the `valueGetters` has its value. */
export function ownProperty(object: object, key: PropertyKey): PropertyDescriptor | undefined {
  const property = Object.getOwnPropertyDescriptor(object, key)
  const get = property?.get
  return get !== undefined && valueGetters.has(get) ? { value: get() as unknown, enumerable: true } : property
}
