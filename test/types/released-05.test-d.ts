// Programs of 0.5.0 that must go on compiling.
import { z } from 'zod'
import { defineEntity } from '../../index.ts'
import { connect } from '../../node/client/index.ts'

type Handlers = Record<string, (self: unknown, payload: never) => unknown>
declare const isChecked: boolean
const state = () => ({})

const waiter = defineEntity('waiter', { state, on: { wait: () => new Promise((resolve) => resolve(5)) } })

const withSchemas = <H extends Handlers>(on: H, accepts: { [K in keyof H]?: z.ZodType }) =>
  defineEntity('x', { state, accepts, on })
const withPut = <H extends { put(self: unknown, text: string): unknown } & Handlers>(on: H) =>
  defineEntity('x', { state, accepts: { put: z.string() }, on })
const withOnlyPut = <H extends { put(self: unknown, text: string): unknown }>(
  on: H,
  accepts: { [K in keyof H]?: z.ZodType },
) => [
  defineEntity('x', { state, accepts, on }),
  defineEntity('y', { state, accepts: { put: z.string() }, on }),
]
const withPartial = <H extends Handlers>(on: H, accepts: Partial<Record<keyof H, z.ZodType>>) =>
  defineEntity('x', { state, accepts, on })
const optional = defineEntity('x', {
  state,
  accepts: isChecked ? { add: z.number() } : {},
  on: { add: (_, n: number) => n },
})

let replaced = defineEntity('x', { state, accepts: { add: z.number() }, on: { add: (_, n: number) => n } })
if (isChecked) replaced = defineEntity('x', { state, on: { add: (_, n: number) => n } })

const seats = ['a', 'b'].map(connect().entity('room', 'k').presence)

void [waiter, withSchemas, withPut, withOnlyPut, withPartial, optional, replaced, seats]
