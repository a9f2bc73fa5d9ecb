// Reads and writes entities as a client of their service, so the service's access rules apply to the token.
import { connect } from 'troupe/client'
import { sendRows } from './sink.ts'
import { readStates } from './source.ts'
import type { Driver } from '../connector.ts'
import type { MessageOptions } from './sink.ts'
import type { StateOptions } from './source.ts'

export const entities: Driver<StateOptions & MessageOptions & { url: string; token: string }> = {
  async read(options, context) {
    using client = connect(options.url, { token: options.token })
    return await readStates(client, options, context)
  },
  async write(options, table, context) {
    using client = connect(options.url, { token: options.token })
    await sendRows(client, options, table, context)
  },
}
