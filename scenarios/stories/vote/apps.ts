// The app that every node of the vote scenario runs.
export { app } from 'troupe/governance'
