// Assigns object keys that come from outside without touching the prototype.

/** Like `record[key] = value`, except that `__proto__` becomes an ordinary property, as in `JSON.parse`. */
export function setOwn(record: Record<string, unknown>, key: string, value: unknown): void {
  if (key === '__proto__')
    Object.defineProperty(record, key, { value, enumerable: true, writable: true, configurable: true })
  else record[key] = value
}
