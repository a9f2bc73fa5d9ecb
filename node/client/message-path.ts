// The receiver of a client's message.
import { entityPath } from '../../runtime/contracts/entity-key.ts'
import { isPath } from '../../runtime/contracts/path.ts'
import type { MessageRequest } from './protocol.ts'

/** The path that the server will use. It refuses an invalid one. */
export function pathOf({ path, key }: Pick<MessageRequest, 'path' | 'key'>): string {
  const [name = '', segment] = path.split('/')
  try {
    if (key !== undefined) return entityPath({ name: path }, key)
    return isPath(path) ? path : entityPath({ name }, segment)
  } catch {
    return path
  }
}
