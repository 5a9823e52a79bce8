"""A receiver of webhooks that follows docs/guides/api.md#webhooks: it verifies signatures and drops repeated ids."""

from __future__ import annotations

import base64
import contextlib
import hmac
import json

from api_nodes import WebServer
from fleet.checks import Row, check


class Webhooks:
    """Each registration has its own secret, which tells its deliveries from late ones of earlier registrations."""

    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self.server = WebServer(cleanup.callback)
        self.count = 0
        self.secret = ""
        self.ids: set[str] = set()
        #: The batch's state according to the latest registration; empty until that is delivered.
        self.state = ""

    def registration(self, path: str) -> Row:
        """The body of a request that registers a new webhook."""
        self.count += 1
        self.secret, self.state = f"secret-number-{self.count:04}", ""
        return {"url": f"{self.server.url}/{path}", "secret": self.secret}

    def has_arrived(self) -> bool:
        """Whether the latest registration has been delivered."""
        while not self.state and not self.server.posts.empty():
            sent, body = self.server.posts.get()
            headers = {name.lower(): value for name, value in sent.items()}
            signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
            signature = base64.b64encode(hmac.digest(self.secret.encode(), signed, "sha256")).decode()
            if headers["webhook-signature"] == f"v1,{signature}":
                check(headers["webhook-id"] not in self.ids, "a new webhook has the id of an earlier one")
                self.ids.add(headers["webhook-id"])
                self.state = json.loads(body)["data"]["state"]
        return bool(self.state)
