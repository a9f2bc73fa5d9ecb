// The entities of the simulation of reads, in their second release.
import { defineShelves } from './shelf-entities.ts'

const shelves = defineShelves(2)
export const shelf: unknown = shelves.shelf
export const rack: unknown = shelves.rack
