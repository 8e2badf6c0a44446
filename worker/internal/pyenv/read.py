"""Prints a requirements file that another one includes, as one line in hexadecimal.

Usage: read.py PLACE_FILE MAX_BYTES

PLACE_FILE contains the path or URL, which may have credentials. The variables for proxies and CA certificates
apply, and so does .netrc. The configuration files of the installers do not.
"""

import base64
import netrc
import os
import ssl
import sys
import urllib.parse
import urllib.request
from typing import IO

TIMEOUT_SECONDS = 60


def credentials(url: urllib.parse.SplitResult) -> str:
    if url.username is not None:
        return urllib.parse.unquote(f"{url.username}:{url.password or ''}")
    try:
        found = netrc.netrc(os.environ.get("NETRC")).authenticators(url.hostname or "")
    except (OSError, netrc.NetrcParseError):
        return ""
    return f"{found[0]}:{found[2]}" if found else ""


def open_place(place: str) -> IO[bytes]:
    url = urllib.parse.urlsplit(place)
    if url.scheme not in ("http", "https"):
        return open(urllib.parse.unquote(url.path) if url.scheme == "file" else place, "rb")
    request = urllib.request.Request(url._replace(netloc=url.netloc.rpartition("@")[2]).geturl())
    request.add_header("User-Agent", "firesteel")
    login = credentials(url)
    if login:
        request.add_unredirected_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
    context = ssl.create_default_context()
    for name in ("PIP_CERT", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        if os.path.isfile(os.environ.get(name, "")):
            context.load_verify_locations(os.environ[name])
    response: IO[bytes] = urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS, context=context)
    return response


try:
    with open(sys.argv[1], encoding="utf-8") as place_file, open_place(place_file.read()) as file:
        print("\ncontent:" + file.read(int(sys.argv[2]) + 1).hex())
except (OSError, ValueError) as error:
    sys.exit(str(error))
