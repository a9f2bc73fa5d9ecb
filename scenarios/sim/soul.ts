// Version 1 of the volatile actor.
import { defineVolatileActor } from './souls.ts'

export const volatileActor = defineVolatileActor(1)
