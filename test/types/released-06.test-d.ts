// Programs of 0.6.0 that must go on compiling.
import { z } from 'zod'
import { defineApp, defineWorkflow } from '../../index.ts'
import { connect } from '../../node/client/index.ts'

declare const takesText: boolean
const echo = async (_flow: unknown, input: string) => input
const [text, digits] = [z.string(), z.number().transform(String)]

const room = connect().entity('room', 'k')
const options: Parameters<typeof room.presence>[1] = { secret: 'sesame' }
room.presence('hello', options)

const runs = [defineWorkflow('echo', echo, { accepts: { start: text } })]
runs.push(
  defineWorkflow('echo', echo),
  defineWorkflow('echo', echo, { accepts: { start: digits } }),
  defineWorkflow('echo', echo, { accepts: { start: takesText ? text : digits } }),
)
defineWorkflow<string, string>('echo', echo, { accepts: { start: digits } })
defineApp({ name: 'echoes', entities: runs })
