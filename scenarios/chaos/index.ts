// Entry point of `troupe/chaos`. Loading it opts a node in to fault injection.
export { guest } from './attach/guest.ts'
