using System.Diagnostics;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Tests.Sending;

/// <summary>Sends email through a real SMTP server, which each test starts as a process.</summary>
public sealed class EmailDeliveryTests
{
    private const string SmtpServerScript = """
        import asyncio
        from aiosmtpd.smtp import SMTP
        class Strict(SMTP):
            async def smtp_EHLO(self, name):
                await (self.push('504 a fully-qualified host name is needed') if '.' not in name else super().smtp_EHLO(name))
            async def smtp_RCPT(self, arg):
                await (self.push('550 no such user') if 'gone@' in arg else super().smtp_RCPT(arg))
        class Printing:
            async def handle_DATA(self, server, session, mail):
                print(mail.mail_from, *mail.rcpt_tos)
                print(*mail.content.splitlines(), 'END', sep='\n', flush=True)
                return '451 later' if 'busy@ops.example' in mail.rcpt_tos else '250 OK'
        loop = asyncio.new_event_loop()
        server = loop.run_until_complete(loop.create_server(lambda: Strict(Printing(), hostname='mail.example', decode_data=True), '127.0.0.1', 0))
        print(server.sockets[0].getsockname()[1], flush=True)
        loop.run_forever()
        """;

    [Fact]
    public async Task Deliver_HeaderInjectionInTitle_ArrivesIntactWithoutExtraHeaders()
    {
        using var server = await SmtpServerProcess.StartAsync();
        var outcome = await DeliverEmailAsync(
            server,
            "ops@ops.example",
            """{"title":"Bcc: evil@example.org\r\n.\r\nQUIT ü 😀","alert_level":"critical","generated_at":"2026-01-31T12:00:00Z"}"""
        );
        (outcome.Success, outcome.Status).ShouldBe((true, 250), outcome.Error);
        var lines = await server.ReadNextMessageAsync();
        lines[0].ShouldBe("cavra@ops.example ops@ops.example");
        var headers = lines.TakeWhile(l => l.Length > 0).ToArray();
        headers.ShouldContain("To: ops@ops.example");
        headers.ShouldContain("Date: Sat, 31 Jan 2026 12:00:00 +0000");
        headers.ShouldNotContain(l => l.StartsWith("Bcc", StringComparison.OrdinalIgnoreCase));
        var body = Encoding.UTF8.GetString(Convert.FromBase64String(string.Concat(lines.Skip(headers.Length + 1))));
        body.ShouldContain("QUIT ü 😀");
        body.ShouldContain("http://console/x");
    }

    [Fact]
    public async Task Deliver_OneRecipientRejected_DeliversToOthersAndReportsIt()
    {
        using var server = await SmtpServerProcess.StartAsync();
        var outcome = await DeliverEmailAsync(server, "gone@ops.example ops@ops.example", "{}");
        (outcome.Success, outcome.Error).ShouldBe((true, "rejected for gone@ops.example (550 no such user)"));
        (await server.ReadNextMessageAsync())[0].ShouldBe("cavra@ops.example ops@ops.example");
    }

    [Fact]
    public async Task Deliver_AllRecipientsRejected_FailsPermanently()
    {
        using var server = await SmtpServerProcess.StartAsync();
        var outcome = await DeliverEmailAsync(server, "gone@ops.example", "{}");
        (outcome.Success, outcome.MayRetry).ShouldBe((false, false), outcome.Error);
    }

    /// <summary>
    /// A server that responds slowly after the end of <c>DATA</c> already has the message. Timing out and retrying would send duplicates.
    /// </summary>
    [Fact]
    public async Task Deliver_ServerSlowerThanClientTimeout_Succeeds()
    {
        using var server = await SmtpServerProcess.StartAsync();
        (await DeliverEmailAsync(server, "ops@ops.example", "{}", timeout: TimeSpan.FromTicks(1))).Success.ShouldBeTrue();
    }

