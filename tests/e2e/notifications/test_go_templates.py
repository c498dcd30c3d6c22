"""`muster alerts render` renders Go templates as Alertmanager's `amtool template render` does."""
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import tempfile
import unittest

import cluster as harness

Json = dict[str, object]
DEBIAN_DEFAULTS = "/usr/share/prometheus/alertmanager/*.tmpl"  # Debian's amtool has no built-in templates


def alert(status: str, starts: str, ends: str, labels: dict[str, str], annotations: dict[str, str]) -> Json:
    return {"status": status, "labels": {"alertname": "DiskFull", "job": "node", **labels}, "annotations": annotations,
            "startsAt": starts, "endsAt": ends, "fingerprint": "9f3c01d2" + starts[5:7],
            "generatorURL": "http://prometheus.example:9090/graph?g0.expr=up+%3D%3D+0&g0.tab=1"}


NEVER = "0001-01-01T00:00:00Z"
ALERTS = [
    alert("firing", "2026-03-01T09:05:07.25Z", NEVER, {"instance": "db-1:9100", "severity": "critical", "AZ": "b"},
          {"summary": "disk <b>\"full\"</b> & it's 99.5% + rising", "runbook": "javascript:alert(1)"}),
    alert("resolved", "2025-12-31T23:59:59+05:30", "2026-01-02T00:00:00.000123Z",
          {"instance": "größe-ÄÖ", "severity": "warning"}, {"summary": "磁盘已满 🔥\n\tsecond line", "color": "#c00"}),
    alert("firing", "2024-02-29T00:00:00-08:00", NEVER, {"instance": "web_2.example"}, {}),
]
MIXED: Json = {"receiver": "team a/b", "status": "firing", "alerts": ALERTS, "groupLabels": {"alertname": "DiskFull"},
               "commonLabels": {"alertname": "DiskFull", "job": "node"}, "commonAnnotations": {"b": "x y", "a": "<z>"},
               "externalURL": "https://alerts.example"}
RESOLVED: Json = {**MIXED, "status": "resolved", "alerts": ALERTS[1:2], "commonLabels": {"alertname": "DiskFull"}}

