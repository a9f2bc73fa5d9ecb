// A module that nodes can load.
import { release } from './box.ts'

export const box = release(1)
