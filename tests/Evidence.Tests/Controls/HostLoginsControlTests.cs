using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Controls;

/// <summary>
/// Tests the host logins control with Debian, Red Hat and journald log formats. The archive ends at 03:00, when session 7 ran on web-1 and
/// db-1.
/// </summary>
public sealed partial class HostLoginsControlTests : IDisposable
{
    private const string CreatedPayload = """{"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-web","environment":"prod"}""";
    private const string AllowDecision = """{"verdict":"allow","digest":"d","assignment_id":"a-1"}""";
    private const string Plan = """
        {"plan":{"steps":[{"number":1,"hosts":[
          {"name":"web-1.example.com","address":"10.0.0.1","user":"deploy","jump":{"name":"gate","address":"10.0.0.7","user":"jump"}},
          {"name":"db-1","address":"10.0.0.2","user":"deploy"}]}]}}
        """;

    private readonly EvidenceFixture _given = new() { Policy = Plan };

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task HostLogins_LoginOutsideSessions_ListsUserSourceDurationAndSudo()
    {
        var control = await EvaluateLogsAsync(
            "2026-03-01T02:00:00.123456+00:00 web-1 sshd[812]: Accepted publickey for deploy from 10.0.0.9 port 51234 ssh2: ED25519 SHA256:abc",
            "2026-03-01T02:01:00.123456+00:00 web-1 sudo:   deploy : TTY=pts/0 ; PWD=/home/deploy ; USER=root ; COMMAND=/usr/bin/systemctl restart nginx",
            "2026-03-01T02:12:00.123456+00:00 web-1 sshd[830]: Disconnected from user deploy 10.0.0.9 port 51234",
            "2026-03-01T02:59:55.123456+00:00 web-1 sshd[900]: Accepted publickey for deploy from 10.0.0.3 port 40000 ssh2: ED25519 SHA256:def");

        var unmatchedLogin = control.Findings.Where(a => a.Result == ControlResult.Exception).ShouldHaveSingleItem();
        (unmatchedLogin.Location, unmatchedLogin.RequestedBy).ShouldBe(("web-1", "deploy"));
        unmatchedLogin.Reason.ShouldMention("10.0.0.9 ... SHA256:abc ... 12 min ... root: /usr/bin/systemctl restart nginx");
        control.Findings.Where(a => a.Result == ControlResult.Held).ShouldHaveSingleItem().SessionId.ShouldBe(7);
    }

    [Theory]
    [InlineData("Mar  1 03:30:00 web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2", "root")]
    [InlineData("Mar  1 03:30:00 web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\r", "root")]
    [InlineData("2026-03-01T02:30:00+0000 web-1 sshd-session[1]: Accepted keyboard-interactive/pam for ann from fe80::1%eth0 port 1 ssh2", "ann")]
    [InlineData("<86>1 2026-03-01T02:30:00Z web-1 sshd 812 - - Accepted password for ann from 10.0.0.9 port 1 ssh2", "ann")]
    [InlineData("2026-03-01T02:30:00Z web-1 login[1]: pam_unix(login:session): session opened for user root(uid=0) by LOGIN(uid=0)", "root")]
    [InlineData("2026-03-01T02:30:00Z web-1 sudo: ann : user NOT in sudoers ; TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/bin/sh", "ann")]
    public async Task ReadLogLine_EachLoginForm_ParsesAccountAndTime(string line, string account)
    {
        var finding = (await EvaluateLogsAsync(line)).Findings.ShouldHaveSingleItem();

        (finding.RequestedBy, finding.OccurredAt.Hour, finding.OccurredAt.Minute).ShouldBe((account, 2, 30));
    }

    [Theory]
    [InlineData("2026-03-01T02:30:00Z web-1 CRON[1]: pam_unix(cron:session): session opened for user root(uid=0) by (uid=0)")]
    [InlineData("2026-03-01T02:30:00Z web-1 sshd[1]: Failed password for root from 10.0.0.9 port 1 ssh2")]
    [InlineData("2026-03-01T02:30:00Z web-1 sshd[1]: pam_unix(sshd:session): session opened for user ann(uid=1) by (uid=0)")]
    [InlineData("Accepted password for root from 10.0.0.9 port 1 ssh2")]
    [InlineData("no log at all")]
    public async Task ReadLogLine_NotALogin_ProducesNoFinding(string line) => (await EvaluateLogsAsync(line)).Findings.ShouldBeEmpty();

