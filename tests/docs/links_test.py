#!/usr/bin/python3 -B
"""Runs links.py on small trees."""

import subprocess
import tempfile
import unittest
from pathlib import Path


class LinksTest(unittest.TestCase):
    def check(self, readme):
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory)
            (root / "docs").mkdir()
            (root / "docs/page.md").write_text("# Page\n\n## Full disks, `df`\n\n```\n# comment\n```\n")
            (root / "docs/run.sh").touch()
            (root / "README.md").write_text(readme)
            done = subprocess.run([Path(__file__).with_name("links.py"), root], capture_output=True, check=False)
            return done.returncode, done.stdout.decode()

    def test_accepts_what_exists(self):
        text = "[a](docs/page.md) [b](docs/page.md#full-disks-df) `./docs/run.sh --all` `run.sh` `docs/NAME.md` `a/b`"
        self.assertEqual(self.check(text), (0, "checked 2 pages\n"))

    def test_names_what_is_missing(self):
        for text, missing in (
            ("[a](docs/gone.md)", "docs/gone.md"),
            ("[a](docs/page.md#comment)", "docs/page.md#comment"),
            ("`gone.h`", "gone.h"),
            ("`un.sh`", "un.sh"),
            ("`docs/README.md`", "docs/README.md"),
            ("```sh\n./docs/gone --all\n```", "./docs/gone"),
        ):
            result = self.check(f"[a](docs/page.md)\n{text}\n")
            self.assertEqual(result, (1, f"README.md: {missing} does not exist\n"))

    def test_requires_a_link_to_every_page(self):
        self.assertEqual(self.check(""), (1, "README.md: no link to docs/page.md\n"))


if __name__ == "__main__":
    unittest.main()
