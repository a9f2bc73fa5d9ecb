// A remote actor's path, with cached routing data.
import type { Party } from './envelope.ts'

/** All fields except `path` belong to the `Remoting` implementation. */
export class Far implements Party {
  readonly path: string
  /** The last route used. */
  road: object | undefined = undefined
  /** The path's interned number, valid only for this wire dictionary and generation. */
  dictionary: object | undefined = undefined
  number = 0
  generation = 0

  constructor(path: string) {
    this.path = path
  }
}
