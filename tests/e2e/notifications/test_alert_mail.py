"""Tests that mail reaches a real SMTP server, and only with the configured TLS and authentication."""
import base64
import email
import email.policy
import hmac
import logging
import socket
import warnings

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

from alerting import AlertingCase, certificate, serving
from prometheus import free_port

logging.getLogger("mail.log").setLevel(logging.CRITICAL)


class Mailbox:
    def __init__(self):
        self.mails = []
        self.busy = 0  # number of mails still to answer with 451
        self.asked = 0

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        self.asked += 1
        if address.startswith("gone"):
            return "550 5.1.1 no such user"
        if address.startswith("grey") and self.asked < 4:
            return "450 4.2.0 greylisted"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server, session, envelope):
        self.busy -= 1
        if self.busy >= 0:
            return "451 4.3.0 try later"
        self.mails.append((envelope, session, email.message_from_bytes(envelope.content, policy=email.policy.default)))
        return "250 OK"


class GuardedMailbox(Mailbox):
    plain = None  # the credentials that the client sent with AUTH PLAIN

    async def auth_CRAM__MD5(self, server, _arguments):
        answer = await server.challenge_auth("<1@example.org>")
        expected = b"ann " + hmac.new(b"s3cret", b"<1@example.org>", "md5").hexdigest().encode()
        return AuthResult(success=answer == expected, handled=False)

    async def auth_PLAIN(self, server, arguments):
        self.plain = base64.b64decode(arguments[1]) if arguments[1:] else await server.challenge_auth("")
        return AuthResult(success=True)


