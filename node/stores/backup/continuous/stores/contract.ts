// What a continuous backup needs from its location.

export interface StoredObject {
  readonly bytes: Uint8Array
  /** For `putIf`. */
  readonly version: string
}

/** Whole names of objects, each with a text that changes with the object. */
export type Page = readonly (readonly [name: string, version: string])[]

export interface ObjectStore {
  readonly location: string
  /** Whether the requests so far have shown that removed objects stay as earlier versions. */
  keepsVersions?(): boolean
  get(name: string): Promise<StoredObject | undefined>
  put(name: string, bytes: Uint8Array): Promise<void>
  /**
   * Writes atomically if the object has this version or, without a version, if there is no such object.
   * @returns the new version, or undefined if the condition failed
   */
  putIf(name: string, bytes: Uint8Array, version: string | undefined): Promise<string | undefined>
  /** The objects below a prefix that ends with a slash. Those of one folder follow each other, in any order. */
  pages(prefix: string): AsyncIterable<Page>
  /** All pages at once, for a prefix with few objects. */
  list(prefix: string): Promise<Map<string, string>>
  remove(name: string): Promise<void>
}

export const keptVersionsWarning =
  'The bucket keeps versions, so expired and erased data stays in it unless a lifecycle rule deletes noncurrent versions.'

export async function joinPages(pages: AsyncIterable<Page>): Promise<Map<string, string>> {
  return new Map((await Array.fromAsync(pages)).flat())
}
