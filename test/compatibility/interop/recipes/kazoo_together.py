"""kazoo's barriers, counter and lock.

Lines of the standard input tell what to do, and each is answered with a line when it is done: `set PATH`, `wait PATH`, which prints whether the
barrier has fallen in 100 ms, `enter PATH SIZE`, `leave`, `add PATH TIMES`, which prints the number, and `lock PATH`,
which takes and releases a lock with the same object each time and prints the name of its error, if any. Argument: hosts.
"""

import logging
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException


def main():
    logging.basicConfig(level=logging.CRITICAL)
    client = KazooClient(hosts=sys.argv[1], timeout=10)
    client.start()
    barrier = None
    locks = {}
    for line in sys.stdin:
        what, *words = line.split()
        answer = what
        if what == "set":
            client.Barrier(words[0]).create()
        elif what == "wait":
            answer = str(client.Barrier(words[0]).wait(0.1)).lower()
        elif what == "enter":
            barrier = client.DoubleBarrier(words[0], int(words[1]))
            barrier.enter()
        elif what == "leave":
            barrier.leave()
        elif what == "lock":
            try:
                with locks.setdefault(words[0], client.Lock(words[0])):
                    pass
            except KazooException as error:
                answer = type(error).__name__
        else:
            counter = client.Counter(words[0])
            for _ in range(int(words[1])):
                counter += 1
            answer = counter.value
        print(answer, flush=True)
    client.stop()


main()