class Mail(AlertingCase):
    def server(self, box=Mailbox, **options):
        self.box = box()
        warnings.simplefilter("ignore")  # aiosmtpd warns about AUTH without TLS
        controller = Controller(self.box, hostname="127.0.0.1", port=free_port("127.0.0.1"), **options)
        controller.start()
        self.addCleanup(controller.stop)
        return f"127.0.0.1:{controller.port}"

    def mail_to(self, to, smarthost, **more):
        self.apply(receivers=[{"name": "mail", "email_configs": [
            {"to": to, "from": "muster@example.org", "smarthost": smarthost, **more}]}])

    def mail(self, count=1):
        self.wait(lambda: len(self.box.mails) >= count, "a mail")
        return self.box.mails[count - 1]

    def test_a_mail_arrives_despite_a_451_and_an_unknown_recipient(self):
        self.mail_to('gone@example.org, "Ops, all" <ops@example.org>,Jörg <j@example.org>, '
                     '"Müller, Ann" <a@example.org>', self.server(), require_tls=False, send_resolved=True)
        self.box.busy = 2
        self.post({"alertname": "Größe", "node": "n1\r\nBcc: x@example.org"}, summary="größer", description="a\n.\nb")
        envelope, session, mail = self.mail()
        self.assertEqual(session.host_name, socket.gethostname())
        self.assertEqual(envelope.rcpt_tos, ["ops@example.org", "j@example.org", "a@example.org"])
        self.assertEqual((mail["Subject"], mail["Bcc"]), ("[FIRING:1] Größe n1  Bcc: x@example.org", None))
        self.assertEqual([one.display_name for one in mail["To"].addresses], ["", "Ops, all", "Jörg", "Müller, Ann"])
        self.assertIn("FIRING: größer\r\na . b",
                      mail.get_body().get_content().replace("\r\n", "\n").replace("\n", "\r\n"))
        self.assertIsNotNone(mail["Date"].datetime)
        self.wait(lambda: "not all recipients get it: \"550 5.1.1" in self.journals(), "the journal to say so")
        self.post({"alertname": "Größe", "node": "n1\r\nBcc: x@example.org"}, ends=-1)
        self.assertIn("[RESOLVED]", self.mail(2)[2]["Subject"])
        self.assertNotEqual(self.mail(2)[2]["Message-ID"], mail["Message-ID"])

    def test_with_a_greylisted_recipient_only_that_recipient_is_retried(self):
        self.mail_to("ops@example.org, grey@example.org", self.server(), require_tls=False)
        self.post({"alertname": "A"})
        self.assertEqual([self.mail(count)[0].rcpt_tos for count in (1, 2)],
                         [["ops@example.org"], ["grey@example.org"]])

    def test_a_mail_without_a_valid_recipient_is_reported_and_sent_again(self):
        since = self.cluster.last_event()
        self.mail_to("gone@example.org", self.server(), require_tls=False)
        self.post({"alertname": "A"})
        self.cluster.wait_event("notification-failed", since, text="550")
        self.wait(lambda: self.box.asked == 2, "the second attempt")

    def test_starttls_and_auth_work_with_receiver_and_global_settings(self):
        pem, key = certificate(self.files, "server")
        own, own_key = certificate(self.files, "client")
        (self.files / "password").write_text("s3cret\n")
        host = self.server(tls_context=serving(pem, key, own), require_starttls=True, auth_required=True,
                           authenticator=lambda *asked: AuthResult(success=asked[-1] == (b"ann", b"s3cret"),
                                                                   handled=False))
        tls = {"ca_file": str(pem), "cert_file": str(own), "key_file": str(own_key), "insecure_skip_verify": False}
        one = {"to": "ops@example.org", "tls_config": tls,
               "headers": {"subject": "S {{status}}", "X-Team": "{{receiver}}"},
               "text": "{{commonLabels.x}}", "html": "<p>{{commonLabels.x}}</p>"}
        for count, password in enumerate(({"smtp_auth_password": "s3cret"},
                                          {"smtp_auth_password_file": f"{self.files}/password"}), 1):
            self.apply(receivers=[{"name": "mail", "email_configs": [one]}], **{"global": {
                "smtp_smarthost": host, "smtp_from": "Muster <m@example.org>", "smtp_hello": "m.example.org",
                "smtp_auth_username": "ann", "smtp_require_tls": True, **password}})
            self.post({"alertname": f"A{count}", "x": "<b>"})
            envelope, session, mail = self.mail(count)
            self.assertEqual((envelope.mail_from, session.host_name, mail["Subject"], mail["X-Team"],
                              mail.get_content_type()),
                             ("m@example.org", "m.example.org", "S firing", "mail", "multipart/alternative"))
            self.assertEqual([part.get_content() for part in mail.iter_parts()], ["<b>", "<p>&lt;b&gt;</p>"])
        self.mail_to("ops@example.org", host, tls_config=tls, hello="m", auth_username="ann", auth_password="wrong")
        self.assertIn("535", self.muster("alerts", "test", "mail", status=1))
        self.mail_to("ops@example.org", host, auth_username="ann", auth_password_file=f"{self.files}/password")
        self.assertIn("certificate", self.muster("alerts", "test", "mail", status=1))
        self.assertNotIn("s3cret", self.journals())

    def test_where_starttls_or_auth_is_not_offered_nothing_is_sent(self):
        host = self.server()
        self.mail_to("ops@example.org", host)
        self.assertIn("offers no STARTTLS", self.muster("alerts", "test", "mail", status=1))
        self.mail_to("ops@example.org", host, require_tls=False, auth_username="ann", auth_password="s3cret")
        self.assertIn("offers no AUTH", self.muster("alerts", "test", "mail", status=1))
        self.assertEqual(self.box.mails, [])

    def test_go_templates_in_addresses_headers_and_html(self):
        x = "{{ .CommonLabels.x }}"
        self.mail_to("{{ .CommonLabels.team }}@example.org, {{ .CommonLabels.none }}", self.server(), require_tls=False,
                     auth_password="", html=f'<a href="/?q={x}">{x}</a>', text=x,
                     headers={"Subject": "{{ .Status | toUpper }}\n", "To": "all@example.org"},
                     **{"from": "{{ .Receiver }}@example.org"})
        self.post({"alertname": "A", "team": "db", "x": "<b>"})
        envelope, _, mail = self.mail()
        self.assertEqual((envelope.mail_from, envelope.rcpt_tos, mail["Subject"], mail.get_all("To")),
                         ("mail@example.org", ["db@example.org"], "FIRING", ["all@example.org"]))
        self.assertEqual([part.get_content() for part in mail.iter_parts()],
                         ["<b>", '<a href="/?q=%3cb%3e">&lt;b&gt;</a>'])

    def test_placeholders_cause_a_warning_and_a_failed_delivery(self):
        for to, host, why in (("${TO}", self.server(), "no recipient"), ("a@example.org", "${H}:${P}", "smarthost")):
            self.mail_to(to, host, require_tls=False)
            self.assertIn("valid, with warnings", self.muster("alerts", "check", self.files / "alerts.yaml"))
            self.assertIn(why, self.muster("alerts", "test", "mail", status=1))

    def test_identity_cram_md5_and_implicit_tls(self):
        pem, key = certificate(self.files, "mail.test", names="DNS:mail.test")
        (self.files / "secret").write_text("s3cret\n")
        own, own_key = certificate(self.files, "client")
        host = self.server(GuardedMailbox, ssl_context=serving(pem, key, own), auth_require_tls=False,
                           auth_exclude_mechanism=["LOGIN"])
        tls = {"ca_file": str(pem), "cert_file": str(own), "key_file": str(own_key), "server_name": "mail.test",
               "insecure_skip_verify": False, "min_version": "TLS12", "max_version": "TLS12"}
        common = {"smarthost": host, "from": "m@example.org", "auth_username": "ann", "force_implicit_tls": True,
                  "tls_config": tls, "auth_identity": "boss"}
        for proof in ({"auth_secret": "s3cret"}, {"auth_secret_file": f"{self.files}/secret"}):
            self.mail_to("ops@example.org", **common, **proof)
            self.muster("alerts", "test", "mail")
            self.apply(receivers=[{"name": "mail", "email_configs": [{"to": "ops@example.org"}]}],
                       **{"global": {"smtp_" + name: value for name, value in {**common, **proof}.items()}})
            self.muster("alerts", "test", "mail")
        self.assertEqual([session.authenticated for _, session, _ in self.box.mails], [True] * 4)
        common["smarthost"] = self.server(GuardedMailbox, ssl_context=serving(pem, key), auth_require_tls=False,
                                          auth_exclude_mechanism=["LOGIN", "CRAM-MD5"])
        self.mail_to("ops@example.org", **common, auth_password="p")
        self.muster("alerts", "test", "mail")
        self.assertEqual(self.box.plain, b"boss\0ann\0p")
