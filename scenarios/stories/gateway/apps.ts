// The app that every node of the scenario loads.
export { app } from 'troupe/gateway'
