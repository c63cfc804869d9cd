"""Copies of the program `holdfast` that lack one rule, so that a search can show that it would miss the rule."""

import contextlib
import platform
import re
import struct
import subprocess
from pathlib import Path

import pytest

import holdfast_agents as hf
from holdfast_agents._program import find_program

# `xor eax, eax; ret` and `mov w0, #0; ret`.
RETURN_FALSE = {"x86_64": bytes.fromhex("31c0c3"), "aarch64": bytes.fromhex("00008052c0035fd6")}


def in_script(old, new):
    """The program holds each script as its source spells it, so a copy can have another one of the same length."""

    def change(code):
        assert old in code and len(old) == len(new)
        return code.replace(old, new)

    return change


def always_false(function):
    """Lets a Swift function return false at once. The program must be unoptimised, or the function may be inlined."""

    def change(code):
        symbols = subprocess.run(["nm", find_program()], capture_output=True, text=True, check=True).stdout
        # A mangled name has each identifier behind its length. That of a function ends with F, or FZ if it is static.
        lines = re.findall(rf"^.*{len(function)}{function}.*FZ?$", symbols, re.MULTILINE)
        assert len(lines) == 1, f"the program should have one function {function}: {lines}"
        start, patch = _offset(code, int(lines[0].split()[0], 16)), RETURN_FALSE[platform.machine()]
        return code[:start] + patch + code[start + len(patch) :]

    return change


def _offset(code, address):
    """Finds an address in the segments of a 64-bit ELF file."""
    table, size, count = struct.unpack_from("<Q14xHH", code, 32)
    segments = [struct.unpack_from("<8xQQ8xQ", code, table + size * number) for number in range(count)]
    return next(offset + address - start for offset, start, length in segments if start <= address < start + length)


@contextlib.contextmanager
def mutant_program(folder, change):
    """The default client and all new processes use the changed copy inside this block."""
    (copy := folder / "holdfast").write_bytes(change(Path(find_program()).read_bytes()))
    copy.chmod(0o755)
    original = hf.default_client()
    try:
        with pytest.MonkeyPatch.context() as patch, hf.Client(program=copy) as client:
            patch.setenv("HOLDFAST_PROGRAM", str(copy))
            hf.set_default_client(client)
            yield
    finally:
        hf.set_default_client(original)
        copy.unlink()
