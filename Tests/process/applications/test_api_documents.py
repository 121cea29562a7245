"""The api.yml of an application, converted to JSON for the API explorer."""

from weirtest import *
from weirtest.scripts import LOOPBACK

DESCRIPTION = r"""# comment
"quoted key": 'it''s'
text: |
  one
    two
folded: >-
  one
  two
list:
- a b # comment
- name: x
  in: path
- - 1
inline: {a: [1, 2.5, "x\ty", 'z # no'], b: , c: true}
split: [
  a,
  http://x.y/z]
none:
version: 1.0
'200': -5
"""
UNDERSTOOD = {
    "quoted key": "it's",
    "text": "one\n  two\n",
    "folded": "one two",
    "list": ["a b", {"name": "x", "in": "path"}, [1]],
    "inline": {"a": [1, 2.5, "x\ty", "z # no"], "b": None, "c": True},
    "split": ["a", "http://x.y/z"],
    "none": None,
    "version": "1.0",
    "200": -5,
}


def test_yaml(directory):
    (directory / "a/html").mkdir(parents=True)
    with serving(*LOOPBACK, "--apps-dir", directory) as server:

        def converted(text):
            (directory / "a/api.yml").write_text(text)
            response = server.ask("/app/a/api/json")
            return response.json if response.status == 200 else response.json["error"]["message"]

        equal("YAML as people write it", converted(DESCRIPTION), UNDERSTOOD)
        equal(
            "anchors, merge keys and tags",
            converted("---\na: &x {b: 1, c: 2}\nd: {c: 3, <<: *x}\n200: !!str 5\ne: one\n  two\n"),
            {"a": {"b": 1, "c": 2}, "d": {"c": 3, "b": 1}, "200": "5", "e": "one two"},
        )
        equal("only a comment", converted("# nothing\n"), None)
        aliases = "a0: &a0 text\n" + "".join(f"a{n + 1}: &a{n + 1} [{f'*a{n}, ' * 9}]\n" for n in range(12))
        for text, cause in [
            ("a:\n  b: [1", "api.yml, line 3: did not find"),
            ("a: *x", "unknown anchor"),
            ("[" * 100_000, "nesting"),
            (aliases, "too large"),
        ]:
            message = converted(text)
            check(cause, cause in message, message)
