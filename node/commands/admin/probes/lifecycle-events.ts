// Probe that streams selected lifecycle events from one thread.
import { Feed } from '../../framework/dispatch/feed.ts'
import { subscribeToEvents } from './event-subscription.ts'
import { eventView } from '../../framework/format/event-view.ts'
import type { EventKind, LifecycleEvent } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { EventView } from '../../framework/format/event-view.ts'
import type { StreamQuery } from '../../framework/dispatch/open-sources.ts'

export interface EventsProbeInput {
  readonly kinds: readonly EventKind[]
}

export const eventsProbe: StreamQuery<EventsProbeInput, EventView> = {
  name: 'news',
  run(local, { kinds }, { signal }) {
    const feed = new Feed<EventView>(() => {
      unfollow()
      signal.removeEventListener('abort', end)
    })
    const end = (): void => feed.end()
    const hear = (event: LifecycleEvent): void => {
      if (kinds.includes(event.kind)) feed.push(eventView(local, event))
    }
    const unfollow = subscribeToEvents(local, 'follow the events', hear)
    signal.addEventListener('abort', end, { once: true })
    return feed
  },
}
