#!/usr/bin/env python3
"""After a split, deletes the keys of a cluster that nutcracker.yml routes to another one."""

import argparse
import itertools
import re
import socket
import zlib
from urllib.parse import unquote_to_bytes

import pymemcache
import redis

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("address", help="host:port of the cluster")
parser.add_argument("index", type=int, help="its place among the servers, from 0")
parser.add_argument("count", type=int, help="the number of servers")
parser.add_argument("--delete", action="store_true", help="without it they are only counted")
arguments = parser.parse_args()
if not 0 <= arguments.index < arguments.count:
    parser.error("the index must be below the count")
host, port = arguments.address.rsplit(":", 1)


def is_foreign(key):
    tag = re.match(rb"[^{]*\{([^}]+)\}", key)
    return zlib.crc32(tag[1] if tag else key) % arguments.count != arguments.index


def memcached_keys():
    with socket.create_connection((host, port)) as connection:
        connection.sendall(b"lru_crawler metadump all\r\n")
        for line in connection.makefile("rb"):
            if line == b"END\r\n":
                return
            if not line.startswith(b"key="):
                break
            yield unquote_to_bytes(line.split()[0].removeprefix(b"key="))
    raise SystemExit("the list of Memcached's keys is incomplete")


def drop(protocol, keys, delete):
    foreign, count = filter(is_foreign, keys), 0
    while batch := list(itertools.islice(foreign, 1000)):
        count += len(batch)
        if arguments.delete:
            delete(batch)
    print(f"{count} keys of {protocol}", "deleted" if arguments.delete else "belong elsewhere")


database = redis.Redis(host, int(port))
drop("Redis", database.scan_iter(count=1000), lambda keys: database.unlink(*keys))
cache = pymemcache.Client((host, int(port)), default_noreply=False, allow_unicode_keys=True)
drop("Memcached", memcached_keys(), cache.delete_many)
