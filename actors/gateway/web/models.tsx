// Lists the models with their providers and prices, and changes them on all nodes.
import { Button, Card, Field, Form, Grid, Stack, Table, call } from 'troupe/inspector'
import type { GatewayStatus } from '../status.ts'

interface ProviderValues {
  readonly name: string
  readonly type: string
  readonly url: string
  readonly apiKey: string
  readonly replaces: boolean
}

interface ModelValues {
  readonly name: string
  readonly provider: string
  readonly model: string
  readonly input: number | undefined
  readonly output: number | undefined
  readonly replaces: boolean
}

async function addProvider({ name, type, url, apiKey, replaces }: ProviderValues): Promise<void> {
  // Operators can read the settings, so the key goes into the vault. Its name is new, so that it replaces no other.
  const apiKeySecret = apiKey === '' ? undefined : `gateway-${Date.now().toString(36)}`
  if (apiKeySecret !== undefined) await call('secret set', { name: apiKeySecret, value: apiKey })
  await call('gateway provider set', { name, config: { type, url, apiKeySecret }, new: !replaces }).catch(
    async (error: unknown) => {
      const isStored = (error as { code?: string }).code === 'gateway-change-incomplete'
      if (apiKeySecret !== undefined && !isStored) await call('secret remove', { name: apiKeySecret })
      throw error
    },
  )
}

async function addModel({ name, provider, model, input, output, replaces }: ModelValues): Promise<void> {
  const price = (input ?? output) === undefined ? undefined : { input, output }
  await call('gateway model set', { name, config: { targets: [{ provider, model, price }] }, new: !replaces })
}

export function Models({ targets }: Pick<GatewayStatus, 'targets'>) {
  return (
    <Stack>
      <Card title="Models" flush>
        <Table
          label="Models"
          rows={targets}
          empty="No models yet"
          columns={[
            { title: 'Name', cell: ({ alias }) => alias },
            { title: 'Provider and model', cell: ({ provider, model }) => `${provider}/${model}` },
            {
              title: 'Price per million tokens',
              cell: ({ price }) => (price ? `$${price.input} input, $${price.output} output` : 'not set'),
            },
            {
              title: 'Actions',
              cell: ({ alias }) => (
                <Button
                  danger
                  requires="admin"
                  confirm={`Remove the model "${alias}"?`}
                  onClick={() => call('gateway model rm', { name: alias })}
                >
                  Remove
                </Button>
              ),
            },
          ]}
        />
      </Card>
      <Forms />
    </Stack>
  )
}

function Forms() {
  return (
    <Grid min={380}>
      <Card title="Add a provider">
        <Form
          reset
          submit="Add provider"
          success="The provider is added"
          requires="admin"
          onSubmit={addProvider}
        >
          <Field label="Provider name" name="name" required />
          <Field label="API" name="type" options={['compatible', 'openai', 'anthropic']} />
          <Field
            label="URL"
            name="url"
            type="url"
            required
            hint="Such as http://localhost:11434/v1 for a local Ollama"
          />
          <Field
            label="API key"
            name="apiKey"
            type="password"
            autoComplete="off"
            hint="It is kept in the vault"
          />
          <Field label="Replace the provider with this name" name="replaces" type="checkbox" />
        </Form>
      </Card>
      <Card title="Add a model">
        <Form reset submit="Add model" success="The model is added" requires="admin" onSubmit={addModel}>
          <Field label="Name that clients use" name="name" required />
          <Field label="Its provider" name="provider" required />
          <Field label="The provider's model" name="model" required />
          <Field label="Dollars per million input tokens" name="input" type="number" min={0} />
          <Field
            label="Dollars per million output tokens"
            name="output"
            type="number"
            min={0}
            hint="A key with a budget can use only models with a price"
          />
          <Field label="Replace the model with this name" name="replaces" type="checkbox" />
        </Form>
      </Card>
    </Grid>
  )
}
