// Tells the alert targets that a member's proposal needs votes, and later what has come of it.
import { hash } from 'node:crypto'
import { governance } from 'troupe/governance'
import { errorText } from '../../shared/values.ts'
import { AlertSender, alertmanagerRefreshMs } from './alert-sender.ts'
import type { ProposalSummary } from 'troupe/governance'
import type { Alert } from '../../shared/alerts/send.ts'
import type { AlertTarget } from '../../shared/alerts/targets.ts'
import type { Service } from '../service.ts'

const keyOf = (target: AlertTarget): string => hash('sha256', JSON.stringify(target)).slice(0, 8)

/** The error may quote the command's input, so it stays on the proposal's page. */
const executionTexts: Record<string, string> = {
  failed: ', but it was not carried out, because its command failed',
  interrupted: ', but it may not have been carried out, because its node was lost',
}

export class ProposalAlerts {
  readonly #service: Service
  readonly #sender: AlertSender
  #sending: Promise<void> | undefined
  #refreshedMs = 0

  constructor(service: Service) {
    this.#service = service
    this.#sender = new AlertSender(service)
  }

  /** Does not wait, because governance runs in the apps' threads, which may be blocked. */
  start(nowMs: number): void {
    const { config, app } = this.#service
    if (config.alerts.length === 0) return
    if (this.#sending !== undefined) return
    this.#sending = this.#send(nowMs)
      .catch((error: unknown) => {
        if (!app.signal.aborted) this.#service.warn('Cannot announce proposals', errorText(error))
      })
      .finally(() => (this.#sending = undefined))
  }

  async #send(nowMs: number): Promise<void> {
    const { node, store, config } = this.#service
    const announced = await store.records('proposal')
    const listed = await governance(node).list({ status: 'open', limit: Number.MAX_SAFE_INTEGER })
    // A vote on a repair is announced with its incident.
    const open = listed.filter(({ proposer }) => proposer !== 'healing')
    const isRefresh = nowMs - this.#refreshedMs >= alertmanagerRefreshMs
    if (isRefresh) this.#refreshedMs = nowMs
    for (const proposal of open.toReversed()) {
      const told = new Set(announced.get(proposal.id))
      announced.delete(proposal.id)
      for (const target of config.alerts) {
        const isKnown = told.has(keyOf(target))
        if (isKnown && !(isRefresh && target.type === 'alertmanager')) continue
        if ((await this.#sender.send(target, this.#alertOf(proposal))) && !isKnown)
          await store.put('proposal', proposal.id, [...told.add(keyOf(target))])
      }
    }
    for (const [id, told] of announced) {
      const proposal = await governance(node).get(id)
      if (proposal.status === 'open' || /pending|running/.test(proposal.execution?.status ?? '')) continue
      const left: string[] = []
      for (const target of config.alerts.filter((each) => told.includes(keyOf(each))))
        if (!(await this.#sender.send(target, this.#alertOf(proposal)))) left.push(keyOf(target))
      if (left.length < told.length) await store.put('proposal', id, left.length > 0 ? left : undefined)
    }
  }

  #alertOf({ id, kind, title, proposer, status, execution, deadlineMs }: ProposalSummary): Alert {
    const url = this.#service.config.inspectorUrl
    const isOpen = status === 'open'
    const outcome = `Outcome: ${status}${executionTexts[execution?.status ?? 'done'] ?? ''}`
    const state = isOpen ? `The vote closes at ${new Date(deadlineMs).toISOString()}` : outcome
    return {
      id: `proposal-${id}`,
      status: isOpen ? 'firing' : 'resolved',
      title: `Vote on ${id}: ${title}`,
      text: `Proposed by ${proposer}\n${state}`,
      severity: 'info',
      source: 'healing',
      link: url === undefined ? undefined : `${url.replace(/\/$/, '')}/#/proposals?id=${id}`,
      details: { proposal: id, kind, proposer, status },
      labels: { alertname: 'proposal', subject: id, severity: 'info', needs: 'person' },
    }
  }
}
