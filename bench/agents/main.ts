// Pipeline generation beside a single prompt, on 12 easy Chinook tasks, with a model that you serve.
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { publicData } from '../../test/support/public-data.ts'
import { conversation } from './conversation.ts'
import type { Score } from '../../actors/agents/eval/evaluate.ts'
import type { Workloads } from '../standalone.ts'

const tasks = Number(process.env['TROUPE_BENCH_TASKS'] ?? 12)
const runMsMax = 40 * 60_000

export const workloads: Workloads = {
  conversation,
  sleeping: (report) => conversation(report, true),
  async generation(report) {
    const {
      TROUPE_BENCH_MODEL_URL: url,
      TROUPE_BENCH_MODEL: model,
      TROUPE_BENCH_OUTPUT_TOKENS: tokens = 200,
    } = process.env
    const chinook = publicData('chinook/chinook.sqlite')
    if (!url || !model || chinook === undefined)
      throw new Error('Set TROUPE_BENCH_MODEL_URL, TROUPE_BENCH_MODEL and TROUPE_TEST_DATA')
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
    await using node = await startNode({
      apps: ['agents'],
      data: folder.path,
      threads: 0,
      config: {
        gateway: { providers: { bench: { url, models: [model], timeoutMs: 600_000 } } },
        agents: { model, outputTokens: Number(tokens), adversarialCases: 3 },
      },
    })
    const source = { name: 'chinook.sqlite', base64: readFileSync(chinook, 'base64') }
    const signal = AbortSignal.timeout(runMsMax)
    const scores: Score[] = []
    try {
      for await (const item of node.apps.stream('agents eval', { source, tasks }, { signal })) {
        const score = item as Score
        console.error(`agents: ${score.agents}, single prompt: ${score.singlePrompt}: ${score.task}`)
        if (scores.push(score) === tasks) break
      }
    } catch (error) {
      if (!signal.aborted) throw error
    }
    for (const [peer, field] of [
      ['troupe', 'agents'],
      ['single prompt', 'singlePrompt'],
    ] as const) {
      for (const metric of ['correct', 'wrong', 'failed']) {
        const value = scores.filter((score) => score[field] === metric).length
        report({ peer, metric, value, unit: `of ${scores.length} finished tasks` })
      }
    }
  },
}
