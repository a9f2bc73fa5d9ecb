// The same scenario with the defaults of 0.7.
import { drillFor } from './valve-drill.ts'

export { link } from './valve-drill.ts'
export const drill = drillFor('0.7')
