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
CODE = r"^```.*?^```|`[^`]*`"
LINK = re.compile(
    rf"{CODE}|(?P<target>(?<=\]\()[^)\s]+(?=\))|(?<=\]: )\S+$)",
    re.MULTILINE | re.DOTALL,
)
UNDEFINED_LINK = re.compile(r"<code.*?</code>|(\[[^\]<]+\]\[[^\]<]*\])", re.DOTALL)
FOREIGN_RESOURCE = re.compile(
    r"""<(?:link\s[^>]*href=|[a-z][^>]*(?:\s(?:src|srcset|data)=|url\())["']?(?:https?:)?//[^>]*>""",
    re.IGNORECASE,
)
PICTURES = (".gif", ".jpg", ".png", ".svg")

# These pages repeat the terms of the users' pages, and would often outrank them.
SECONDARY = (
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "docs/README.md",
    "docs/decisions/",
    "docs/internals/",
    "docs/protocol/",
    "testing/",
)

log = logging.getLogger("mkdocs.hooks")


def on_config(config: MkDocsConfig) -> None:
    if not JAVADOC and config.nav:
        config.nav = [tab for tab in config.nav if "Javadoc" not in tab]


def on_files(files: Files, config: MkDocsConfig) -> None:
    names = repository_files()
    remove_untracked(files, names)
    sources: dict[str, list[str]] = {}
    for name in names:
        if name.endswith(".md"):
            text = link_to_source_pages(name, names, sources)
            files.append(File.generated(config, name, content=unescape_pipes(text)))
        elif is_copied(name):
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


def on_page_content(html: str, page: Page, **_: object) -> None:
    for link in filter(None, UNDEFINED_LINK.findall(html)):
        log.warning("%s has a link without a definition: %s", page.file.src_uri, link)


def on_post_page(output: str, page: Page, **_: object) -> None:
    for tag in FOREIGN_RESOURCE.findall(output):
        log.warning("%s loads from another host: %s", page.file.src_uri, tag)


def repository_files() -> list[str]:
    """Lists only what git tracks, so that no private file is published."""
    listed = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True)
    return [name for name in listed.split("\0") if (ROOT / name).is_file()]


def remove_untracked(files: Files, names: list[str]) -> None:
    """MkDocs itself adds all files of its docs_dir and custom_dir."""
    tracked = {ROOT / name for name in names}
    for file in list(files):
        path = Path(file.src_dir or "/").resolve() / file.src_uri
        if path.is_relative_to(ROOT / "dev/manual") and path not in tracked:
            files.remove(file)


def is_copied(name: str) -> bool:
    return name.startswith("docs/") or name.endswith(PICTURES)


def unescape_pipes(markdown: str) -> str:
    """In a table's code, GitHub needs a backslash before a pipe, but MkDocs would show it."""

    def in_row(row: re.Match[str]) -> str:
        return re.sub(CODE, lambda code: code[0].replace("\\|", "|"), row[0])

    return re.sub(r"(?m)^\|.*", in_row, markdown)


def link_to_source_pages(
    page: str, names: list[str], sources: dict[str, list[str]]
) -> str:
    """Redirects a page's links to source files and folders, and adds these to `sources`."""
    folder = posixpath.dirname(page)

    def redirect(link: re.Match[str]) -> str:
        target = posixpath.normpath(posixpath.join(folder, link[0]))
        if not link["target"] or is_copied(target) or target.endswith(".md"):
            return link[0]
        members = [name for name in names if f"{name}/".startswith(f"{target}/")]
        if not members:
            # An address, an anchor, or a broken link for MkDocs to report.
            return link[0]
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
        content = (ROOT / name).read_text("utf-8", errors="replace").rstrip()
        text += f"`{name}`\n\n````{language}\n{content}\n````\n\n"
    return text


def add_javadoc(files: Files, config: MkDocsConfig) -> None:
    for path in sorted(Path(JAVADOC).rglob("*")):
        # The licenses of Javadoc's scripts are Markdown, but not pages of the manual.
        suffix = ".txt" if path.suffix == ".md" else ""
        if path.is_file():
            name = f"javadoc/{path.relative_to(JAVADOC).as_posix()}{suffix}"
            files.append(File.generated(config, name, abs_src_path=str(path)))
