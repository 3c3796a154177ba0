"""A member of kazoo's Party, of its ShallowParty, and of a group of Curator's.

Lines of the standard input tell what to do: `list` prints the members of each as JSON, `leave` and `join` do that. Argument: hosts.
"""

import json
import logging
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import NoNodeError
from kazoo.recipe.party import Party
from kazoo.retry import KazooRetry


class GroupMember(Party):
    """A member like Curator's GroupMember: the znode's name is the id, and the parent may be a container.

    kazoo's Party creates its parent only once, but the server removes a container whenever it is empty.
    """

    _NODE_NAME = ""

    def __init__(self, client, path, identifier):
        Party.__init__(self, client, path, identifier)
        self.create_path = path + "/" + identifier

    def _inner_join(self):
        while True:
            try:
                return super()._inner_join()
            except NoNodeError:
                self.ensured_path = False

    def _get_children(self):
        try:
            return super()._get_children()
        except NoNodeError:
            return []


def main():
    logging.basicConfig(level=logging.CRITICAL)
    retry = KazooRetry(max_tries=-1, delay=0.05, backoff=1, max_delay=0.2)
    client = KazooClient(hosts=sys.argv[1], timeout=10, connection_retry=retry, command_retry=retry.copy())
    client.start()
    parties = {
        "party": client.Party("/party", "python"),
        "shallow": client.ShallowParty("/shallow", "python-1"),
        "group": GroupMember(client, "/group", "python"),
    }
    for party in parties.values():
        party.join()
    for line in sys.stdin:
        if line.strip() == "list":
            print(json.dumps({name: sorted(party) for name, party in parties.items()}), flush=True)
        else:
            for party in parties.values():
                getattr(party, line.strip())()
    client.stop()


main()
