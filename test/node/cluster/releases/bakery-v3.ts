import { bakeryApp } from './bakery.ts'

export const app = bakeryApp(['stamp'], { version: 2, upgrade: (old) => old, downgrade: (state) => state })
