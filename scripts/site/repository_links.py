"""A hook for MkDocs that adds the files which the manual links to, so that each link works in a clone and in the site.

A file outside of docs becomes a page below `repository/`. Source code is shown as a block, and a folder as a list.
"""

import os
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

ROOT: Path = Path(__file__).resolve().parents[2]
DOCS: Path = ROOT / "docs"
# Code is matched first, so that nothing in it passes for a link.
CODE_OR_LINK: re.Pattern[str] = re.compile(r"(`+).*?\1|\]\((?P<path>[^)\s:#]+)(?=[#)])", re.DOTALL)
SHOWN_AS_THEY_ARE: set[str] = {".md", ".html", ".json", ".png", ".svg"}
NOT_SEARCHED: str = "---\nsearch: {exclude: true}\n---\n"


def on_files(files: Files, config: MkDocsConfig) -> Files:
    pending: list[Path] = [DOCS / page.src_uri for page in files.documentation_pages()]
    pending += [ROOT / "CHANGELOG.md", ROOT / "CONTRIBUTING.md"]
    done: set[Path] = set()
    while pending:
        source: Path = pending.pop()
        if source in done or not address(source).endswith(".md"):
            continue
        done.add(source)
        text, targets = with_site_links(source)
        pending += targets
        if page := files.get_file_from_path(address(source)):
            page.content_string = text
        else:
            files.append(File.generated(config, address(source), content=text))
    return files


def address(source: Path) -> str:
    """The path that MkDocs knows a file by."""
    if source.is_relative_to(DOCS) and source.suffix in SHOWN_AS_THEY_ARE:
        return str(source.relative_to(DOCS))
    return f"repository/{source.relative_to(ROOT)}".removesuffix(".md") + ".md"


def with_site_links(source: Path) -> tuple[str, list[Path]]:
    """The page of a file, and the files that it links to."""
    targets: list[Path] = []

    def replace(match: re.Match[str]) -> str:
        if match["path"] is None:
            return match[0]
        target: Path = (source.parent / match["path"]).resolve()
        if not target.exists() or not target.is_relative_to(ROOT):
            return match[0]  # MkDocs reports it.
        targets.append(target)
        return "](" + os.path.relpath(address(target), Path(address(source)).parent)

    return CODE_OR_LINK.sub(replace, markdown(source)), targets


def markdown(source: Path) -> str:
    if source.suffix == ".md":
        return source.read_text(encoding="utf-8")
    top: str = f"{NOT_SEARCHED}# {source.name}\n\nThis is `{source.relative_to(ROOT)}` in the repository.\n\n"
    if source.is_dir():
        names: list[str] = sorted(path.name for path in source.glob("[!._]*") if path.is_file())
        return top + "".join(f"- [{name}]({source.name}/{name})\n" for name in names)
    language: str = source.suffix[1:].replace("yml", "yaml").replace("pml", "promela")
    return f"{top}`````{language}\n{source.read_text(encoding='utf-8').rstrip()}\n`````\n"
