// Stands in for a model when the visitor has none: it replays fixed replies to one request, and says so.
import { startScriptedProvider } from '../../actors/gateway/scripted-provider.ts'
import type { ChatRequest } from 'troupe/gateway'
import type { DemoModel } from './model.ts'

export const recordedRequest = { request: 'monthly revenue by country', source: 'invoices.csv' } as const

const draft = {
  name: 'monthly-revenue',
  title: 'Monthly revenue by country (from a recording)',
  sql: "SELECT strftime(day, '%Y-%m') AS month, country, sum(total) AS revenue FROM invoices GROUP BY ALL ORDER BY ALL",
  notes: ['This reply is a recording, and no model ran. The checks and the sample rows are real.'],
}
const review = { vote: 'yes', reason: 'A recording: the result has one row for each month and country.' }
const refusal = {
  impossible: `this demo has only a recording of the request "${recordedRequest.request}". Start it with --model and --model-url to use a model.`,
}

export async function startRecording(signal: AbortSignal): Promise<DemoModel> {
  const provider = await startScriptedProvider((request) => JSON.stringify(replyTo(request)))
  signal.addEventListener('abort', () => void provider.close())
  return { name: 'recording', url: provider.url }
}

function replyTo({ messages }: ChatRequest): object {
  const prompt = JSON.stringify(messages)
  if (!prompt.toLowerCase().includes(`request: ${recordedRequest.request}\\n`)) return refusal
  return prompt.includes('You are the qa-validator') ? review : draft
}
