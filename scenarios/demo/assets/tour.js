// The tour page. Like any page of a user's app, it receives the components and needs no build.

/** @typedef {{ name: string, link: string }} NodeRow */
/** @typedef {{ path: string, node: string, isSettled: boolean }} Home */
/** @typedef {{ nodeCount: number, missing: Record<string, string>, recorded: { request: string } }} Run */
/** @typedef {Record<'Code' | 'Page' | 'Card' | 'Grid' | 'Row' | 'Link' | 'Button' | 'ActorMap', unknown>} Components */
/**
 * @typedef {object} Functions
 * @property {(type: unknown, props: object | null, ...children: unknown[]) => unknown} h
 * @property {() => { pages: { id: string, app: string, isListed: boolean }[] }} useSession
 * @property {(command: string, input: object) => Promise<unknown>} call
 * @property {(command: string, input: object, options: object) => { data?: { nodes?: NodeRow[], homes?: Home[] } & Partial<Run> }} useCommand
 */

/** @param {Components & Functions} kit */
export default function createTour({
  h,
  Page,
  Card,
  Code,
  Grid,
  Row,
  Link,
  Button,
  ActorMap,
  useSession,
  call,
  useCommand,
}) {
  const live = { refreshMs: 1000 }
  /** @type {(text: string, page: string, params: object) => unknown} */
  const link = (text, page, params) => h(Link, { page, params }, text)

  /** @type {(text: string, success: string, onClick: () => Promise<unknown>, more?: object) => unknown} */
  const button = (text, success, onClick, more) =>
    h(Button, { key: text, requires: 'admin', success, onClick, ...more }, text)
  const danger = { danger: true }
  /** @type {(payload: boolean) => () => Promise<unknown>} */
  const admitSwiss = (payload) => () =>
    call('tell', { actor: 'shop/europe/visitors', message: 'admitSwiss', payload })

  /** @type {(verb: string, done: string, all: NodeRow[]) => unknown} */
  const nodeButtons = (verb, done, all) =>
    all.map(({ name }) =>
      button(`${verb} ${name}`, `${done} ${name}`, () => call(`demo ${verb.toLowerCase()}`, { name }), {
        ...danger,
        disabled: all.length < 3,
      }),
    )

  /** @type {(noun: string, actor: string, all: NodeRow[]) => unknown} */
  const actorButtons = (noun, actor, all) => [
    ...all.map(({ name: to }) =>
      button(`Move to ${to}`, `The ${noun} is on ${to}`, () => call('move', { actor, to, timeout: 30_000 })),
    ),
    button(`Kill the ${noun}`, `Killed the ${noun}`, () => call('kill', { actor }), danger),
  ]

  const systems = [
    {
      app: 'healing',
      title: 'Self-healing mesh',
      task: 'Choose "Leak memory" below, and watch the incident open and close.',
      action: 'See incidents and repairs',
    },
    {
      app: 'academy',
      title: 'Academy of avatars',
      task: 'Start the first lesson, run its code, and check your answer.',
      action: 'Program an avatar',
    },
    {
      app: 'graph',
      title: 'Knowledge graph',
      task: 'Open the note "Start here", and follow its links.',
      action: 'Explore the notes',
    },
    {
      app: 'pipelines',
      title: 'Data pipelines',
      task: 'Run the pipeline "revenue", and look at its result.',
      action: 'Run a pipeline',
    },
  ]

  /** @type {(recorded: Run['recorded'] | undefined) => [string, string, unknown]} */
  const generation = (recorded) =>
    recorded === undefined
      ? [
          'Generate a pipeline',
          'Your model writes it from one sentence.',
          link('Describe a pipeline', 'agents', {}),
        ]
      : [
          'Generate a pipeline, from a recording',
          `No model runs: the replies to "${recorded.request}" are a recording. The checks and the result are real. For other requests, start the demo with --model NAME --model-url URL.`,
          [
            button('Replay the recording', 'The request has started', () => call('agents start', recorded)),
            h(Link, { key: 'show', page: 'agents' }, 'Show requests'),
          ],
        ]

  return function Tour() {
    const nodes = useCommand('nodes', {}, live).data?.nodes ?? []
    const { pages } = useSession()
    const { nodeCount = 1, missing = {}, recorded } = useCommand('demo tour', {}, {}).data ?? {}
    const isCluster = nodeCount > 1
    let steps = 0
    /** @type {(title: string, text: string, action: unknown) => unknown} */
    const step = (title, text, action) =>
      h(Card, { title: `${++steps}. ${title}` }, h('p', null, text), h(Row, null, action))
    const homes = useCommand('homes', { limit: 1000 }, live)
    const reachable = nodes
      .filter(({ link: state }) => state !== 'down')
      .toSorted((a, b) => a.name.localeCompare(b.name))
    /** @type {(start: string) => boolean} */
    const has = (start) => homes.data?.homes?.some(({ path }) => path.startsWith(start)) === true
    return h(
      Page,
      {
        title: 'Demo tour',
        description: `${isCluster ? 'Three processes on this machine run' : 'One process on this machine runs'} a shop with live traffic`,
      },
      h(
        Grid,
        { min: 190 },
        h(
          Card,
          { title: 'Inspector' },
          h('p', null, 'See what the shop is doing, and which actors are busiest.'),
          link('Open the overview', 'overview', {}),
        ),
        ...systems.map(({ app, title, task, action }) => {
          const page = pages.find((one) => one.app === app && one.isListed)
          if (page) return h(Card, { title }, h('p', null, task), link(action, page.id, {}))
          const hint = h('p', null, 'Install its libraries, and start the demo again:')
          return missing[app] && h(Card, { title }, hint, h(Code, null, missing[app]))
        }),
      ),
      h('div', { className: 'pinned-map' }, h(ActorMap, null)),
      h(
        Grid,
        { min: 490 },
        step(
          'Crash an actor',
          'Orders in Swiss francs make one actor fail every few seconds. Open it to read why.',
          [
            button('Send Swiss orders', 'Swiss orders are arriving', admitSwiss(true), danger),
            button('Stop them', 'Swiss orders have stopped', admitSwiss(false)),
            h(Link, { key: 'show', page: 'actors', params: { sort: 'restarts' } }, 'Show actors by restarts'),
          ],
        ),
        step(
          'Move it',
          `Choose an actor on the map, and move it to another ${isCluster ? 'node' : 'thread'}. Its state and mailbox go with it.`,
          link('Open the payment service', 'actor', { path: 'payments' }),
        ),
        isCluster &&
          step('Kill a node', 'Its actors recover on the others, and it restarts after 20 seconds.', [
            nodeButtons('Kill', 'Killed', reachable),
            h(Link, { key: 'show', page: 'timeline', params: { show: 'failovers' } }, 'Show failovers'),
          ]),
        step(
          'Follow an order',
          'See the messages that one order causes.',
          link('Trace the checkout', 'trace', { actor: 'shop/europe/checkout' }),
        ),
        step(
          'Break a release',
          'Transfers begin to fail. The overview turns red, and Logs names the line. After the fix, every waiting transfer completes.',
          [
            button('Break the bank', 'The bank has a bug', () => call('demo break', {}), danger),
            button('Mend it', 'The bug is fixed', () => call('demo mend', {})),
          ],
        ),
        step(
          'Ask who changed a balance',
          'Each change has its time, message, caller and difference.',
          link("Open a wallet's history", 'actor', { path: 'wallet/merchant-1', tab: 'history' }),
        ),
        isCluster &&
          step(
            'Slow a node down',
            'It notices its own pauses, hands its actors over, and returns a minute later.',
            nodeButtons('Slow', 'Slowed', reachable),
          ),
        has('thumbnails') &&
          step(
            'Open an incident',
            'Healing repairs the leak by itself. No repair ends the crash loop, so it asks for an operator.',
            [
              button(
                'Leak memory',
                'The cache is leaking',
                () => call('tell', { actor: 'thumbnails', message: 'stopEvicting' }),
                danger,
              ),
              has('price-feed')
                ? button('End the crash loop', 'The price feed has stopped', () =>
                    call('stop', { actor: 'price-feed' }),
                  )
                : button(
                    'Start a crash loop',
                    'The price feed is crashing',
                    () => call('spawn', { definition: 'price-feed', path: 'price-feed' }),
                    danger,
                  ),
              h(Link, { key: 'show', page: 'incidents' }, 'Show incidents'),
            ],
          ),
        isCluster &&
          has('healing/') &&
          step(
            'Move and kill the healing loop',
            'Its open incidents continue, and no repair runs twice.',
            actorButtons('loop', 'healing/loop', reachable),
          ),
        isCluster &&
          has('governance/') &&
          step(
            'Move and kill a voter',
            'The budget policy is an actor. Its ballots stay, and it returns for the next vote.',
            actorButtons('voter', 'budget-policy', reachable),
          ),
        isCluster &&
          has('academy/avatars/') &&
          step(
            'Move and kill an avatar',
            'The greeter keeps its script and its count of visitors.',
            actorButtons('avatar', 'greeter', reachable),
          ),
        pages.some(({ app }) => app === 'agents') && step(...generation(recorded)),
      ),
    )
  }
}
