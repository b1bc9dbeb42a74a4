"""An application with pymemcache, as its users write it. Prints what it got as JSON."""

import json
import sys

from pymemcache.client.base import Client
from pymemcache.serde import pickle_serde

client = Client(("127.0.0.1", int(sys.argv[1])), serde=pickle_serde)

client.set("user", {"name": "Manish", "age": 25}, expire=3600)
failed = client.set_many({"a": "1", "b": "2"})
value, cas = client.gets("a")
swapped = [client.cas("a", "3", cas), client.cas("a", "4", cas)]
client.set("visits", "0", noreply=False)
for _ in range(10):
    visits = client.incr("visits", 1)

print(
    json.dumps(
        {
            "user": client.get("user"),
            "many": [failed, client.get_many(["a", "b", "missing"])],
            "swapped": swapped,
            "visits": visits,
            "added": client.add("a", "5", noreply=False),
            "deleted": [client.delete("b", noreply=False), client.get("b", "gone")],
            "touched": client.touch("a", 100, noreply=False),
            "items": client.stats()[b"curr_items"],
        }
    )
)