    [Fact]
    public void BuildRequest_MessageId_IsStableAndUniquePerInstance()
    {
        var (first, again, other) = (GetMessageId("http://a.example/x"), GetMessageId("http://a.example/x"), GetMessageId("http://b.example/x"));
        again.ShouldBe(first);
        other.ShouldNotBe(first);
        first.ShouldMatch("^id-1\\.[0-9a-f]{24}@ops.example$");
    }

    [Fact]
    public async Task Deliver_ServerBusy_IsRetryable()
    {
        using var server = await SmtpServerProcess.StartAsync();
        var outcome = await DeliverEmailAsync(server, "busy@ops.example", "{}");
        (outcome.Success, outcome.Status, outcome.MayRetry).ShouldBe((false, 451, true));
    }

    [Fact]
    public async Task Deliver_TlsRequiredButUnsupported_Fails()
    {
        using var server = await SmtpServerProcess.StartAsync();
        (await DeliverEmailAsync(server, "ops@ops.example", "{}", tls: true)).Success.ShouldBeFalse();
    }

    [Fact]
    public async Task D10_Deliver_MailServerOnInternalAddress_IsRefused()
    {
        using var client = TestNotificationClientFactory.Create(new EgressGuard([]), TimeSpan.FromSeconds(5), TimeProvider.System);
        (await client.DeliverAsync(CreateEmailSettings(25, "a@b", false), new NotificationRequest([], []), default)).Error!.ShouldStartWith("egress refused");
    }

    private static string GetMessageId(string link)
    {
        var request = new EmailNotificationProvider().BuildRequest(CreateEmailSettings(25, "ops@ops.example", false),
            new NotificationContent("id-1", "cavra.alert", JsonDocument.Parse("{}").RootElement, link) { Installation = "i-1" });
        return MimeKit.MimeMessage.Load(new MemoryStream(request.Body)).MessageId!;
    }

    private static async Task<DeliveryOutcome> DeliverEmailAsync(
        SmtpServerProcess server, string recipients, string payload, bool tls = false, TimeSpan? timeout = null)
    {
        using var client = TestNotificationClientFactory.Create(new EgressGuard([$"127.0.0.1:{server.Port}"]), timeout ?? TimeSpan.FromSeconds(20),
            TimeProvider.System);
        var settings = CreateEmailSettings(server.Port, recipients, tls);
        return await client.DeliverAsync(
            settings,
            new EmailNotificationProvider().BuildRequest(
                settings,
                new NotificationContent("id-1", "cavra.alert", JsonDocument.Parse(payload).RootElement, "http://console/x") { Installation = "i-1" }
            ),
            default
        );
    }

    private static NotificationProviderSettings CreateEmailSettings(int port, string recipients, bool tls) =>
        new()
        {
            Name = "mail",
            Type = "email",
            Url = new Uri($"smtp://127.0.0.1:{port}"),
            Mail = new("127.0.0.1", port, tls, null, null, "cavra@ops.example", [.. recipients.Split(' ')]),
        };

    private sealed class SmtpServerProcess(Process process, int port) : IDisposable
    {
        public int Port => port;

        public static async Task<SmtpServerProcess> StartAsync()
        {
            // Only the system's Python sees the distribution's package.
            const string Launch = """
                for python in /usr/bin/python3 python3; do "$python" -c 'import aiosmtpd' 2>/dev/null && exec "$python" -c "$0"; done
                """;
            var process = Process.Start(
                new ProcessStartInfo("sh", ["-c", Launch, SmtpServerScript])
                {
                    RedirectStandardOutput = true,
                    UseShellExecute = false,
                    StandardOutputEncoding = Encoding.UTF8,
                }
            )!;
            var port = await process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(60));
            return new(
                process,
                int.Parse(port ?? throw new InvalidOperationException("the mail server did not start; it needs python3-aiosmtpd"))
            );
        }

        public async Task<List<string>> ReadNextMessageAsync()
        {
            var lines = new List<string>();
            while (await process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(30)) is { } line && line != "END") lines.Add(line);
            return lines;
        }

        public void Dispose()
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
    }
}
