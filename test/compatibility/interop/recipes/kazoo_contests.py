"""kazoo's locks, semaphores and elections, contended for until the standard input ends.

Whoever holds one writes `begin kazoo` and `end kazoo` to its file, to which all clients append. Arguments: hosts, the folder of the files, names of the
contests. In those whose names do not begin with `kazoo-`, the znodes are named as Curator names them.
"""

import functools
import logging
import os
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import NoNodeError
from kazoo.recipe.lock import Lock, Semaphore
from kazoo.retry import KazooRetry

HOLD_S = 0.005
hosts, folder = sys.argv[1:3]
over = threading.Event()


class Recreating:
    """Creates the directory again when the server has removed the empty container."""

    def _inner_acquire(self, *args, **kwargs):
        while True:
            try:
                return super()._inner_acquire(*args, **kwargs)
            except NoNodeError:
                self.assured_path = False


class CuratorLock(Recreating, Lock):
    _NODE_NAME = "-lock-"
    _EXCLUDE_NAMES = ["-lock-"]


class CuratorSemaphore(Recreating, Semaphore):
    pass


class CuratorLatch(CuratorLock):
    _NODE_NAME = "-latch-"
    _EXCLUDE_NAMES = ["-latch-"]


def fail(why):
    sys.stderr.write(why + "\n")
    sys.stderr.flush()
    os._exit(1)


def runner(client, contest):
    """A function that waits for its turn and then calls another one."""
    path = "/contests/" + contest
    if contest.endswith("lock"):
        held = client.Lock(path, "kazoo")
    elif contest == "kazoo-semaphore":
        held = client.Semaphore(path, "kazoo", max_leases=2)
    elif contest == "semaphore":
        held = CuratorSemaphore(client, path + "/leases", "kazoo", max_leases=2)
        held.lock_path = path + "/locks"
    else:
        return client.Election(path, "kazoo").run

    def run(work):
        with held:
            work()

    return run


def contend(contest):
    out = os.open(os.path.join(folder, contest), os.O_WRONLY | os.O_CREAT | os.O_APPEND)

    def hold():
        # One write for each line: lines of several processes do not mix.
        os.write(out, b"begin kazoo\n")
        time.sleep(HOLD_S)
        os.write(out, b"end kazoo\n")

    retry = KazooRetry(max_tries=-1, delay=0.05, backoff=1, max_delay=0.2)
    client = KazooClient(hosts=hosts, timeout=15, connection_retry=retry, command_retry=retry.copy())
    if not contest.startswith("kazoo-"):
        # Its semaphores and elections use this class too.
        client.Lock = functools.partial(CuratorLatch if contest == "latch" else CuratorLock, client)
    client.start()
    client.add_listener(lambda state: state == KazooState.LOST and not over.is_set() and fail(contest + " has lost its session"))
    run = runner(client, contest)
    while not over.is_set():
        run(hold)
    client.stop()


def main():
    logging.basicConfig(level=logging.CRITICAL)
    threading.excepthook = lambda args: fail(repr(args.exc_value))
    threads = [threading.Thread(target=contend, args=[contest]) for contest in sys.argv[3:]]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    over.set()
    for thread in threads:
        thread.join()


main()
