"""Prints the version and the commit of each Swift package of a build. It reads SwiftPM's workspace-state.json."""

import json
import sys


def main() -> None:
    lines: list[str] = []
    for dependency in json.load(sys.stdin)["object"]["dependencies"]:
        # A package that somebody edits has no checkout.
        checkout: dict[str, str] = dependency["state"].get("checkoutState", {})
        version: str = checkout.get("version", "without a version")
        lines.append(f"Swift package: {dependency['subpath']} {version} ({checkout.get('revision', 'edited')[:12]})")
    print("\n".join(sorted(lines, key=str.lower)))


if __name__ == "__main__":
    main()
