"""An application with redis-py, as its users write it. Prints what it got as JSON."""

import json
import sys

import redis

port, database = map(int, sys.argv[1:])
client = redis.Redis(port=port, db=database, decode_responses=True)

client.set("user:42:name", "Manish")
client.hset("user:42", mapping={"name": "Manish", "age": 25})
client.rpush("notifications:42", "New message!", "Order shipped!")
client.zadd("leaderboard", {"player:1": 1500, "player:2": 2200, "player:3": 1800})

subscriber = client.pubsub(ignore_subscribe_messages=True)
subscriber.subscribe("news")
subscriber.get_message(timeout=10)
client.publish("news", "hello")
message = None
while message is None:
    message = subscriber.get_message(timeout=10)

pipeline = client.pipeline(transaction=False)
for _ in range(100):
    pipeline.incr("visits")
visits = pipeline.execute()

transaction = client.pipeline().set("a", "1").incr("a").get("a").execute()

try:
    client.incr("user:42")
    wrong_type = None
except redis.ResponseError as error:
    wrong_type = str(error)

leaders = client.zrevrange("leaderboard", 0, 1, withscores=True)
print(
    json.dumps(
        {
            "name": client.get("user:42:name"),
            "user": client.hgetall("user:42"),
            "notifications": client.lrange("notifications:42", 0, -1),
            "leaders": [str(int(x)) if isinstance(x, float) else x for row in leaders for x in row],
            "message": [message["channel"], message["data"]],
            "visits": visits[-1],
            "transaction": ["OK" if reply is True else reply for reply in transaction],
            "wrongType": wrong_type,
        }
    )
)
