// A simulated cluster with rooms, and real clients whose node a test chooses.
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { SimulatedUsers } from '../../../../scenarios/sim/app/simulated-users.ts'
import { DatabaseConnection, DatabaseServer } from '../../../../scenarios/sim/database/database-connection.ts'
import { RunRecorder } from '../../../../scenarios/sim/run-recorder.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('hall-app.ts', import.meta.url).pathname]

export class Venue extends TestCluster {
  nodeOptions = { load }
  readonly #users = []

  static async open(names = ['a'], { store = 'embedded', threads = 0, app } = {}) {
    const database = new DatabaseServer()
    const venue = new Venue(
      store === 'embedded'
        ? { journal: 'disk' }
        : { store: (process) => new DatabaseConnection(database, process) },
    )
    if (app) venue.nodeOptions.load = [new URL(app, import.meta.url).pathname]
    venue.nodeOptions.threads = threads
    await venue.startAll(names, venue.nodeOptions)
    if (names.length > 1) await venue.advance(3_000)
    return venue
  }

  /** A user who connects to the first of `nodes` that runs. Change `nodes` and `troubles` at any time. */
  user(id, nodes = ['a']) {
    const [{ clock }, troubles] = [this, []]
    const former = []
    const running = (names) => names.flatMap((name) => this.running.filter((one) => one.name === name))
    // A new socket goes to the one listed node. Those to a former node stay open.
    const reachable = () => {
      const first = running(nodes).slice(0, 1)
      return Object.assign(first, { includes: (one) => [...first, ...running(former)].includes(one) })
    }
    const users = new SimulatedUsers({
      cluster: Object.defineProperty({ clock }, 'running', { get: reachable }),
      random: seededRandom(`${id} ${this.#users.length}`),
      recorder: new RunRecorder(() => clock.now()),
      sleep: (ms) => new Promise((resolve) => void clock.alarm(clock.now() + ms, resolve)),
      flaw: (text) => this.thrown.push(text),
      troubles,
    })
    this.#users.push(users)
    const moveTo = (name) => {
      former.push(...nodes.splice(0, 1, name))
      users.sockets.at(-1).release()
    }
    return {
      client: users.logins.clientOf(id),
      logins: users.logins,
      sockets: users.sockets,
      nodes,
      troubles,
      moveTo,
    }
  }

  async join(id, nodes, type = 'hall') {
    const user = this.user(id, nodes)
    const entity = user.client.entity(type, 'main')
    const [seat, heard] = [entity.presence(), []]
    seat.onMessage((message) => heard.push(message))
    await this.through(seat.caughtUp())
    return { ...user, entity, seat, heard }
  }

  async dial(id, nodes, path = '/halls/main', options) {
    const user = this.user(id, nodes)
    const raw = { ...user, socket: user.client.socket(path, options), heard: [], closed: undefined }
    raw.socket.addEventListener('message', ({ data }) => raw.heard.push(data))
    raw.socket.addEventListener('close', (event) => (raw.closed = event))
    await this.advance(300)
    return raw
  }

  ask(name, payload, path = 'hall/main') {
    return this.through(refAt(this.running[0].node.runtime.host, path).ask(name, payload, { retry: true }))
  }

  async hooks() {
    return (await this.ask('read')).log.map(([, caller, what]) => `${caller} ${what}`)
  }

  /** The entity's owner, and then the other nodes. */
  around(path = 'hall/main') {
    const isOwner = ({ cluster }) => cluster.facts.shardOf(path).owner === cluster.member
    return this.running.toSorted((a, b) => isOwner(b) - isOwner(a)).map(({ name }) => name)
  }

  isActive(path = 'hall/main') {
    return this.running.some(({ node }) => node.coordinator.directory.homes.get(path) !== undefined)
  }

  async [Symbol.asyncDispose]() {
    for (const users of this.#users) users[Symbol.dispose]()
    await super[Symbol.asyncDispose]()
    if (this.thrown.length > 0) throw this.thrown[0]
  }
}
