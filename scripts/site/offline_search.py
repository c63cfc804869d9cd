"""A hook for MkDocs that lets the search work without a server and without the internet.

Browsers start no web worker from a file: URL, so the theme would load a replacement from a CDN. They do start one from
a blob, for which this hook puts the worker's code into a script.
"""

import json
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig

SCRIPT: str = """if (location.protocol === "file:") {
  const code = new Blob([%s], {type: "text/javascript"});
  window.Worker = class extends Worker {
    constructor() { super(URL.createObjectURL(code)); }
  };
}
"""


def on_post_build(config: MkDocsConfig) -> None:
    site: Path = Path(config.site_dir)
    (worker,) = site.glob("assets/javascripts/workers/search.*.js")
    (script,) = config.extra["polyfills"]
    (site / script).write_text(SCRIPT % json.dumps(worker.read_text(encoding="utf-8")), encoding="utf-8")
