// Version 1 of the volatile actor.
import { soulOf } from './souls.ts'

export const soul = soulOf(1)
