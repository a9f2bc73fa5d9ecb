// Version 2 of the volatile actor, loaded by upgraded nodes.
import { soulOf } from './souls.ts'

export const soul = soulOf(2)
