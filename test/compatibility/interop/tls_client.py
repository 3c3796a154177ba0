"""A write and a read over TLS: tls_client.py PORT CA [CERT], where CERT has the key too."""
import sys

from kazoo.client import KazooClient


def main(port, ca, cert=None):
    client = KazooClient("localhost:" + port, timeout=10, use_ssl=True, ca=ca, certfile=cert, keyfile=cert)
    client.start(10)
    client.create("/kazoo", b"over TLS", ephemeral=True)
    print(client.get("/kazoo")[0].decode())
    client.stop()
    client.close()


main(*sys.argv[1:])
