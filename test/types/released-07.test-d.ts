// Programs of 0.7.0 that must go on compiling.
import type { AppSimulation } from '../../scenarios/testing/app/app-test.ts'
import type { Arena } from '../../scenarios/sim/workloads/story.ts'

declare const service: AppSimulation['service']

service(JSON.parse('"https://pay.example"'), async (request) => Response.json(await request.json()))
service('https://pay.example', (request) => new Response(request.url))
service('tcp://127.0.0.1:7501', (socket) => socket.end())

declare const clusterParts: Pick<Arena, 'plan' | 'cluster' | 'recorder' | 'able' | 'troubles' | 'faults'>
declare const storyParts: Pick<Arena, 'random' | 'isCalm' | 'sleep' | 'ref' | 'flaw'>
export const arena: Arena = { ...clusterParts, ...storyParts }
