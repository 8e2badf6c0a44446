"""Prints a requirements file that another one includes, as one line in hexadecimal.

Usage: read.py PLACE_FILE MAX_BYTES

PLACE_FILE contains the path or URL, which may have credentials, and then one trusted host on each line. The
variables for proxies and CA certificates apply, and so do .netrc and pip's settings for connections.
"""

import ast
import base64
import http.client
import netrc
import os
import ssl
import subprocess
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


def pip_settings() -> "dict[str, str]":
    """Returns the options that pip install would get from pip.conf and PIP_ variables; none without pip."""
    command = [sys.executable, "-I", "-m", "pip", "config", "list"]
    listed = subprocess.run(command, capture_output=True, text=True, check=False).stdout.splitlines()
    settings = {}
    for section in ("global.", "install.", ":env:."):
        for line in listed:
            if line.startswith(section):
                name, _, value = line[len(section) :].partition("=")
                settings[name] = ast.literal_eval(value)
    return settings


def tls_context(url: urllib.parse.SplitResult, pip: "dict[str, str]", trusted: "list[str]") -> ssl.SSLContext:
    context = ssl.create_default_context()
    for file in (pip.get("cert"), os.environ.get("REQUESTS_CA_BUNDLE"), os.environ.get("CURL_CA_BUNDLE")):
        if file and os.path.isfile(file):
            context.load_verify_locations(file)
    if pip.get("client-cert"):
        context.load_cert_chain(pip["client-cert"])
    trusted = trusted + pip.get("trusted-host", "").split() + os.environ.get("UV_INSECURE_HOST", "").split()
    if url.hostname in trusted or f"{url.hostname}:{url.port or 443}" in trusted:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context


def open_place(place: str, *trusted: str) -> IO[bytes]:
    url = urllib.parse.urlsplit(place)
    if url.scheme not in ("http", "https"):
        return open(urllib.parse.unquote(url.path) if url.scheme == "file" else place, "rb")
    request = urllib.request.Request(url._replace(netloc=url.netloc.rpartition("@")[2]).geturl())
    request.add_header("User-Agent", "firesteel")
    login = credentials(url)
    if login:
        request.add_unredirected_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
    pip = pip_settings()
    opener = urllib.request.build_opener(
        urllib.request.HTTPSHandler(context=tls_context(url, pip, list(trusted))),
        urllib.request.ProxyHandler({url.scheme: pip["proxy"]} if pip.get("proxy") else None),
    )
    response: IO[bytes] = opener.open(request, timeout=TIMEOUT_SECONDS)
    return response


def read_up_to(file: IO[bytes], limit: int) -> bytes:
    """Fails if a response was cut off. Python checks its length only if it is read without a limit."""
    content = file.read(limit)
    missing = getattr(file, "length", None)
    if missing and len(content) < limit:
        raise http.client.IncompleteRead(content, missing)
    return content


try:
    with open(sys.argv[1], encoding="utf-8") as place_file, open_place(*place_file.read().split("\n")) as file:
        print("\ncontent:" + read_up_to(file, int(sys.argv[2]) + 1).hex())
except (OSError, ValueError) as error:
    sys.exit(str(error))
except http.client.HTTPException as error:
    sys.exit(repr(error))
