// A schema for fixtures that open a message to users, in tests whose subject is not its payload.
import type { StandardSchemaV1 } from '@standard-schema/spec'

export const anything: StandardSchemaV1<any> = {
  '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) },
}
