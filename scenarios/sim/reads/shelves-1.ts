// The entities of the simulation of reads, in their first release.
import { defineShelves } from './shelf-entities.ts'

const shelves = defineShelves(1)
export const shelf: unknown = shelves.shelf
export const rack: unknown = shelves.rack
