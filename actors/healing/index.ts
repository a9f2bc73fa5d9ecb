// The self-healing loop, anomaly detection and alerts.
export { sendAlert } from './alerts/send.ts'
export { parseAlertTargets } from './alerts/targets.ts'
export { AnomalyDetector, anomalyThreshold, scoreSeries } from './analyze/detector.ts'
export type { Alert, SendOptions, Severity } from './alerts/send.ts'
export type { AlertTarget } from './alerts/targets.ts'
export type { DetectorOptions } from './analyze/detector.ts'
export type { ManagedNode, NodeProvider } from './providers/provider.ts'
