// Runs a typical test with KafkaJS for each line of stdin.

import readline from 'node:readline'
import kafkajs from 'kafkajs'

const topic = 'typical'
const kafka = new kafkajs.Kafka({ brokers: process.argv[2].split(','), logLevel: kafkajs.logLevel.NOTHING })

for await (const line of readline.createInterface({ input: process.stdin })) {
  const [ending, groupId] = line.split(' ')
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [0, 1].map(partition => ({ partition, value: 'a' })) })
  await producer.disconnect()
  const consumer = kafka.consumer({ groupId })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const { partition, message } = await new Promise(resolve => {
    consumer.run({ autoCommit: false, eachMessage: async received => resolve(received) })
  })
  if (ending !== 'keep') {
    await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
    await consumer.disconnect()
  }
  console.log('done')
}
