// Lets a project's owner choose who gets the alerts or the results of one pipeline.
import { Fault, param } from 'troupe'
import { mailServerOf } from '../orchestration/alert-actor.ts'
import { pipelineName, projectCommand } from './project-command.ts'
import type { AppCommand } from 'troupe'
import type { PipelinesConfig } from '../execution/environment.ts'

/** Recipients of one pipeline's alerts. */
const recipientsMax = 20
const emailAddress = /^[^\s@,;:<>"()]{1,64}@[\p{L}\d.-]{1,255}$/u

const invalid = (message: string, hint: string): Fault => new Fault('option-invalid', message, { hint })

export const alertCommand: AppCommand = projectCommand({
  name: 'pipeline notify',
  summary: "Replace the list of people who get a pipeline's alerts, or its results, by email.",
  role: 'pipeline-owner',
  parameters: {
    name: pipelineName,
    to: param.repeated(param.text('email address')),
    results: param.flag('replace the list of those who get the result of each successful run instead'),
    origin: param.option(param.text("the inspector's address for links, unless pipelines.url is set")),
  },
  http: { method: 'PUT', path: '/pipelines/:name/recipients' },
  async run({ name, to, results, origin }, { node, pipeline }) {
    const wrong = to.find((address) => !emailAddress.test(address))
    if (wrong !== undefined)
      throw invalid(`"${wrong.slice(0, 100)}" is not an email address`, 'Write NAME@DOMAIN.')
    if (to.length > recipientsMax)
      throw invalid(`There are more than ${recipientsMax} recipients`, 'Use a mailing list.')
    if (origin !== undefined && !/^https?:\/\/\S{1,500}$/.test(origin))
      throw invalid('The origin is not a URL', 'Write https://HOST.')
    if (to.length > 0 && mailServerOf(node.apps.get<PipelinesConfig>('pipelines').config) === undefined)
      throw invalid(
        'No mail server is configured',
        'Ask an administrator to add an smtp target to pipelines.alerts.',
      )
    const list = results ? { resultRecipients: to } : { recipients: to }
    await pipeline(name).ask((ref) => ref.ask('configure', { ...list, ...(origin && { origin }) }))
    return { name, ...list }
  },
})
