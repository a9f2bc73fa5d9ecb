// A release that raises the account's version, and adds an entity type.
import { accountV1, accountV2 } from './accounts.ts'

export const account = accountV2()
export const card = accountV1('card')