# The expressions that produce a value of each type. <TYPE> stands for any value of that type. The first expression of
# each type ends the recursion.
EXPRESSIONS = {
    "string": ['$.Receiver', '$.Status', '$.ExternalURL', '""', r'"a\tb\u00e9\x41\101\"\\"', '`raw "}}" \\n`',
               '"MiXed case_word it\'s 2nd a.b"', '"mailto:a@b.example"', '"/a b?c=d&e=%41%zz#f"', '"12px solid red"',
               '<alert>.Status', '<alert>.GeneratorURL', '<alert>.Fingerprint', '<labels>.instance', '<labels>.absent',
               '<alert>.Annotations.summary', '<alert>.Annotations.runbook', '(index <labels> "job")',
               '(toUpper <string>)', '(<string> | toLower)', '(title <string>)', '(<strings> | join <string>)',
               '(reReplaceAll <pattern> <replacement> <string>)', '(print <any> <any> <any>)', '(println <any> <any>)',
               '(printf "<%<flags><text verb>>" <string>)', '(printf "%<flags><int verb>" <int>)',
               '(printf "%<flags><float verb>" <float>)', '(printf "%<flags>v|%T" <any> <any>)',
               '(printf <odd format> <int> <string>)', '(printf "%<flags><text verb>" <strings>)',
               '(html <any>)', '(js <string>)', '(urlquery <string> <int>)', '(slice "abcdef" 1 4)',
               '(or <string> <string>)', '(and <string> <string>)', '(<time>.Format "<layout> <layout>,<layout>")',
               '<duration>.String', '<time>.Month.String'],
    "int": ["7", "0", "-3", "0x1F", "0o17", "017", "0b101", "1_000", "'a'", r"'\n'", "'é'", "+9223372036854775807",
            "(len <string>)", "(<labels> | len)", "(len <alerts>)", "<time>.Unix", "<time>.UnixMilli", "<time>.Year",
            "<time>.YearDay", "<time>.Hour", "<time>.Nanosecond", "<duration>.Milliseconds"],
    "float": ["1.5", "0.0", "-.25", "1e6", "123456.789", "1e-7", "2.5e21", "0x1p-2", "99.995", "<duration>.Seconds",
              "<duration>.Minutes", "<duration>.Hours"],
    "bool": ["true", "false", "(not <any>)", "(eq <string> <string> <string>)", "(ne <int> <int>)",
             "(<order> <int> <int>)", "(<order> <float> <float>)", "(<order> <string> <string>)",
             "(and <bool> <bool>)", "(<bool> | or <bool> <bool>)", "(match <pattern> <string>)", "<time>.IsZero",
             "(<time>.Before <time>)", "(<time>.After <time>)", "(<time>.Equal <time>)", "(gt <duration> 60)"],
    "time": ["<alert>.StartsAt", "<alert>.StartsAt", "<alert>.EndsAt", "<time>.UTC", "<alert>.StartsAt.Local",
             "(<time>.Add <span>)", "(<time>.AddDate 1 13 -40)", "(<time>.Round <span>)", "(<time>.Truncate <span>)",
             "(<time>.In <alert>.StartsAt.Location)"],
    "duration": ["(<alert>.StartsAt.Sub <alert>.StartsAt)", "(<time>.Sub <time>)", "(<duration>.Round <span>)",
                 "(<duration>.Truncate <span>)", "((index $.Alerts 0).StartsAt.Add <span> | <alert>.StartsAt.Sub)"],
    "alert": ["(index $.Alerts 0)", "(index $.Alerts 1)", "(index $.Alerts 2)", "(index $.Alerts.Firing 1)"],
    "alerts": ["$.Alerts", "$.Alerts.Firing", "$.Alerts.Resolved", "(slice $.Alerts 1)", "(slice $.Alerts 1 1)"],
    "labels": ["$.CommonLabels", "$.GroupLabels", "$.CommonAnnotations", "<alert>.Labels", "<alert>.Annotations",
               "(<labels>.Remove <strings>)"],
    "strings": ['(stringSlice "job" "severity")', "stringSlice", "<labels>.Names", "<labels>.Values",
                "<labels>.SortedPairs.Names", "(stringSlice <string> <string>)"],
    "any": ["<string>", "<string>", "<string>", "<int>", "<float>", "<bool>", "<time>", "<duration>", "<labels>",
            "<strings>", "<alert>", "<labels>.SortedPairs", "<time>.Weekday", "(safeHtml <string>)", "1+2i"],
}
WORDS = {
    "order": ["lt", "le", "gt", "ge"],
    "span": ["28800e9", "1000000000", "-3600000000000", "1500", "2500000", "0", "60e9"],
    "pattern": ['":[0-9]+$"', '"^(.)(.*)$"', '"[aeiou]*"', '""', r'`(?P<word>\w+)\s`', '"(?i)DISK|(x)?é"', r'`\b`'],
    "replacement": ['""', '"$1"', '"${2}_$1"', '"[$0]"', '"$word$$ $ ${x"', '"$1x-"'],
    "flags": ["", "", "", "8", "-8", "08", "+", " ", ".2", "9.3", "+012.4", "-+7.0"],
    "text verb": ["s", "v", "q", "x", "X", "d"],
    "int verb": ["d", "v", "x", "X", "o", "O", "b", "c", "q", "U", "s"],
    "float verb": ["f", "v", "e", "E", "g", "G", "d"],
    "odd format": ['"%d"', '"%d %s %v"', '"%[2]q %[1]d"', '"%[3]d %"', '"100%% %#x %#v"', '"%#o %#q"', '"%z % #x"'],
    "layout": ["2006-01-02", "15:04:05", "Jan _2 06", "Monday January 2", "3:4:5PM", "03pm", "MST", "Z07:00", "-0700",
               "-07", "05.000", "05.999999", "002 __2", "Month 1", "Mon_2006", "Z07:00:00"],
}
TEXTS = ["a", " ", "\n  b \n", "} { ", "é: ", "\t"]
MARKUP = ["<p>@</p>", "a < b @", '<td title="@">', "<td title='x @'>", '<a href="@">',
          '<a href="/x/@?q=@#@">', "<img SRC='http://h.example/?a=1&amp;b=@'>", '<p style="color: @; margin: 0">',
          "<p style=\"background: url('@')\">", "<title>a<b @</title>", "<!-- @ -->", "<textarea>@</textarea>",
          '<style>/* note */ p { font: "@"; top: @ }</style>', '<!DOCTYPE html><br/><p data-url="@" hidden>']


