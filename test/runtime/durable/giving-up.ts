// A copy of a definition that gives up on a failing reliable message or timer.
import { defineActor } from '../../../index.ts'

export const givingUp = <D>(definition: D): D =>
  defineActor('giving-up', { ...(definition as any).spec, triesMax: 3 }) as D
