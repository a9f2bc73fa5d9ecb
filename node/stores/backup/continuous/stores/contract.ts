// What a continuous backup needs from its location.

export interface StoredObject {
  readonly bytes: Uint8Array
  /** For `putIf`. */
  readonly version: string
}

export interface ObjectStore {
  readonly location: string
  get(name: string): Promise<StoredObject | undefined>
  put(name: string, bytes: Uint8Array): Promise<void>
  /**
   * Writes atomically if the object has this version or, without a version, if there is no such object.
   * @returns the new version, or undefined if the condition failed
   */
  putIf(name: string, bytes: Uint8Array, version: string | undefined): Promise<string | undefined>
  /** The whole names of all objects below a prefix that ends with a slash, each with a text that changes with it. */
  list(prefix: string): Promise<Map<string, string>>
  remove(name: string): Promise<void>
}