class Generator:
    """Generates templates that Go 1.19 and Alertmanager 0.25 can render with MIXED."""

    def __init__(self, seed: int, html: bool) -> None:
        self.rng, self.html, self.names = random.Random(seed), html, 0

    def fill(self, text: str, depth: int = 3) -> str:
        def choose(found: re.Match[str]) -> str:
            if found[1] in WORDS:
                return self.rng.choice(WORDS[found[1]])
            if found[1] not in EXPRESSIONS:
                return found[0]
            return self.fill(self.rng.choice(EXPRESSIONS[found[1]][:None if depth > 0 else 1]), depth - 1)
        return re.sub(r"<([a-z ]+)>", choose, text)

    def action(self, text: str) -> str:
        return self.rng.choice(["{{", "{{ ", "{{- ", "{{\n"]) + self.fill(text) + self.rng.choice(["}}", " }}", " -}}"])

    def output(self) -> str:
        if not self.html:
            return self.action("<any>")
        # Generates no < or > in CSS, and no empty value for an unquoted attribute. muster and Go versions later than
        # amtool's refuse both.
        markup = self.rng.choice(MARKUP)
        values = ['"#c00"', '"a;b"', "<int>", "$.Receiver"] if "style" in markup else ["<any>", "<string> | urlquery"]
        if self.rng.random() < 0.1:
            markup, values = "<td title=@>", ['print "x" <any>']
        return re.sub("@", lambda _: self.action(self.rng.choice(values)), markup)

    def block(self, depth: int) -> str:
        return "".join(self.statement(depth) + self.rng.choice(TEXTS) for _ in range(self.rng.randint(1, 3)))

    def statement(self, depth: int) -> str:
        if depth == 0 or self.rng.random() < 0.3:
            return self.output()
        self.names += 1
        name = f"$v{self.names}"
        actions = self.rng.choice([
            ["if <any>", "", "end"],
            ["if <bool>", "", "else if <bool>", "", "else", "", "end"],
            [f"with {name} := <any>", ".", name, "", "else", name, "end"],
            ["range <alerts>", ".Labels.instance", "", "else", "", "end"],
            [f"range $key, {name} := <labels>", "$key", "", name, "end"],
            [f"range {name} := <labels>.SortedPairs", ".Name", "if <bool>", "continue", "end", name + ".Value", "end"],
            ["range $index, $_ := <strings>", "", "if eq $index 1", "break", "end", ".", "end"],
            [f"{name} := <any>", "range <strings>", f"{name} = print {name} .", "end", name],
            [f"{name} := 1", "if true", f"{name} := <int>", "", "end", name],
            [f'block "t{self.names}" $', "", "end", f'template "t{self.names}" $'],
        ])
        comment = self.rng.choice(["", "", "{{/* }} */}}", " {{- /* a\nb */ -}} "])
        return comment + "".join(self.action(one) if one else self.block(depth - 1) for one in actions)


