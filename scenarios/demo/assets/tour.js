// The tour page. Like any page of a user's app, it receives the components and needs no build.

/** @typedef {{ name: string, link: string }} NodeRow */
/** @typedef {{ path: string, node: string, isSettled: boolean }} Home */
/** @typedef {Record<'Page' | 'Card' | 'Grid' | 'Row' | 'Link' | 'Button' | 'Loaded' | 'Table' | 'Badge' | 'ActorLink', unknown>} Components */
/**
 * @typedef {object} Functions
 * @property {(type: unknown, props: object | null, ...children: unknown[]) => unknown} h
 * @property {(command: string, input: object) => Promise<unknown>} call
 * @property {(command: string, input: object, options: object) => { data?: { nodes?: NodeRow[] } }} useCommand
 */

/** @param {Components & Functions} kit */
export default function createTour({
  h,
  Page,
  Card,
  Grid,
  Row,
  Link,
  Button,
  Loaded,
  Table,
  Badge,
  ActorLink,
  call,
  useCommand,
}) {
  const live = { refreshMs: 1000 }
  /** @type {(title: string, text: string, action: unknown) => unknown} */
  const step = (title, text, action) => h(Card, { title }, h('p', null, text), h(Row, null, action))
  /** @type {(text: string, page: string, params: object) => unknown} */
  const link = (text, page, params) => h(Link, { page, params }, text)

  /** @type {(node: NodeRow, index: number, all: NodeRow[]) => unknown} */
  const killButton = ({ name }, _index, all) =>
    h(
      Button,
      {
        key: name,
        danger: true,
        requires: 'admin',
        disabled: all.length < 3,
        success: `Killed ${name}`,
        onClick: () => call('demo kill', { name }),
      },
      `Kill ${name}`,
    )

  /** @type {{ title: string, cell: (home: Home) => unknown }[]} */
  const columns = [
    { title: 'Actor', cell: ({ path }) => h(ActorLink, { path }) },
    { title: 'Node', cell: ({ node }) => node },
    {
      title: 'State',
      cell: ({ isSettled }) =>
        h(Badge, { tone: isSettled ? 'good' : 'warn' }, isSettled ? 'placed' : 'recovering'),
    },
  ]
  /** @type {(result: { homes: Home[] }) => unknown} */
  const placement = ({ homes }) =>
    h(Table, {
      label: 'Placement',
      columns,
      rows: homes.filter(({ path }) => /^(shop|payments|inventory)/.test(path)),
    })

  return function Tour() {
    const nodes = useCommand('nodes', {}, live).data?.nodes ?? []
    const homes = useCommand('homes', { limit: 1000 }, live)
    const reachable = nodes
      .filter(({ link: state }) => state !== 'down')
      .toSorted((a, b) => a.name.localeCompare(b.name))
    return h(
      Page,
      { title: 'Demo tour', description: 'Three processes on this machine run a shop with live traffic' },
      h(
        Grid,
        { min: 490 },
        step(
          '1. Find the crashing actor',
          'One actor fails every few seconds. Open it to read why.',
          link('Show actors by restarts', 'actors', { sort: 'restarts' }),
        ),
        step(
          '2. Move it',
          'Move it to another node. Its state and mailbox go with it.',
          link('Open the payment service', 'actor', { path: 'payments' }),
        ),
        step(
          '3. Kill a node',
          'Its actors recover on the others, and it restarts after 20 seconds.',
          reachable.map(killButton),
        ),
        step(
          '4. Follow an order',
          'See the messages that one order causes on all three nodes.',
          link('Trace the checkout', 'trace', { actor: 'shop/europe/checkout' }),
        ),
        step(
          '5. Break a release',
          'Transfers begin to fail. The overview turns red, and Logs names the line. After the fix, every waiting transfer completes.',
          [
            h(
              Button,
              {
                key: 'break',
                danger: true,
                requires: 'admin',
                success: 'The bank has a bug',
                onClick: () => call('demo break', {}),
              },
              'Break the bank',
            ),
            h(
              Button,
              {
                key: 'mend',
                requires: 'admin',
                success: 'The bug is fixed',
                onClick: () => call('demo mend', {}),
              },
              'Mend it',
            ),
          ],
        ),
        step(
          '6. Ask who changed a balance',
          'Each change has its time, message, caller and difference.',
          link("Open a wallet's history", 'actor', { path: 'wallet/merchant-1', tab: 'history' }),
        ),
      ),
      h(
        Card,
        {
          title: 'Where the shop runs',
          flush: true,
          actions: link('Show failovers', 'timeline', { show: 'failovers' }),
        },
        h(Loaded, { query: homes }, placement),
      ),
    )
  }
}
