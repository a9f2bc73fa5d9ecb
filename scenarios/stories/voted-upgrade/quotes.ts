// The app of the voted-upgrade scenario. Its `build` setting stands in for three builds of the code.
import { Fault, appSettings, defineActor, defineApp, param } from 'troupe'

export const quotes = defineActor('quotes', {
  durable: 'state',
  state: () => ({ served: 0 }),
  on: {
    async quote(self) {
      const { build } = appSettings<{ build: string }>(self, 'quotes').config
      if (build === 'v2')
        throw new Fault('rate-missing', 'Cannot quote: v2 has a bug', { hint: 'Deploy v3.' })
      self.state.served++
      await self.save()
      return { build, served: self.state.served }
    },
  },
})

export const app = defineApp({
  name: 'quotes',
  requires: ['healing'],
  actors: [quotes],
  config: { build: param.optionOr(param.text('the build'), 'v1') },
})
