"""Tests firesteel.session() with the real PySpark client. Its arguments are those of unittest."""

import concurrent.futures
import contextlib
import json
import os
import subprocess
import sys
import threading
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

import firesteel
import pyspark
from pyspark.sql import SparkSession

CATALOG, ZONE = "spark.firesteel.catalog", "spark.sql.session.timeZone"
PROXY_VARIABLES = ["https_proxy", "HTTPS_PROXY", "http_proxy", "grpc_proxy"]
OTHER_SERVER = "a session on another server or cluster is active"
# The stand-in for clusterctl prints the file that is named after its command.
CLUSTERCTL = '#!/bin/sh\nexec cat "$HOME/$3.json"\n'
CHILD_HAS_PASSED = 7

gateways = subprocess.Popen(
    [sys.executable, Path(__file__).with_name("gateways.py"), "staging", "production", "behind", *PROXY_VARIABLES],
    stdin=subprocess.PIPE,
    stdout=subprocess.PIPE,
)
assert gateways.stdout
ports = json.loads(gateways.stdout.readline())


def respond(command: str, result: Any) -> None:
    Path.home().joinpath(f"{command}.json").write_text(json.dumps(result))


def url_of(name: str) -> str:
    return f"sc://127.0.0.1:{ports[name]}"


def log_in(cluster: str, at: str = "", **more: str) -> None:
    url = url_of(at or cluster)
    variables = {"FIRESTEEL_CONNECT_CLUSTER": cluster, "FIRESTEEL_CONNECT_GATEWAYS": url.removeprefix("sc://")}
    respond("env", {"SPARK_REMOTE": url, "SPARK_CONNECT_AUTHENTICATE_TOKEN": "", **variables, **more})
    servers = [{"id": f"{cluster}/{name}", "service": {"requestedName": name}} for name in ("dev", "prod")]
    respond("connect", {"servers": servers})