class RenderCase(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-templates-"))
        self.addCleanup(shutil.rmtree, self.directory)
        self.data, self.file = self.directory / "data.json", self.directory / "own.tmpl"
        self.data.write_text(json.dumps(MIXED))
        self.file.write_text("")

    def run_program(self, *words: object) -> subprocess.CompletedProcess[bytes]:
        return subprocess.run([str(word) for word in words], capture_output=True, timeout=60 * harness.SCALE,
                              env={**os.environ, "TZ": "Asia/Tokyo"})

    def render(self, text: str, html: bool = False) -> subprocess.CompletedProcess[bytes]:
        return self.run_program(harness.binary("muster", "MUSTER_BINARY"), "alerts", "render", "--template-text", text,
                                "--template", self.file, "--data", self.data, *(["--html"] if html else []))


@unittest.skipUnless(shutil.which("amtool"), "amtool (package prometheus-alertmanager) is not installed")
class ComparedWithAmtool(RenderCase):
    def compare(self, text: str, html: bool = False, fails: bool = False) -> None:
        theirs = self.run_program("amtool", "template", "render", f"--template.text={text}",
                                  f"--template.glob={DEBIAN_DEFAULTS}", f"--template.glob={self.file}",
                                  f"--template.data={self.data}",
                                  "--template.type=" + ("html" if html else "text"))
        ours = self.render(text, html)
        self.assertEqual((theirs.returncode != 0, ours.returncode != 0), (fails, fails),
                         f"{text}\namtool: {theirs.stderr!r}\nmuster: {ours.stderr!r}")
        self.assertEqual(ours.stdout, theirs.stdout, text)

    def test_generated_texts_render_the_same(self) -> None:
        for seed in range(150):
            with self.subTest(seed=seed):
                self.compare(Generator(seed, html=False).block(3))

    def test_generated_html_is_escaped_the_same(self) -> None:
        for seed in range(60):
            with self.subTest(seed=seed):
                self.compare(Generator(seed, html=True).block(2), html=True)

    def test_default_templates_render_the_same_also_when_their_parts_are_redefined(self) -> None:
        names = {"slack": "title username fallback callbackid pretext titlelink iconemoji iconurl text footer",
                 "pagerduty": "description client clientURL", "opsgenie": "message description source",
                 "wechat": "message to_user to_party to_tag agent_id", "pushover": "title message url",
                 "victorops": "state_message entity_display_name monitoring_tool", "sns": "subject message",
                 "telegram": "message", "discord": "title message", "webex": "message", "email": "subject"}
        text = '{{ template "pagerduty.default.instances" .Alerts }}' + "".join(
            f'|{{{{ template "{kind}.default.{name}" . }}}}' for kind in names for name in names[kind].split())
        redefined = "".join(f'{{{{ define "{name}" }}}}own {name}{{{{ end }}}}'
                            for name in ("__subject", "__alertmanagerURL", "__text_alert_list", "slack.default.title"))
        for data in MIXED, RESOLVED:
            for definitions in "", redefined, '{{ define "__subject" }} {{ end }}':
                self.data.write_text(json.dumps(data))
                self.file.write_text(definitions)
                self.compare(text)
                self.compare(text, html=True)

    def test_faulty_templates_fail_in_both(self) -> None:
        for text in ("{{", "{{ }}", "{{ end }}", "{{ if 1 }}", "{{ .Absent }}", "{{ absent }}", "{{ $x }}", "{{ 08 }}",
                     "{{ nil }}", '{{ "a" "b" }}', "{{ 1 | 2 }}", "{{ break }}", '{{ template "absent" }}', "{{ (1 }}",
                     '{{ eq 1 "1" }}', "{{ lt 1 1.5 }}", "{{ len 1 }}", "{{ index .Alerts 3 }}", "{{ toUpper 1 }}",
                     "{{ range .Status }}{{ end }}", '{{ match "(" "" }}', "{{ .Alerts.Firing.Firing }}",
                     '{{ slice "abc" 2 1 }}', "{{ .Status 1 }}", "{{ .CommonLabels.a-b }}", r'{{ "\q" }}',
                     '{{ define "a" }}1{{ end }}{{ define "a" }}2{{ end }}', '{{ join "," .Alerts }}',
                     "{{/* a */ }}"):
            self.compare(text, fails=True)
        for text in '<a href="{{ .Status }}', "<!-- a", "<a b=c'd>", "<style>":
            self.compare(text, html=True, fails=True)


class NewerThanDebiansAmtool(RenderCase):
    def test_time_zones_and_newer_functions(self) -> None:
        done = self.render('{{ range 2 }}{{ $at := (index $.Alerts .).StartsAt }}'
                           '{{ $at | tz "America/New_York" | date "Jan 2 15:04 MST" }}, {{ end }}'
                           '{{ humanizeDuration 93784 }}, {{ dict "a" (list 1 "<") | toJson }}, '
                           '{{ gt (since (index .Alerts 2).StartsAt).Hours 8760.0 }}')
        self.assertEqual(done.stdout.decode(),
                         r'Mar 1 04:05 EST, Dec 31 13:29 EST, 1d 2h 3m 4s, {"a":[1,"\u003c"]}, true')

    def test_an_endless_template_is_refused_with_its_position(self) -> None:
        self.file.write_text('{{ define "again" }}\n  {{ template "again" }}{{ end }}')
        done = self.render('{{ template "again" }}')
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr.decode(), r"own\.tmpl:\d+:\d+: the template nests more than 200 levels deep")


if __name__ == "__main__":
    unittest.main()
