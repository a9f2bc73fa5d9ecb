// Lets another system start runs with a secret that is valid for one pipeline only.
import { hash, randomBytes } from 'node:crypto'
import { Fault, param } from 'troupe'
import { isRecord } from '../data/json.ts'
import { askCatalog, PipelineClient } from '../orchestration/pipeline-client.ts'
import { pipelineName, projectCommand } from './project-command.ts'
import type { FastifyInstance } from 'fastify'
import type { AppCommand, AppContext } from 'troupe'

export const webhookCommand: AppCommand = projectCommand({
  name: 'pipeline webhook',
  summary: "Create or replace the secret of a pipeline's webhook.",
  role: 'pipeline-editor',
  parameters: { name: pipelineName, disable: param.flag('remove the webhook') },
  http: { method: 'PUT', path: '/pipelines/:name/webhook' },
  async run({ name, disable }, { pipeline, project }) {
    const secret = randomBytes(32).toString('base64url')
    await pipeline(name).ask((ref) =>
      ref.ask('configure', { webhookHash: disable ? undefined : hash('sha256', secret) }),
    )
    return disable
      ? { isDisabled: true }
      : { path: `/hooks/pipelines/${project}/${name}`, header: 'X-Webhook-Secret', secret }
  },
})

export function addWebhookRoute(http: FastifyInstance, app: AppContext): void {
  http.post<{ Params: { project: string; name: string } }>(
    '/hooks/pipelines/:project/:name',
    { config: { role: 'public' } },
    async ({ params: { project, name }, headers, body }, reply) => {
      const client = new PipelineClient(app.node, project, name)
      // Asking the catalog first keeps anonymous requests from activating entities.
      const names: string[] = await askCatalog(app.node, async (ref) =>
        (await ref.ask('projects')).includes(project) ? ref.ask('pipelines', project) : [],
      )
      const info = names.includes(name) ? await client.find() : undefined
      if (info === undefined || info.webhookHash !== hash('sha256', String(headers['x-webhook-secret']))) {
        throw new Fault('auth-required', 'The webhook or its secret is not valid', {
          hint: 'Send the header X-Webhook-Secret.',
        })
      }
      const fields = Object.entries(isRecord(body) ? body : {})
      const params = Object.fromEntries(
        fields.filter(([key]) => Object.hasOwn(info.pipeline.params ?? {}, key)),
      )
      const requestId = headers['idempotency-key']?.toString()
      const [run] = await client.trigger({ trigger: 'webhook', caller: 'webhook', params, requestId })
      app.audit({ action: 'pipeline trigger', resource: `${project}/${name}`, details: { run } })
      return reply.code(202).send({ run })
    },
  )
}