def in_thread(function: Callable[..., Any], **options: Any) -> Any:
    """Calls a function in a thread that has exited when this returns."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(function, **options).result()


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{Path.home()}:{os.environ['PATH']}"))
        Path.home().joinpath("clusterctl").write_text(CLUSTERCTL)
        Path.home().joinpath("clusterctl").chmod(0o755)
        properties = {"spark.firesteel.python.project": "packed", "spark.firesteel.python.project.path": "."}
        respond("project", {"properties": properties, "archive": "/a.tar#packed", "attributes": "/b.tar#times"})
        self.enterContext(mock.patch("pyspark.sql.connect.session.SparkSession.addArtifacts"))
        log_in("staging")

    def tearDown(self) -> None:
        with contextlib.suppress(pyspark.errors.PySparkException):
            SparkSession.active().stop()

    def rejects(self, text: str, **options: Any) -> None:
        with self.assertRaisesRegex(firesteel.Error, text):
            in_thread(firesteel.session, **options)


class Sessions(Case):
    def test_other_server_or_cluster(self) -> None:
        spark = in_thread(firesteel.session, server="dev", conf={"spark.remote": url_of("staging") + "/;server=dev"})
        self.assertIs(in_thread(firesteel.session, server="dev"), spark)
        self.rejects(OTHER_SERVER, server="prod")
        self.rejects(OTHER_SERVER)
        self.rejects("spark.remote cannot be set", server="dev", conf={"spark.remote": url_of("production")})
        log_in("production")
        self.rejects(OTHER_SERVER, server="dev")
        self.assertEqual(os.environ["SPARK_REMOTE"], url_of("staging") + "/;server=dev")
        self.assertEqual(spark.conf.get("where"), "staging/dev")

    def test_stop_in_another_thread(self) -> None:
        in_thread(firesteel.session(server="dev").stop)
        os.environ["SPARK_CONNECT_AUTHENTICATE_TOKEN"] = "of-staging"
        log_in("production")
        spark = firesteel.session(server="prod")
        self.assertEqual(spark.conf.get("where"), "production/prod")
        self.assertIs(SparkSession.builder.getOrCreate(), spark)
        self.assertNotIn("SPARK_CONNECT_AUTHENTICATE_TOKEN", os.environ)

    def test_user_of_the_login(self) -> None:
        log_in("staging", USER="ana")
        os.environ.pop("SPARK_USER", None)
        os.environ.pop("USER", None)
        self.assertEqual(firesteel.session().client._user_id, "ana")

    def test_lost_session(self) -> None:
        lost = firesteel.session(server="dev")
        lost.conf.set("lost", "true")
        spark = in_thread(firesteel.session, server="dev", conf={ZONE: "UTC"})
        self.assertEqual((spark.conf.get("where"), spark.conf.get(ZONE)), ("staging/dev", "UTC"))
        self.assertIs(firesteel.session(server="dev"), spark)

    def race(self, requests: list[dict[str, Any]], key: str) -> list[str | None]:
        """Makes all requests at once, and returns the value of a property in each thread's session."""
        barrier = threading.Barrier(len(requests))

        def ask(options: dict[str, Any]) -> str | None:
            barrier.wait()
            try:
                spark = firesteel.session(**options)
            except firesteel.Error:
                return "rejected"
            finally:
                barrier.wait()
            return spark.conf.get(key)

        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
            return list(pool.map(ask, requests))

    def test_servers_at_once(self) -> None:
        got = self.race([{"server": "dev"}, {"server": "prod"}] * 2, "where")
        self.assertIn(got, [["staging/dev", "rejected"] * 2, ["rejected", "staging/prod"] * 2])

    def test_settings_at_once(self) -> None:
        got = self.race([{"conf": {ZONE: "UTC"}}, {"conf": {ZONE: "Asia/Tokyo"}}] * 2, ZONE)
        self.assertIn(got, [["UTC", "rejected"] * 2, ["rejected", "Asia/Tokyo"] * 2])

    def test_settings_in_turn(self) -> None:
        spark = in_thread(firesteel.session, conf={ZONE: "UTC"})
        for zone in "Asia/Tokyo", "Europe/Oslo":
            self.assertIs(firesteel.session(conf={ZONE: zone}), spark)
            self.assertEqual(spark.conf.get(ZONE), zone)
        self.rejects(f"cannot change {ZONE} .* thread MainThread", conf={ZONE: "UTC"})
        self.assertEqual(in_thread(firesteel.session, conf={"spark.shop.mode": True}).conf.get(ZONE), "Europe/Oslo")

    def test_other_project(self) -> None:
        spark = firesteel.session("shop")
        self.assertIs(in_thread(firesteel.session, project=Path("shop").absolute()), spark)
        self.rejects("cannot change the project", project="reports")
        self.assertIs(firesteel.session("reports"), spark)

    def test_other_catalog(self) -> None:
        spark = in_thread(firesteel.session, conf={CATALOG: "sales"})
        self.rejects("team catalog not selected", conf={CATALOG: "finance"})
        self.assertEqual(spark.conf.get(CATALOG), "sales")
        self.assertIs(firesteel.session(conf={CATALOG: "sales"}), spark)

    def test_session_of_other_code(self) -> None:
        for url, is_right in [
            (url_of("production") + "/;server=dev", False),
            (url_of("staging") + "/;server=prod", False),
            (url_of("staging") + "/;server=dev", True),
        ]:
            os.environ.pop("SPARK_REMOTE", None)
            other = in_thread(SparkSession.builder.remote(url).getOrCreate)
            if is_right:
                self.assertIs(firesteel.session(server="dev"), other)
            else:
                self.rejects(OTHER_SERVER, server="dev")
            other.stop()


class Proxies(Case):
    def test_proxy_is_bypassed(self) -> None:
        for name in PROXY_VARIABLES:
            with self.subTest(name), mock.patch.dict(os.environ, {name: f"http://127.0.0.1:{ports['proxy']}"}):
                log_in(name, no_grpc_proxy="127.0.0.1")
                spark = firesteel.session()
                self.assertEqual(spark.conf.get("where"), f"{name}/default")
                self.assertEqual([key for key in os.environ if "proxy" in key.lower()], [name])
                spark.stop()

    def test_gateway_behind_the_proxy(self) -> None:
        os.environ["https_proxy"] = f"http://127.0.0.1:{ports['proxy']}"
        log_in("behind", at="unreachable")
        spark = firesteel.session()
        self.assertEqual(spark.conf.get("where"), "behind/default")
        self.assertIn(ports["unreachable"], json.loads(str(spark.conf.get("proxied"))))


class Forks(Case):
    def test_child(self) -> None:
        spark = firesteel.session(server="dev", conf={ZONE: "UTC"})
        if (child := os.fork()) == 0:
            self.assertIs(firesteel.session(server="dev", conf={ZONE: "UTC"}), spark)
            self.rejects(OTHER_SERVER + ": a forked process", server="prod")
            for conf in {ZONE: "Asia/Tokyo"}, {"spark.shop.mode": "fast"}:
                self.rejects("cannot change .* a forked process", server="dev", conf=conf)
            raise KeyboardInterrupt  # unittest lets it pass, so the child runs its exit handlers
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), CHILD_HAS_PASSED)
        self.assertEqual((spark.conf.get(ZONE), spark.conf.get("exits")), ("UTC", "0"))


try:
    unittest.main(warnings="ignore")
except KeyboardInterrupt:
    sys.exit(CHILD_HAS_PASSED)
