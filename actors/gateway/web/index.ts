// What other apps' pages may use.
export { formatUsd } from './format.ts'
