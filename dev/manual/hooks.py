"""MkDocs hooks that build the site from the repository's Markdown, at the same paths."""

import logging
import os
import posixpath
import re
import subprocess
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parents[2]
JAVADOC = os.environ.get("HOLDFAST_JAVADOC", "")
LINK = re.compile(r"(?<=\]\()[^)\s]+(?=\))|(?<=\]: )\S+$", re.MULTILINE)
FOREIGN_RESOURCE = re.compile(
    r"""<[a-z][^>]*\ssrc=["']?(?:https?:)?//[^>]*>"""
    r"""|<link\s[^>]*href=["']?(?:https?:)?//[^>]*>"""
)

# These pages repeat the terms of the users' pages, and would often outrank them.
SECONDARY = (
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "docs/README.md",
    "docs/decisions/",
    "docs/internals/",
    "docs/protocol/",
    "docs/upgrading",
    "testing/",
)

log = logging.getLogger("mkdocs.hooks")


def on_config(config: MkDocsConfig) -> None:
    if not JAVADOC and config.nav:
        config.nav = [tab for tab in config.nav if "Javadoc" not in tab]


def on_files(files: Files, config: MkDocsConfig) -> None:
    names = repository_files()
    sources: dict[str, list[str]] = {}
    for name in names:
        if name.endswith(".md"):
            text = link_to_source_pages(name, names, sources)
            files.append(File.generated(config, name, content=text))
        elif name.startswith("docs/"):
            files.append(File.generated(config, name, abs_src_path=str(ROOT / name)))
    for target, members in sources.items():
        text = show_sources(target, members)
        files.append(File.generated(config, source_page(target), content=text))
    if JAVADOC:
        add_javadoc(files, config)


def on_page_markdown(markdown: str, page: Page, **_: object) -> None:
    if page.file.src_uri.startswith("sources/"):
        page.meta["search"] = {"exclude": True}
    elif page.file.src_uri.startswith(SECONDARY):
        page.meta["search"] = {"boost": 0.1}


def on_post_page(output: str, page: Page, **_: object) -> None:
    for tag in FOREIGN_RESOURCE.findall(output):
        log.warning("%s loads from another host: %s", page.file.src_uri, tag)


def repository_files() -> list[str]:
    """Lists the files that git does not ignore, including new ones."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
    return sorted({name for name in listed if (ROOT / name).is_file()})


def link_to_source_pages(
    page: str, names: list[str], sources: dict[str, list[str]]
) -> str:
    """Redirects a page's links to source files and folders, and adds these to `sources`."""
    folder = posixpath.dirname(page)

    def redirect(link: re.Match[str]) -> str:
        target = posixpath.normpath(posixpath.join(folder, link[0]))
        if target.startswith("docs/") or target.endswith(".md"):
            return link[0]
        members = [name for name in names if f"{name}/".startswith(f"{target}/")]
        if not members:
            return link[
                0
            ]  # an address, an anchor, or a broken link for MkDocs to report
        sources[target] = members
        return posixpath.relpath(source_page(target), folder or ".")

    return LINK.sub(redirect, (ROOT / page).read_text("utf-8"))


def source_page(target: str) -> str:
    # MkDocs skips folders whose names begin with a dot, such as .github.
    return f"sources/{target.lstrip('.')}.md"


def show_sources(target: str, members: list[str]) -> str:
    text = f"# `{posixpath.basename(target)}`\n\n"
    for name in members:
        language = Path(name).suffix.lstrip(".") or "text"
        content = (ROOT / name).read_text("utf-8").rstrip()
        text += f"`{name}`\n\n````{language}\n{content}\n````\n\n"
    return text


def add_javadoc(files: Files, config: MkDocsConfig) -> None:
    for path in sorted(Path(JAVADOC).rglob("*")):
        # The licenses of Javadoc's scripts are Markdown, but not pages of the manual.
        suffix = ".txt" if path.suffix == ".md" else ""
        if path.is_file():
            name = f"javadoc/{path.relative_to(JAVADOC).as_posix()}{suffix}"
            files.append(File.generated(config, name, abs_src_path=str(path)))
