"""Asks for changes of members, one after the other, and prints every answer; see reconfig.test.ts."""
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import ZookeeperError


def play(client, step):
    if step.startswith("auth "):
        return client.add_auth("digest", step[5:])
    if step == "get":
        data, stat = client.get("/zookeeper/config")
    else:
        joining, leaving, members, version = step.split("|")
        data, stat = client.reconfig(joining or None, leaving or None, members or None, int(version))
    print(data.decode())
    print(f"czxid={stat.czxid:x} mzxid={stat.mzxid:x} pzxid={stat.pzxid:x} ctime={stat.ctime}")
    print("versions", stat.version, stat.cversion, stat.aversion)
    print(stat.dataLength == len(data))


def main(port, *steps):
    client = KazooClient("127.0.0.1:" + port, timeout=30)
    client.start(30)
    for step in steps:
        print("#", step)
        try:
            play(client, step)
        except ZookeeperError as error:
            print(type(error).__name__, error.code)
    client.stop()
    client.close()


main(*sys.argv[1:])
