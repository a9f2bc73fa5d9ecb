// The actor behind the HTTP benchmark.
import { defineActor, defineApp } from 'troupe'
import type { App } from 'troupe'

const echo = defineActor('echo', { on: { echo: (_, value: unknown) => value } })

export const app: App = defineApp({ name: 'echo', singletons: { echo } })
