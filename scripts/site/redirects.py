"""A hook for MkDocs that leads from the earlier address of a page to its present one.

Released programs name pages in their messages, and readers have bookmarks.
"""

import os
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError

MOVED_PAGES: Path = Path(__file__).with_name("moved_pages.txt")
REDIRECT: str = """<!doctype html>
<meta charset="utf-8">
<title>This page has moved</title>
<script>location.replace("{address}" + location.hash)</script>
<p>This page has moved to <a href="{address}">{address}</a>.</p>
"""


def on_post_build(config: MkDocsConfig) -> None:
    for line in MOVED_PAGES.read_text(encoding="utf-8").splitlines():
        if line.startswith("#"):
            continue
        old, new = (Path(config.site_dir, page).with_suffix(".html") for page in line.split())
        if old.exists() or not new.exists():
            raise PluginError(f"{MOVED_PAGES.name} must name a page that is gone, and then one that exists: {line}")
        old.write_text(REDIRECT.format(address=os.path.relpath(new, old.parent)), encoding="utf-8")
