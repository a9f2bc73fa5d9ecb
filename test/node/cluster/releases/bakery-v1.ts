import { bakeryApp } from './bakery.ts'

export const app = bakeryApp(['stamp'])
