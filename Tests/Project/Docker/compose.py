"""Runs the services of docker-compose.yml in Buildah's images. Each has a network namespace with its own address."""

import json
import re
import subprocess
import time
from pathlib import Path

import yaml

PATIENCE = 120


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout.strip()


def eventually(condition):
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.3)
    return value


def read_services(variables):
    def substitute(found):
        return "$" if found[0] == "$$" else variables.get(found[1], found[2])

    text = (Path(__file__).parents[3] / "docker-compose.yml").read_text()
    return yaml.safe_load(re.sub(r"\$\$|\$\{(\w+):-(.*?)\}", substitute, text))["services"]


class Service:
    def __init__(self, name, definition, address, hosts, stack):
        self.name = name
        self.definition = definition
        self.address = address
        self.hosts = hosts
        self.log = hosts.with_name(f"{name}.log")
        self.container = output("buildah", "from", "--pull-never", definition.get("image", f"holdfast-{name}"))
        stack.callback(output, "buildah", "rm", self.container)
        self.join_network(stack)
        # Otherwise each command would mount the container's files for itself.
        output("buildah", "mount", self.container)
        with self.log.open("w") as log:
            command = self.inside(*self.command())
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        stack.callback(self.stop)

    def join_network(self, stack):
        output("ip", "netns", "add", self.name)
        stack.callback(output, "ip", "netns", "delete", self.name)
        output("ip", "link", "add", self.name, "up", "type", "veth", "peer", "eth0", "netns", self.name)
        stack.callback(output, "ip", "link", "delete", self.name)
        output("ip", "link", "set", self.name, "master", "compose")
        output("ip", "-netns", self.name, "address", "add", f"{self.address}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            output("ip", "-netns", self.name, "link", "set", device, "up")

    def command(self):
        if "entrypoint" in self.definition:
            return self.definition["entrypoint"] + self.definition.get("command", [])
        image = json.loads(output("buildah", "inspect", self.container))["OCIv1"]["config"]
        return image.get("Entrypoint", []) + self.definition.get("command", image.get("Cmd", []))

    def inside(self, *command):
        variables = {"HOSTNAME": self.definition.get("hostname", self.container)}
        variables |= self.definition.get("environment", {})
        assignments = [f"{name}={value}" for name, value in variables.items()]
        namespaces = ["nsenter", f"--net=/run/netns/{self.name}", "unshare", "--pid", "--mount-proc", "--kill-child"]
        volumes = [f"--volume={self.hosts}:/etc/hosts:ro", f"--volume={self.hosts.with_name('secrets')}:/secrets"]
        # Buildah mounts in any order, so its own /etc/hosts could hide ours.
        run = ["buildah", "run", "--no-hosts", *volumes, self.container]
        return [*namespaces, *run, "env", *assignments, *command]

    def meets(self, condition):
        if condition == "service_completed_successfully":
            assert self.process.wait(PATIENCE) == 0, f"{self.name} has failed"
            return True
        assert self.process.poll() is None, f"{self.name} has ended"
        _, check = self.definition["healthcheck"]["test"]
        return subprocess.run(self.inside("sh", "-c", check), timeout=PATIENCE).returncode == 0

    def stop(self):
        self.process.kill()
        self.process.wait()
        print(f"The log of {self.name}:\n{self.log.read_text()[-1000:]}")


def up(profiles, variables, folder, stack):
    """Starts each service after those that it depends on, and returns them by their names when they are healthy."""
    assert not output("ip", "link", "show", "up"), "this needs namespaces of its own: run scripts/test-docker.sh"
    output("mount", "--mkdir", "--types", "tmpfs", "tmpfs", "/run/netns")
    output("ip", "link", "add", "compose", "up", "type", "bridge")
    stack.callback(output, "ip", "link", "delete", "compose")
    output("ip", "address", "add", "192.0.2.1/24", "dev", "compose")
    definitions = read_services(variables)
    addresses = {name: f"192.0.2.{number}" for number, name in enumerate(definitions, 2)}
    (folder / "secrets").mkdir()
    hosts = folder / "hosts"
    hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in addresses.items()))
    services = {}

    def start(name):
        if name not in services:
            for other, wanted in definitions[name].get("depends_on", {}).items():
                wait(other, wanted["condition"])
            services[name] = Service(name, definitions[name], addresses[name], hosts, stack)
        return services[name]

    def wait(name, condition):
        eventually(lambda: start(name).meets(condition))

    for name, definition in definitions.items():
        if "profiles" not in definition or profiles & set(definition["profiles"]):
            start(name)
    for name in services:
        if "healthcheck" in definitions[name]:
            wait(name, "service_healthy")
    return services
