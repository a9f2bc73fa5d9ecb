// Version 1 of the volatile actor.
import { defineVolatileActor } from './volatile-actors.ts'

export const volatileActor = defineVolatileActor(1)
