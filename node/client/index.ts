// `troupe/client`: the WebSocket client for browsers and Node.js.
export { Fault } from '../../runtime/fault.ts'
export { connect } from './client.ts'
export type { Client, CommandOptions, MessageOptions, RemoteActor, Subscription } from './client.ts'
export type { ClientStatus, ConnectOptions } from './connection.ts'
