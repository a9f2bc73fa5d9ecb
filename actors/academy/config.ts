// The academy's settings.
import { param } from 'troupe'
import type { InputOf } from 'troupe'

export const config = {
  registration: param.optionOr(
    param.choice('role of self-registered users', ['player', 'developer', 'closed']),
    'player',
  ),
  laptops: param.option(
    param.choice("whether local nodes may message other apps' actors; default: confined", [
      'confined',
      'open',
    ]),
  ),
  entities: param.option(param.text('folder of entity files; default DATA/apps/academy/entities')),
  credits: param.optionOr(param.count('credits of a new user', { min: 0, max: 100_000 }), 100),
  billingMs: param.optionOr(
    param.duration('how often usage is stored and rent is charged', { min: 100, max: 60_000 }),
    10_000,
  ),
  upstream: param.option(param.text('URL of the academy to which an offline node sends its statistics')),
  upstreamToken: param.option(param.secret("a developer's API token for that academy")),
}

export type Config = InputOf<typeof config>
