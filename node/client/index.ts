// `troupe/client`: the WebSocket client for browsers and Node.js.
export { Fault } from '../../runtime/faults/fault-class.ts'
export { chatTransport } from './chat/chat-transport.ts'
export { connect } from './connect.ts'
export { fetchClient } from './user-client.ts'
export type { FetchClientOptions, UserClient } from './user-client.ts'
export type { TypedClient } from './app-types.ts'
export type { AgentChatTransport } from './chat/chat-transport.ts'
export type {
  Client,
  CommandOptions,
  EntityEvent,
  EventOptions,
  MessageOptions,
  RemoteActor,
  RemoteEntity,
  RequestOptions,
  Subscription,
} from './client.ts'
export type { TokenCallback } from './credentials.ts'
export type { InitialValue } from './initial-value.ts'
export type { Live, LiveState } from './live.ts'
export type { Presence, PresentClient, Seat } from './presence.ts'
export type { ClientStatus, ConnectOptions } from './connection.ts'
export type { LivePages, Page, PageBounds, PagesState, PageWatch } from './live-pages.ts'
