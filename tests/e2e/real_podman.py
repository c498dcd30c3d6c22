"""Runs a real podman service for tests, with its own directory and one small image.

Containers get a network only if podman runs in its own network namespace. So this machine is not changed, and no
registry is contacted.
"""
import io
import os
import pathlib
import shutil
import signal
import subprocess
import tarfile
import tempfile

from system import wait_for

IMAGE = "localhost/small:1"
CONFIGURATION = """[containers]
netns = "none"
log_size_max = 10000
default_ulimits = ["nofile=20000:20000", "nproc=20000:20000"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
exit_command_delay = 20
"""


class RealPodman:
    """close() stops the service, and removes all containers and files."""

    def __init__(self, inside=()):
        self.inside = inside
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-podman-"))
        self.socket = None
        configuration = self.directory / "containers.conf"
        configuration.write_text(CONFIGURATION.replace('"none"', '"bridge"') if inside else CONFIGURATION)
        self.environment = {**os.environ, "CONTAINERS_CONF": str(configuration)}
        self.service = None

    def command(self, *words):
        return [*self.inside, "podman", "--root", str(self.directory / "root"), "--runroot",
                str(self.directory / "run"), "--storage-driver", "vfs", *words]

    def run(self, *words, **options):
        return subprocess.run(self.command(*words), env=self.environment, capture_output=True,
                              timeout=120, **options)

    def trouble(self):
        """Returns in one line why containers cannot run on this machine, or an empty string if they can."""
        if os.geteuid() != 0:
            return "only root may try containers here"
        missing = [one for one in ("podman", "runc", "busybox") if not shutil.which(one)]
        if missing:
            return f"not installed: {', '.join(missing)}"
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w") as tar:
            tar.add(shutil.which("busybox"), "bin/busybox", recursive=False)
            for name in ("sh", "sleep", "head", "tr", "test"):
                link = tarfile.TarInfo(f"bin/{name}")
                link.type, link.linkname = tarfile.SYMTYPE, "busybox"
                tar.addfile(link)
        made = self.run("import", "--change", "VOLUME=/kept", "-", IMAGE, input=packed.getvalue())
        tried = self.run("run", "--rm", IMAGE, "/bin/sh", "-c", "exit 0") if not made.returncode \
            else made
        said = tried.stderr.decode(errors="replace").strip().splitlines()
        return f"podman cannot run a container here: {said[-1:]}" if tried.returncode else ""

    def start(self, socket=None):
        """Starts the service on `socket`, or on the previous socket if none is given."""
        self.socket = pathlib.Path(socket or self.socket)
        with open(self.directory / "service.log", "ab") as log:
            self.service = subprocess.Popen(
                self.command("system", "service", "--time", "0", f"unix://{self.socket}"),
                env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                start_new_session=True, cwd=self.directory)  # conmon leaves a file in its working directory
        wait_for(self.socket.exists, "podman to listen", 30)

    def stop(self):
        """Stops only the service. The containers keep running."""
        self.service.send_signal(signal.SIGKILL)
        self.service.wait()
        self.socket.unlink(missing_ok=True)
        self.service = None

    def close(self):
        if self.service:
            self.stop()
        if shutil.which("podman"):
            self.run("rm", "--all", "--force", "--time", "0")
        shutil.rmtree(self.directory, ignore_errors=True)
