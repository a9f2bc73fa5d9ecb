// A small sales pipeline with generated data, for the demo and the scenario.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const definition = `name: sales
description: Joins orders with customers, redacts and checks them, and loads the result.
tasks:
  orders:
    read: { path: orders.csv }
  customers:
    read: { path: shop.sqlite, table: customers }
  joined:
    inputs: [orders, customers]
    sql: |
      SELECT orders.*, email, zip, country
      FROM orders JOIN customers ON customers.id = customer_id
  redacted:
    inputs: [joined]
    redact:
      columns: { email: hash }
  checked:
    inputs: [redacted]
    check:
      onFailure: reject
      rules:
        - { column: id, notNull: true, unique: true }
        - { column: amount, min: 0 }
  load:
    inputs: [checked]
    write: { path: warehouse.sqlite, table: sales, mode: upsert, key: [id] }
`

/** Writes `sales.yaml`, `orders.csv` and `shop.sqlite`, and returns the definition. Every 50th order is invalid. */
export async function writeSalesSample(folder: string, orders = 100): Promise<string> {
  const { DatabaseSync } = await import('node:sqlite')
  mkdirSync(folder, { recursive: true })
  const lines = ['\uFEFFOrder export;;;;', ';;;;', 'id;customer_id;day;amount;note']
  for (let id = 1; id <= orders; id++) {
    const amount = `${id % 50 === 0 ? '-' : ''}${10 + ((id * 37) % 900)},50`
    lines.push(
      [
        id,
        1 + (id % 20),
        `${1 + (id % 28)}.03.2025`,
        amount,
        id % 3 === 1 ? 'call +1 202 555 0143' : '',
      ].join(';'),
    )
  }
  writeFileSync(join(folder, 'orders.csv'), `${lines.join('\r\n')}\r\n`)
  writeFileSync(join(folder, 'sales.yaml'), definition)
  using database = new DatabaseSync(join(folder, 'shop.sqlite'))
  database.exec(`BEGIN;
    CREATE TABLE IF NOT EXISTS countries (code TEXT PRIMARY KEY, name TEXT);
    CREATE TABLE IF NOT EXISTS customers (id INTEGER PRIMARY KEY, email TEXT, zip TEXT, country TEXT REFERENCES countries);
    INSERT OR IGNORE INTO countries VALUES ('DE', 'Germany'), ('FR', 'France');
    WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < 20)
    INSERT OR IGNORE INTO customers
      SELECT id, 'customer' || id || '@example.com', '0' || (1000 + id), iif(id % 2, 'DE', 'FR') FROM ids;
    COMMIT`)
  return definition
}
