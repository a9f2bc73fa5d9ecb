// The voters, contracts and message policy. Changes from this page are always proposed.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Code,
  Field,
  Form,
  Grid,
  Loaded,
  Stack,
  Table,
  TableCard,
  call,
  navigate,
  useCommand,
} from 'troupe/inspector'
import { checkName, ReplaceField } from '../../shared/web/taken-name.tsx'
import type { ReactElement } from 'react'
import type { VoterInfo } from '../governance.ts'
import type { MessageDecision, MessagePolicy } from '../message-policy.ts'
import type { Contract, Proposal } from '../voting/types.ts'

const refresh = { refreshMs: 5_000 }
const contractExample =
  "function check({ proposal, ballots, tally }) {\n  if (tally.cast < tally.eligible) return 'everyone must vote'\n  return tally.no === 0 || 'a voter objected'\n}"

async function propose(command: string, values: object): Promise<void> {
  const given = Object.entries(values).filter(([, value]) => value !== '')
  const { id } = await call<Proposal>(command, { ...Object.fromEntries(given), propose: true })
  navigate('proposals', { id })
}

function RemoveButton({ command, name }: { command: string; name: string }): ReactElement {
  return (
    <Button requires="voter" onClick={() => propose(command, { name })}>
      Propose removal
    </Button>
  )
}

export function Voters(): ReactElement {
  const voters = useCommand<VoterInfo[]>('voter ls', {}, refresh)
  return (
    <Stack>
      <TableCard
        title="Voters"
        rows={voters}
        rowKey={({ name }) => name}
        columns={[
          { title: 'Name', cell: ({ name }) => name },
          {
            title: 'Type',
            cell: ({ policy }) =>
              policy === undefined ? (
                'person'
              ) : (
                <details>
                  <summary>policy</summary>
                  <Code>{policy}</Code>
                </details>
              ),
          },
          {
            title: 'Key',
            cell: ({ key }) => (
              <span className="mono" title={key}>
                {key.slice(0, 16)}
              </span>
            ),
          },
          { title: 'Key held by', cell: ({ hasOwnKey }) => (hasOwnKey ? 'the voter' : 'the cluster') },
          { title: 'Credits', cell: ({ credits }) => credits, numeric: true },
          { title: 'Actions', cell: ({ name }) => <RemoveButton command="voter remove" name={name} /> },
        ]}
      />
      <Card title="Add a voter">
        <Form<object>
          submit="Propose voter"
          requires="voter"
          onSubmit={(values) => propose('voter add', values)}
        >
          <Field
            label="Name"
            name="name"
            required
            hint="A person also needs a user account of this name with the voter role."
          />
          <Field
            label="Public key"
            name="key"
            hint="Optional: the contents of the .pub file of a person who keeps their own key."
          />
          <Field
            label="Policy"
            name="policy"
            rows={3}
            hint="Optional: JavaScript that defines vote(proposal), for an automatic voter."
          />
        </Form>
      </Card>
    </Stack>
  )
}

export function Contracts(): ReactElement {
  const contracts = useCommand<Contract[]>('contract ls', {}, refresh)
  return (
    <Stack>
      <TableCard
        title="Contracts"
        rows={contracts}
        rowKey={({ name }) => name}
        empty="No contracts"
        columns={[
          { title: 'Name', cell: ({ name }) => name },
          { title: 'Kinds', cell: ({ kinds }) => kinds.join(', ') },
          { title: 'Source', cell: ({ source }) => <Code>{source}</Code> },
          {
            title: 'Actions',
            cell: ({ name }) => <RemoveButton command="contract remove" name={name} />,
          },
        ]}
      />
      <Card title="Add or replace a contract">
        <Form<{ name: string; kind: string }>
          submit="Propose contract"
          requires="voter"
          onSubmit={async (values) =>
            propose('contract set', {
              ...(await checkName('contract', 'contract ls', values)),
              kind: values.kind.split(/[\s,]+/).filter(Boolean),
            })
          }
        >
          <Field label="Name" name="name" required />
          <Field
            label="Kinds"
            name="kind"
            defaultValue="*"
            hint="Patterns of proposal kinds, separated by commas."
          />
          <Field label="Source" name="source" rows={6} required defaultValue={contractExample} />
          <ReplaceField kind="contract" />
        </Form>
      </Card>
    </Stack>
  )
}

export function MessagePolicyEditor(): ReactElement {
  const current = useCommand<MessagePolicy>('message-policy show', {}, refresh)
  const [draft, setDraft] = useState<string>()
  const policy = draft ?? JSON.stringify(current.data ?? {}, undefined, 2)
  return (
    <Loaded query={current}>
      {() => (
        <Grid>
          <Card title="Messages between nodes">
            <Form
              submit="Propose policy"
              requires="voter"
              onSubmit={() => propose('message-policy set', { policy })}
            >
              <Field
                label="Policy"
                rows={16}
                value={policy}
                onChange={setDraft}
                hint="YAML or JSON. A rule has an effect and any of identity, kind, path and message. The first match decides."
              />
            </Form>
          </Card>
          <PolicyCheck policy={policy} />
        </Grid>
      )}
    </Loaded>
  )
}

function PolicyCheck({ policy }: { policy: string }): ReactElement {
  const [rows, setRows] = useState<(MessageDecision & { node: string; identity: string })[]>()
  return (
    <Card title="Who may send a message under this policy">
      <Form<object>
        inline
        submit="Check"
        onSubmit={async (values) => setRows(await call('message-policy check', { ...values, policy }))}
      >
        <Field label="Actor path" name="path" required />
        <Field label="Message name" name="message" required />
      </Form>
      {rows !== undefined && (
        <Table
          label="Decisions"
          rows={rows}
          empty="This node is not in a cluster"
          columns={[
            { title: 'Node', cell: ({ node }) => node },
            {
              title: 'Effect',
              cell: ({ effect }) => <Badge tone={effect === 'allow' ? 'good' : 'bad'}>{effect}</Badge>,
            },
            { title: 'Rule', cell: ({ rule }) => rule },
            { title: 'Identity', cell: ({ identity }) => <span className="mono">{identity}</span> },
          ]}
        />
      )}
    </Card>
  )
}
