"""Runs pip with this script's arguments, and makes it fail if a response is shorter than its Content-Length.

pip would take a part of an index page for the whole. Before version 25.1, it also reports a part of a package as a wrong
hash or an invalid archive, like a mistake in the requirements.
"""

import http.client
import runpy


class CheckedResponse(http.client.HTTPResponse):
    def read(self, amt: "int | None" = None) -> bytes:
        data = super().read(amt)
        if amt and not data and self.length:
            raise http.client.IncompleteRead(data, self.length)
        return data


http.client.HTTPConnection.response_class = CheckedResponse
runpy.run_module("pip", run_name="__main__", alter_sys=True)
