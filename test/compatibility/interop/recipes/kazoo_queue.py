"""kazoo's LockingQueue. Arguments: hosts, path and what to do.

put PRIORITY=VALUE...  puts these elements
work                   finishes elements until the standard input ends
hold                   takes an element and keeps it

Prints each element that it has finished or holds, a line each.
"""

import logging
import sys
import threading

from kazoo.client import KazooClient


def say(value):
    sys.stdout.write(value.decode() + "\n")
    sys.stdout.flush()


def main():
    hosts, path, task, *elements = sys.argv[1:]
    logging.basicConfig(level=logging.CRITICAL)
    client = KazooClient(hosts=hosts, timeout=4)
    client.start()
    queue = client.LockingQueue(path)
    if task == "put":
        for element in elements:
            priority, value = element.split("=")
            queue.put(value.encode(), int(priority))
    elif task == "hold":
        say(queue.get())
        sys.stdin.read()
    else:
        ended = threading.Event()
        threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
        while not ended.is_set():
            value = queue.get(timeout=0.2)
            if value is not None and queue.consume():
                say(value)
    client.stop()


main()
