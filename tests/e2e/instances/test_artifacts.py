"""Tests that agents download, verify, unpack and cache the artifacts of workloads."""
import hashlib
import io
import json
import os
import subprocess
import tarfile
import threading
import zipfile
from unittest import mock

import cluster as harness
from configured import OwnCase
from receiver import Receiver

PROGRAM = b'#!/bin/sh\necho "version $(cat "$MUSTER_ARTIFACTS/version") in $PWD"\nexec sleep 1000\n'


def entry(name, content=b"", **fields):
    made = tarfile.TarInfo(name)
    made.size, made.mode = len(content), 0o755
    for field, value in fields.items():
        setattr(made, field, value)
    return made, io.BytesIO(content)


def tar(*entries, compression="gz"):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode=f"w:{compression}") as archive:
        for one in entries:
            archive.addfile(*one)
    return packed.getvalue()


def release(version, *more, **options):
    return tar(entry("bin/app", PROGRAM), entry("version", version.encode()), *more, **options)


class Artifacts(OwnCase):
    def setUp(self):
        self.server = Receiver()
        self.addCleanup(self.server.close)

    def publish(self, name, content, **keys):
        self.server.answers[f"/{name}"] = lambda handler: handler.answer(200, content)
        return {"url": f"{self.server.root}/{name}", "sha256": hashlib.sha256(content).hexdigest(), **keys}

    def spec(self, *artifacts, **keys):
        return json.dumps({"name": "app", "command": ["$(MUSTER_ARTIFACTS)/bin/app"], "artifacts": artifacts,
                           "stopGracePeriod": "1s", "update": harness.AT_ONCE, **keys})

    def downloads(self, name):
        return [one for one in self.server.requests if one.path == f"/{name}"]

    def cached(self, node="n1"):
        return sorted(file.read_text() for file in self.cluster.nodes[node].data.glob("artifacts/*/version"))

    def printed(self, text):
        return self.wait(lambda: text in (said := self.run_muster("logs", "app").stdout) and said, text)

    def test_archives_and_plain_files_are_available_to_the_command_probe_and_working_directory(self):
        self.begin(1, 0)
        zipped = io.BytesIO()
        with zipfile.ZipFile(zipped, "w") as archive:
            archive.writestr("share/größe.txt", "zip")
        kept = release("kept")
        self.secret("download", "Bearer t0ken\n")
        self.start(self.spec(
            self.publish("app.tar.xz", release("1", compression="xz"),
                         headers={"Authorization": {"secret": "download"}, "X-Site": "a"}),
            self.publish("latest", zipped.getvalue(), unpack=True,
                         headers=[{"name": "X-Key", "value": {"secret": "download"}}]),
            self.publish("kept.tar.gz", kept, unpack=False),
            self.publish("check%2B1", "#!/bin/sh\ntest -f größe.txt\n".encode()),
            workingDir="$(MUSTER_ARTIFACTS)/share", readiness={"exec": {"command": ["$(MUSTER_ARTIFACTS)/check+1"]}}))
        directory, = self.cluster.nodes["n1"].data.glob("artifacts/*")
        self.printed(f"version 1 in {directory}/share\n")
        self.assertEqual((directory / "kept.tar.gz").read_bytes(), kept)
        asked, = self.downloads("app.tar.xz")
        self.assertEqual((asked.headers["Authorization"], asked.headers["X-Site"]), ("Bearer t0ken", "a"))
        self.assertEqual(self.downloads("latest")[0].headers["X-Key"], "Bearer t0ken")
        self.assertNotIn("t0ken", self.cluster.nodes["n1"].log.read_text() + self.muster("workloads", "-o", "json"))

    def test_headers_do_not_follow_a_redirect_to_another_server(self):
        self.begin(1, 0)
        other = self.enterContext(Receiver())
        artifact = self.publish("app.tgz", release("1"), headers={"X-Key": "k"})
        other.answers["/app.tgz"] = self.server.answers["/app.tgz"]
        self.server.answers["/app.tgz"] = lambda handler: handler.answer(302, Location=f"{other.root}/app.tgz")
        self.start(self.spec(artifact))
        self.assertEqual([server.requests[0].headers.get("X-Key") for server in (self.server, other)], ["k", None])

    def begin_with(self, **variables):
        usual = harness.Cluster.environment
        self.enterContext(mock.patch.object(harness.Cluster, "environment", lambda one: {**usual(one), **variables}))
        self.begin(1, 0)

    def test_each_redirect_uses_the_proxy_of_its_scheme_and_host(self):
        plain, secure, near = (self.enterContext(Receiver(address)) for address in ("127.0.0.1",) * 2 + ("127.0.0.2",))
        self.begin_with(http_proxy=plain.root.replace("//", "//u:s3cret@"), ALL_PROXY=secure.root,
                        no_proxy="a.test, 127.0.0.2")
        artifact = self.publish("app.tgz", release("1"))
        first, tls = f"{self.server.root}/first.tgz", self.server.root.replace("http:", "https:")
        plain.answers[first] = lambda handler: handler.answer(302, Location=f"{near.root}/second")
        near.answers["/second"] = lambda handler: handler.answer(302, Location=f"{tls}/third")
        secure.answers[tls.removeprefix("https://")] = lambda handler: handler.answer(403)
        self.cluster.apply(self.spec({**artifact, "url": first}, port=8080, command=[str(self.cluster.hello)],
                                     readiness={"httpGet": {"path": "/readyz"}, "periodSeconds": 0.1},
                                     restart={"initialDelay": "200ms", "maxDelay": "1s"}))
        self.wait(lambda: "403" in self.muster("workloads", "app"), "the refused tunnel")
        self.assertEqual(secure.requests[0].method, "CONNECT")
        self.assertEqual([one.requests[0].headers.get("Proxy-Authorization") for one in (plain, near, secure)],
                         ["Basic dTpzM2NyZXQ=", None, None])

        plain.answers[artifact["url"]] = self.server.answers["/app.tgz"]
        near.answers["/second"] = lambda handler: handler.answer(302, Location=artifact["url"])
        self.wait(lambda: self.cluster.settled("app"), "the instance to be ready")
        self.assertEqual(self.server.requests, [])
        self.assertEqual({one.path for one in plain.requests}, {first, artifact["url"]})  # no probe went to the proxy

    def test_a_download_waits_for_a_proxy_that_refuses_the_password(self):
        proxy = self.enterContext(Receiver())
        self.begin_with(HTTP_PROXY=proxy.root.replace("//", "//u:s3cret@"))
        artifact = self.publish("app.tgz", release("1"))
        proxy.answers[artifact["url"]] = lambda handler: handler.answer(407)
        self.cluster.apply(self.spec(artifact, restart={"initialDelay": "200ms", "maxDelay": "1s"}))
        self.assert_reported_without_password("the proxy requires a valid user and password")
        proxy.answers[artifact["url"]] = self.server.answers["/app.tgz"]
        self.printed("version 1")

    def test_a_malformed_proxy_is_not_quoted(self):
        self.begin_with(http_proxy="http://u:s3cret@127.0.0.1:port")
        self.cluster.apply(self.spec(self.publish("app.tgz", release("1"))))
        self.assert_reported_without_password("the URL of the proxy is not valid")
        self.assertEqual(self.server.requests, [])

    def assert_reported_without_password(self, text):
        shown = self.wait(lambda: text in (said := self.muster("workloads", "app")) and said, text)
        self.assertNotIn("s3cret", shown + self.muster("events") + self.cluster.nodes["n1"].log.read_text())

    def test_a_corrected_url_does_not_wait_for_a_download_that_hangs(self):
        self.begin(1, 0)
        artifact, over = self.publish("app.tgz", release("1")), threading.Event()
        self.addCleanup(over.set)
        self.server.answers["/hangs.tgz"] = lambda _: over.wait()
        self.cluster.apply(self.spec({**artifact, "url": f"{self.server.root}/hangs.tgz"}))
        self.wait(lambda: self.downloads("hangs.tgz"), "the first download")
        self.cluster.apply(self.spec(artifact))
        self.printed("version 1")

    def test_gnu_tar_archives_may_have_sparse_files_and_duplicate_entries(self):
        self.begin(1, 0)
        program = self.write("tree/bin/app", PROGRAM)
        program.chmod(0o755)
        os.link(program, self.here / "tree/bin/same")
        os.truncate(self.write("tree/hole", ""), 2 << 20)
        packed = subprocess.run(["tar", "--sparse", "-cz", "bin", "bin/app", "hole"], cwd=self.here / "tree",
                                check=True, capture_output=True).stdout
        self.start(self.spec(self.publish("app.tgz", packed)))
        hole, = self.cluster.nodes["n1"].data.glob("artifacts/*/hole")
        self.assertEqual(hole.read_bytes(), bytes(2 << 20))

    def test_a_failover_needs_no_download(self):
        self.begin(1, 2)
        self.start(self.spec(self.publish("app.tgz", release("1")), constraints=["role == worker"], data="none"))
        self.wait(lambda: self.cached("n2") == self.cached("n3") == ["1"], "both workers to have it")
        self.assertEqual(self.cached("n1"), [])
        first, = self.cluster.processes("app")
        self.server.answers.clear()
        self.cluster.kill_node(first.node)
        self.wait(lambda: self.cluster.processes("app"), "another node to run it")
        self.assertEqual(len(self.downloads("app.tgz")), 2)

    def test_a_bad_artifact_is_refused_and_the_running_version_stays(self):
        self.begin(1, 0)
        self.start(self.spec(self.publish("good.tgz", release("1")), exclusive=True))
        running = self.wait(lambda: [one for one in self.cluster.processes("app") if one.command == "sleep 1000"],
                            "the script to execute its program")
        outside = self.cluster.nodes["n1"].data / "outside"
        declared = tarfile.TarInfo("zeros")
        declared.size = 1 << 40
        for why, artifact in (
                ("wrong checksum", {**self.publish("sum.tgz", release("2")), "sha256": "0" * 64}),
                ("leaves the directory", self.publish("up.tgz", release("2", entry("../../../outside")))),
                ("leaves the directory", self.publish("root.tgz", release("2", entry(str(outside))))),
                ("lies below a link", self.publish("below.tgz", release(
                    "2", entry("up", type=tarfile.SYMTYPE, linkname=str(outside.parent)), entry("up/outside")))),
                ("is a link that leaves", self.publish("link.tgz", release(
                    "2", entry("up", type=tarfile.SYMTYPE, linkname="bin/../..")))),
                ("archive bomb", self.publish("bomb.tar", declared.tobuf(tarfile.GNU_FORMAT) + bytes(10240))),
                ("no tar or zip", self.publish("page.zip", b"<html>Sign in</html>"))):
            with self.subTest(url=artifact["url"]):
                file = self.write("app.json", self.spec(artifact, exclusive=True))
                self.assertIn(why, self.muster("apply", "--wait", "-f", file, status=1))
                self.assertEqual(self.cluster.processes("app"), running)
        self.assertFalse(outside.exists())
        self.assertEqual(len(list(self.cluster.nodes["n1"].data.glob("artifacts/*"))), 1)

    def test_a_new_url_is_verified_once_although_its_checksum_is_cached(self):
        self.begin(1, 0)
        content = release("1")
        first = self.publish("1.tgz", content)
        self.start(self.spec(first))
        forgotten = self.spec({**self.publish("2.tgz", release("2")), "sha256": first["sha256"]})
        self.assertIn("wrong checksum", self.muster("apply", "--wait", "-f", self.write("a.json", forgotten), status=1))
        self.muster("apply", "--wait", "-f", self.write("a.json", self.spec(self.publish("mirror.tgz", content))))
        self.cluster.stop("n1")
        self.cluster.start("n1").wait_whole()
        before = self.cluster.processes("app")
        self.muster("restart", "app")
        self.wait(lambda: self.cluster.settled("app") and self.cluster.processes("app") != before, "the restart")
        self.assertEqual([len(self.downloads(name)) for name in ("1.tgz", "mirror.tgz")], [1, 1])

    def test_the_cache_is_bounded_and_keeps_what_is_in_use(self):
        self.begin(1, 0, lambda _: "artifacts: {max_bytes: 3MiB}\n")
        padding = bytes(1 << 20)
        for version in "123":
            self.start(self.spec(self.publish(f"{version}.tgz", release(version, entry("padding", padding)))))
            self.printed(f"version {version}")
        self.assertEqual(self.cached(), ["2", "3"])
        file = self.write("app.json", self.spec(self.publish("4.tgz", release("4", entry("padding", padding * 4)))))
        self.assertIn("artifacts.max_bytes, 3MiB", self.muster("apply", "--wait", "-f", file, status=1))
        self.assertIn("3", self.cached())

    def test_artifacts_that_are_unused_for_a_week_are_removed(self):
        self.begin(1, 0)
        for version in "123":
            self.start(self.spec(self.publish(f"{version}.tgz", release(version))))
            self.printed(f"version {version}")
        self.wait(lambda: len(self.cluster.workload("app")["instances"]) == 1, "the older instances to be forgotten")
        self.cluster.stop("n1")
        for file in self.cluster.nodes["n1"].data.glob("artifacts/*/version"):
            if file.read_text() != "2":
                os.utime(file.parent, (1e9, 1e9))
        self.cluster.start()
        self.cluster.wait_for(lambda: self.cached() == ["2", "3"], "the unused old one to be removed", 20, 0.1)

    def test_a_download_is_shown_and_is_tried_again_after_a_failure_of_the_server(self):
        self.begin(1, 0)
        artifact, answers = self.publish("app.tgz", release("1")), threading.Event()
        serve = self.server.answers["/app.tgz"]
        self.server.answers["/app.tgz"] = lambda handler: answers.wait(60) and handler.answer(503)
        self.cluster.apply(self.spec(artifact, restart={"initialDelay": "200ms", "maxDelay": "1s"}))
        self.wait(lambda: f"downloads {artifact['url']}" in self.muster("workloads", "app"), "the download")
        answers.set()
        self.wait(lambda: "status 503" in self.muster("workloads", "app"), "its failure")
        self.server.answers["/app.tgz"] = serve
        self.printed("version 1")
