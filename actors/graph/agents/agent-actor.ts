// The supervised actor of one agent. A restart gives it a new instance of the module.
import { Fault, defineActor } from 'troupe'
import type { AgentRunner } from './agent-runner.ts'

/** The device's database is open on the main thread, so these actors run there. They find their runner by a random key. */
export const runners: Map<string, AgentRunner> = new Map()

function runnerOf(key: string): AgentRunner {
  const runner = runners.get(key)
  if (runner !== undefined) return runner
  throw new Fault('graph-agent-unavailable', 'The agent is not installed in this thread', {
    hint: 'Agents cannot move. See "graph agents".',
  })
}

export const agentActor = defineActor('graph-agent', {
  moves: false,
  state: (key: string) => ({ key }),
  resources: { handlers: (self) => runnerOf(self.state.key).load() },
  on: {
    work: (self): Promise<void> => runnerOf(self.state.key).work(self.resources.handlers),
    run: (self, { id }: { id: string | undefined }): Promise<void> =>
      runnerOf(self.state.key).runOn(self.resources.handlers, id),
  },
})
