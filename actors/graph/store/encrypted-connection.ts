// Opens a SQLite file whose pages are encrypted with ChaCha20-Poly1305. `node:sqlite` cannot do that, so this adapts
// the optional package better-sqlite3-multiple-ciphers to the part of its interface that the index uses.
import { createRequire } from 'node:module'
import type { DatabaseSync } from 'node:sqlite'

export const encryptionPackage = 'better-sqlite3-multiple-ciphers'

interface NativeStatement {
  readonly reader: boolean
  raw(isEnabled: boolean): void
  all(...values: unknown[]): unknown[]
  get(...values: unknown[]): unknown
  run(...values: unknown[]): unknown
}

interface NativeDatabase {
  readonly open: boolean
  readonly inTransaction: boolean
  prepare(sql: string): NativeStatement
  exec(sql: string): void
  function(name: string, options: { varargs: true }, implementation: (...values: unknown[]) => unknown): void
  loadExtension(path: string): void
  close(): void
}

type Connect = (path: string, key: Uint8Array) => DatabaseSync

/** Undefined if the package is not installed or has no binary for this platform. */
export function loadEncryption(): Connect | undefined {
  let Native: new (path: string) => NativeDatabase
  try {
    Native = createRequire(import.meta.url)(encryptionPackage) as typeof Native
    new Native(':memory:').close()
  } catch {
    return undefined
  }
  return (path, key) => {
    const open = (): NativeDatabase => {
      const database = new Native(path)
      database.exec(`PRAGMA cipher = 'chacha20'; PRAGMA key = 'raw:${Buffer.from(key).toString('hex')}'`)
      return database
    }
    return new EncryptedConnection(open) as unknown as DatabaseSync
  }
}

class EncryptedConnection {
  readonly #main: NativeDatabase
  /** The library does not let a SQL function use the connection that called it, so its reads use this one. */
  readonly #nested: NativeDatabase
  #isInFunction = false

  constructor(open: () => NativeDatabase) {
    this.#main = open()
    this.#nested = open()
  }

  get isOpen(): boolean {
    return this.#main.open
  }

  get isTransaction(): boolean {
    return this.#main.inTransaction
  }

  exec(sql: string): void {
    this.#main.exec(sql)
  }

  prepare(sql: string): object {
    const statements = new Map<NativeDatabase, NativeStatement>()
    let returnsArrays = false
    const numbers = new Set(sql.match(/\?\d+/g))
    const call = (method: 'all' | 'get' | 'run', values: unknown[]): unknown => {
      const database = this.#isInFunction ? this.#nested : this.#main
      const statement = statements.get(database) ?? database.prepare(sql)
      if (returnsArrays && statement.reader) statement.raw(true)
      statements.set(database, statement)
      // The library takes numbered parameters by name, and a number that the statement skips as an unnamed one.
      const bound =
        numbers.size === 0
          ? values
          : [
              ...values.filter((_, index) => !numbers.has(`?${index + 1}`)),
              Object.fromEntries(values.map((value, index) => [index + 1, value])),
            ]
      if (statement.reader || method === 'run') return statement[method](...bound)
      statement.run(...bound)
      return method === 'all' ? [] : undefined
    }
    return {
      setReturnArrays: (isEnabled: boolean) => void (returnsArrays = isEnabled),
      all: (...values: unknown[]) => call('all', values),
      iterate: (...values: unknown[]) => call('all', values),
      get: (...values: unknown[]) => call('get', values),
      run: (...values: unknown[]) => call('run', values),
    }
  }

  function(name: string, implementation: (...values: unknown[]) => unknown): void {
    this.#nested.function(name, { varargs: true }, implementation)
    this.#main.function(name, { varargs: true }, (...values) => {
      this.#isInFunction = true
      try {
        return implementation(...values)
      } finally {
        this.#isInFunction = false
      }
    })
  }

  loadExtension(path: string): void {
    this.#main.loadExtension(path)
  }

  close(): void {
    this.#nested.close()
    this.#main.close()
  }
}
