// Worker entry for the baselines: executes commands from the main thread.
import { parentPort } from 'node:worker_threads'
import { Cell } from '../limit/cell.ts'
import { tell } from '../limit/pump.ts'
import { BareAsker, bareEcho, BareSink, BareSource, role } from './bare-roles.ts'
import { openLink } from './bare-ends.ts'
import { cpuWork, cpuJobs } from './cpu-work.ts'
import type { Behaviour } from '../limit/cell.ts'
import type { BareEnd } from './bare-ends.ts'
import type { Link } from './link.ts'
import type { Role } from './bare-roles.ts'
import type { PayloadName } from './payload.ts'

/** Each command gets one response on completion. The main thread is number 0. */
export type Command =
  | { readonly name: 'connect'; readonly thread: number; readonly end: BareEnd }
  | { readonly name: 'sink'; readonly from: number; readonly payload: PayloadName; readonly messages: number }
  | { readonly name: 'source'; readonly to: number; readonly payload: PayloadName; readonly messages: number }
  | { readonly name: 'ask'; readonly to: number; readonly places: number; readonly asks: number }
  | { readonly name: 'grind' }
  | { readonly name: 'answer' }
  | { readonly name: 'crash' }

/** A value with its request id. */
export interface Numbered<T> {
  readonly number: number
  readonly value: T
}

if (parentPort === null) throw new Error('start this file as a worker')
const port = parentPort
const links: Link[] = []
const roles: Role[] = []
roles[role.echo] = bareEcho

port.on('message', ({ number, value }: Numbered<Command>) => {
  void execute(value).then((answer) =>
    port.postMessage({ number, value: answer } satisfies Numbered<unknown>),
  )
})

async function execute(command: Command): Promise<unknown> {
  switch (command.name) {
    case 'connect':
      return connect(command.thread, command.end)
    case 'sink': {
      const sink = new BareSink(command.payload, command.messages, [linkTo(command.from)])
      roles[role.sink] = sink
      return sink.counted()
    }
    case 'source': {
      const source = new BareSource(command.payload, command.messages, linkTo(command.to))
      roles[role.source] = source
      return source.start()
    }
    case 'ask': {
      const asker = new BareAsker(linkTo(command.to))
      roles[role.asker] = asker
      return asker.run(command.places, command.asks)
    }
    case 'grind':
      return new Promise<number>((done) => {
        tell(new Cell(new CpuWorker(done)), cpuJobs)
      })
    case 'answer':
      return undefined
    case 'crash':
      return process.exit(1)
  }
}

function connect(thread: number, end: BareEnd): void {
  const link = openLink(end)
  links[thread] = link
  link.listen((to, kind, payload) => roles[to]?.receive(kind, payload, link))
}

function linkTo(thread: number): Link {
  const link = links[thread]
  if (link === undefined) throw new Error(`there is no link to thread ${thread}`)
  return link
}

class CpuWorker implements Behaviour {
  readonly #done: (value: number) => void
  #value = 1

  constructor(done: (value: number) => void) {
    this.#done = done
  }

  receive(left: number, cell: Cell): void {
    this.#value = cpuWork(this.#value)
    if (left > 1) tell(cell, left - 1)
    else this.#done(this.#value)
  }
}
