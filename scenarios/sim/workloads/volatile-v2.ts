// Version 2 of the volatile actor, loaded by upgraded nodes.
import { defineVolatileActor } from './volatile-actors.ts'

export const volatileActor = defineVolatileActor(2)
