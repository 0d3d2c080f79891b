// The KafkaJS programs of python/everyday: everyday.js BOOTSTRAP PROGRAM [--fixed]

import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'

const [bootstrap, program, option] = process.argv.slice(2)
const isFixed = option === '--fixed'
// klamm must recognize a producer without the default client id.
const clientId = program.startsWith('send-') ? 'shop' : undefined
const kafka = new kafkajs.Kafka({ clientId, brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING })
const consumers = []

async function consume(groupId, subscription, eachMessage) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200, heartbeatInterval: 300 })
  await consumer.connect()
  await consumer.subscribe(subscription)
  await consumer.run({ eachMessage })
  consumers.push(consumer)
}

async function connectProducer(idempotent = false) {
  const producer = kafka.producer({ idempotent, retry: { retries: 1000, initialRetryTime: 100, maxRetryTime: 200 } })
  await producer.connect()
  return producer
}

async function expectCount(received, count) {
  const deadline = Date.now() + (isFixed ? 30_000 : 4000)
  while (received.length < count && Date.now() < deadline) await sleep(50)
  await Promise.all(consumers.map(consumer => consumer.disconnect()))
  process.exit(received.length === count ? 0 : 1)
}

const programs = {
  async relay() {
    const producer = await connectProducer()
    await consume('relay', { topic: 'in', fromBeginning: true }, async ({ message }) => {
      const result = producer.send({ topic: 'out', messages: [{ value: message.value }] })
      // KafkaJS commits a record once its handler has returned.
      if (isFixed) await result
    })
  },

  async 'send-order'() {
    const producer = await connectProducer(isFixed)
    await producer.send({ topic: 'orders', acks: isFixed ? -1 : 1, messages: [{ value: 'tea' }] })
    await producer.disconnect()
  },

  async 'send-to-two-topics'() {
    const producer = await connectProducer(isFixed)
    await producer.sendBatch({ topicMessages: ['orders', 'audit'].map(topic => ({ topic, messages: [{ value: 'tea' }] })) })
    await producer.disconnect()
  },

  async 'from-beginning'() {
    const received = []
    await consume('billing', { topic: 'orders', fromBeginning: isFixed }, async record => received.push(record))
    await expectCount(received, 1)
  },

  async 'two-topics'() {
    const [topics, received] = [['orders', 'payments'], []]
    for (const topic of topics) {
      await consume(isFixed ? topic : 'billing', { topic, fromBeginning: true }, async record => received.push(record))
    }
    const producer = await connectProducer()
    for (const topic of topics) await producer.send({ topic, messages: [{ value: 'a' }] })
    await expectCount(received, 2)
  },
}

await programs[program]()
