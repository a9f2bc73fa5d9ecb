// A remote actor's path, with cached routing data.
import type { Addressable } from '../protocol/envelope.ts'

/** All fields except `path` belong to the `Remoting` implementation. */
export class RemoteAddress implements Addressable {
  readonly path: string
  /** The last route used. */
  route: object | undefined = undefined
  /** The path's interned number, valid only for this wire dictionary and generation. */
  dictionary: object | undefined = undefined
  number = 0
  generation = 0
  /** Caches that field of the definition, if this is the path of an entity. */
  ownsPayloads: boolean | undefined = undefined

  constructor(path: string) {
    this.path = path
  }
}
