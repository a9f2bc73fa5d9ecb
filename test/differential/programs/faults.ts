// Handlers and commands fail, and a user reads the response over HTTP.
import { defineCommand, defineEntity, Fault } from 'troupe'
import { pick } from '../values.ts'
import { serve } from './support.ts'
import type { Run } from './support.ts'

const codes = ['ticket-exists', 'coupon-invalid', 'seat-unknown', 'card-denied', 'cart-full', 'sold-out']
const wordings = {
  ordinary: ['It is sold out', 'Error: "é" is no type', 'Cannot pay: no funds'],
  'engine-like': ['There is a ticket "TypeError: no cart"', 'Check it. SyntaxError: Invalid group'],
}
const errors = {
  'an own fault': (code, text) => new Fault(code, text, { hint: 'Correct it.', details: { field: 'title' } }),
  'a plain error': (_, text) => new Error(text),
  'a bug': (_, text) => new TypeError(text),
  'a fault that quotes its bug': (code, text) => new Fault(code, text, { cause: new TypeError(text) }),
}

export async function faults({ random, rounds, observe }: Run) {
  let makeError
  const fail = () => {
    throw makeError()
  }
  await using service = await serve({
    entities: [defineEntity('desk', { state: () => ({}), on: { fail } })],
    commands: [defineCommand({ name: 'refuse', summary: 'Fail.', role: 'user', run: fail })],
    access: { desk: { role: 'user', messages: ['fail'] } },
  })
  let desks = 0
  for (let round = 0; round < 3 * rounds; round++)
    for (const [kind, make] of Object.entries(errors))
      for (const [wording, texts] of Object.entries(wordings)) {
        const [code, text] = [pick(random, codes), pick(random, texts)]
        makeError = () => make(code, text)
        const ask = { path: `desk/d${desks++}`, message: 'fail', timeout: 60_000 }
        for (const [path, input] of Object.entries({ 'actors/ask': ask, 'commands/refuse': {} })) {
          const { status, body } = await service.post(path, input)
          const isHidden = body.error.details?.reference !== undefined
          observe(`the status of ${kind} from ${path}`, [status, body.error.code])
          observe(`the ${wording} text of ${kind} from ${path}`, isHidden ? 'hidden' : body)
        }
      }
}
