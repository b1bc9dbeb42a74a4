// A job queue with ioredis in the manner of BullMQ: workers wait for a marker in a sorted set, and
// move jobs from a list of waiting ones to a list of active ones. Prints what was done as JSON.

import { Redis } from "ioredis";

const [port, db] = process.argv.slice(2).map(Number);
const redis = new Redis({ port, host: "127.0.0.1", db });
const jobs = 60;
const workers = 6;
const done = [];

async function work(name) {
  const connection = redis.duplicate();
  // A marker wakes one worker. It is the first to take a job, and then goes on like the others.
  const marker = await connection.bzpopmin("marker", 0);
  for (;;) {
    const job = await connection.brpoplpush("waiting", "active", 0);
    if (job === "end") {
      break;
    }
    await connection.multi().lrem("active", 1, job).incr("completed").exec();
    done.push(job);
  }
  connection.disconnect();
  return `${name} ${marker[1]}`;
}

const running = Array.from({ length: workers }, (_, i) => work(i));
for (let i = 0; i < workers; i++) {
  await redis.zadd("marker", i, `m${i}`);
}
for (let i = 0; i < jobs; i++) {
  await redis.lpush("waiting", `job${i}`);
}
await redis.lpush("waiting", ...Array.from({ length: workers }, () => "end"));
const markers = new Set((await Promise.all(running)).map((line) => line.split(" ")[1]));

const result = {
  completed: Number(await redis.get("completed")),
  different: new Set(done).size,
  markers: markers.size,
  waiting: await redis.llen("waiting"),
  timeout: await redis.blpop("waiting", 0.01),
};
process.stdout.write(`${JSON.stringify(result)}\n`);
redis.disconnect();
