// The inferred types of an app's input, configuration and state, and of the client's actors.
import { connect } from 'troupe/client'
import type { RefOf } from 'troupe'
import type { cart } from '../support/shop-app.ts'

const remote = connect('localhost:1').actor<RefOf<typeof cart>>('cart/a')

export const count: Promise<number> = remote.ask('add', 'tea')
export const numbers: AsyncIterable<number> = remote.stream('count', 3)
// @ts-expect-error the payload is a string
void remote.tell('add', 1)
// @ts-expect-error there is no such message
void remote.ask('remove')
