// Colours the status of an incident or an event of its timeline.
import { Badge } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Tone } from 'troupe/inspector'

const tones: readonly (readonly [Tone, readonly string[]])[] = [
  ['good', ['resolved', 'verified']],
  ['bad', ['escalated', 'failed', 'harmful', 'undo-failed']],
  ['warn', ['open', 'detected', 'voting', 'proposed', 'rejected', 'ineffective', 'interrupted']],
  ['neutral', ['dismissed', 'cancelled']],
]

export function StatusBadge({ status }: { status: string }): ReactNode {
  return <Badge tone={tones.find(([, names]) => names.includes(status))?.[0] ?? 'info'}>{status}</Badge>
}