    [Fact]
    public async Task HostLogins_CertificateSerial_MatchesSessionDespiteClockSkew()
    {
        const string Line = "2026-03-01T01:00:00Z web-1 sshd[1]: Accepted publickey for deploy from 10.0.0.3 port 1 ssh2: ED25519-CERT SHA256:f "
            + "ID cavra run=7 step=1 by=otto ticket=INC-1 (serial {0}) CA ED25519 SHA256:ca";

        var control = await EvaluateLogsAsync(string.Format(null, Line, 123), string.Format(null, Line, 124));

        control.Findings.Select(a => a.Result).ShouldBe([ControlResult.Held, ControlResult.Exception]);
        control.Findings[1].Reason.ShouldContain("; certificate: cavra run=7");
        control.Limitations.ShouldContainMention("web-1 ... 2.0 h behind");
    }

    [Fact]
    public async Task HostLogins_GapsInLogCoverage_AreListedAsLimitations()
    {
        var limitations = string.Join('\n', (await EvaluateLogsAsync("Feb 20 12:00:00 web-1 CRON[1]: x", "Feb 28 12:00:00 web-1 CRON[1]: x")).Limitations);

        limitations.ShouldContain("logins to web-1 before 2026-02-20 11:00 UTC (the start of its log)");
        limitations.ShouldContain("logins to web-1 after 2026-02-28 11:00 UTC (the end of its log)");
        limitations.ShouldMention("2 hosts ... no log ... db-1, gate");
        limitations.ShouldContain("zone");
    }

    [Fact]
    public async Task ReadCollectedLogs_ChunkedOutput_IsAttributedToSourceHost()
    {
        const string Line = "2026-03-01T02:30:00Z localhost sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\\n";
        var collectorSession = EvidenceFixture.CreateEventChain(
            8,
            ("session.created", null, CreatedPayload.Replace("rb-web", HostLoginsControl.LogCollectorRunbookId, StringComparison.Ordinal)),
            ("execution.step.output", 1, $$"""{"stream_seq":1,"chunk_type":"stdout","host":"db-1","data":"{{Line[..30]}}"}"""),
            ("execution.step.output", 1, $$"""{"stream_seq":2,"chunk_type":"stdout","host":"db-1","data":"{{Line[30..]}}"}"""),
            ("session.completed", null, "{}"));

        var control = await EvaluateLogsAsync([collectorSession]);

        control.Findings.ShouldHaveSingleItem().Location.ShouldBe("db-1");
        control.Limitations.ShouldNotContain(l => l.Contains("clock", StringComparison.Ordinal));
    }

    [Fact]
    public async Task ReadCollectedLogs_FutureTimestamp_ReportsClockAhead()
    {
        var collectorSession = EvidenceFixture.CreateEventChain(
            8,
            ("session.created", null, CreatedPayload.Replace("rb-web", HostLoginsControl.LogCollectorRunbookId, StringComparison.Ordinal)),
            ("execution.step.output", 1, """{"chunk_type":"stdout","host":"db-1","data":"2026-03-01T03:05:00Z db-1 CRON[1]: x\n"}"""),
            ("session.completed", null, "{}"));

        (await EvaluateLogsAsync([collectorSession])).Limitations.ShouldContainMention("db-1 ... 5 min ahead");
    }

    private Task<HostLoginsControl> EvaluateLogsAsync(params string[] lines) => EvaluateLogsAsync([], lines);

    private async Task<HostLoginsControl> EvaluateLogsAsync(ImmutableArray<StoredEvent>[] otherSessions, params string[] lines)
    {
        var control = new HostLoginsControl(EvidenceFixture.T0.AddDays(1), TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
        foreach (var line in lines) control.ReadLogLine(line);
        var events = EvidenceFixture.CreateEventChain(
            7,
            ("session.created", null, CreatedPayload),
            ("policy.decided", 1, AllowDecision),
            ("certificate.issued", 1, """{"host":"web-1","serial":"123"}"""),
            ("execution.step.completed", 1, "{}"),
            ("session.completed", null, "{}"));
        var archive = await _given.CreateArchiveAsync([events, .. otherSessions], "[]");
        VerifyArchive(archive, new(control.ReadCollectedLogs) { RunbookFilter = HostLoginsControl.LogCollectorRunbookId });
        control.CompleteEvaluation(VerifyArchive(archive, new(control.ProcessSession)));
        return control;
    }

    private EvidenceVerificationResult VerifyArchive(byte[] archive, VerifiedSessionObserver observer)
    {
        using var stream = new MemoryStream(archive);
        var result = EvidenceVerifier.Verify(stream, [_given.Key.PublicKey], [], observer);
        result.Verdict.ShouldBe(EvidenceVerdict.Intact, string.Join('\n', result.Findings));
        return result;
    }
}
