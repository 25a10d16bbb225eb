using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Controls;

// Every login must be listed, or its line must be reported as unread. Timestamps without a zone are in Berlin time.
public sealed partial class HostLoginsControlTests
{
    private const string Header = "2026-03-01T02:30:00Z web-1 ";
    private const string Login = "Accepted password for ann from 10.0.0.9 port 1 ssh2";

    [Theory]
    [InlineData("Mar 1 03:30:00 web-1 sshd[1]:  ")]
    [InlineData("Mar 01 03:30:00.123456 web-1 sshd[1]: ")]
    [InlineData("Mar  1 03:30:00 web-1 auth.info sshd[1]: ")]
    [InlineData("Mar  1 03:30:00 <auth.info> web-1 /usr/sbin/sshd[1]:")]
    [InlineData("Mar  1 03:30:00 web-1 sshd[1]: [ID 800047 auth.info] ")]
    [InlineData("Mar  1 2026 03:30:00 web-1 sshd: ")]
    [InlineData("\ufeff<38>Mar  1 03:30:00 web-1 sshd[1]: ")]
    [InlineData("\0\02026-03-01T03:30:00.123456789+01:00 web-1 sshd[1]: ")]
    [InlineData("2026-03-01 03:30:00 web-1 sshd[1]: ")]
    [InlineData("2026-02-28T21:00:00-0530 web-1 sshd[1]: ")]
    [InlineData("Sun 2026-03-01 02:30:00 UTC web-1 sshd[1]: ")]
    [InlineData("Sat 2026-02-28 21:30:00 EST web-1 ssh.service[1]: ")]
    [InlineData("Sun 2026-03-01 05:30:00 +03 web-1 sshd[1]: ")]
    [InlineData("1772332200.000001 web-1 sshd[1]: ")]
    [InlineData("<38>1 2026-03-01T02:30:00Z web-1 sshd 1 - -  ")]
    [InlineData("<38>1 2026-03-01T02:30:00Z web-1 sshd - - [a b=\"x\\]: y\"][c d=\"1\"] \ufeff")]
    public async Task ReadLogLine_EachSyslogHeaderFormat_ParsesLogin(string header)
    {
        var control = await EvaluateLogsAsync(header + Login);

        var finding = control.Findings.ShouldHaveSingleItem();
        (finding.Location, finding.RequestedBy, finding.OccurredAt.ToUnixTimeSeconds()).ShouldBe(("web-1", "ann", 1772332200));
        control.UnreadEvidence.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("Mar  1 03:30:00 sshd[1]: " + Login)]
    [InlineData("Sun Mar  1 03:30:00 2026 authpriv.notice dropbear[1]: Password auth succeeded for 'ann' from 10.0.0.9:1")]
    [InlineData("{\"__REALTIME_TIMESTAMP\":\"1772332200000000\",\"_HOSTNAME\":\"web-1\",\"_COMM\":\"sshd\",\"MESSAGE\":\"" + Login + "\"}")]
    [InlineData(Header + "CRON[1]: x\r" + Header + "sshd[1]: " + Login)]
    public async Task ReadLogLine_OtherLineFormat_ParsesLogin(string line) =>
        (await EvaluateLogsAsync(line)).Findings.ShouldHaveSingleItem().RequestedBy.ShouldBe("ann");

    [Theory]
    [InlineData("Accepted gssapi-with-mic for ann from ::1 port 1 ssh2: ann@EXAMPLE.ORG", "ann", "by gssapi-with-mic (ann@EXAMPLE.ORG)")]
    [InlineData("Accepted hostbased for ann from ::1 port 1 ssh2: RSA SHA256:a, client user \"b\", client host \"c\"", "ann", "by hostbased (RSA")]
    [InlineData("Accepted none for ann from UNKNOWN port 65535 ssh2", "ann", "by none")]
    [InlineData("Accepted password for CORP\\\\ann lee from ::1 port 1 ssh2 [postauth]", "CORP\\\\ann lee", "by password")]
    [InlineData("Accepted publickey for ann from ::1 port 1 ssh2: RSA-CERT ID a b (serial 9) CA RSA 39:33", "ann", "publickey (RSA-CERT ID a b")]
    [InlineData("message repeated 2 times: [ " + Login + "]", "ann", "by password (repeated 2 times)")]
    public async Task HostLogins_EachAuthenticationMethod_IsListed(string message, string account, string expected)
    {
        var finding = (await EvaluateLogsAsync(Header + "sshd-session[1]: " + message)).Findings.ShouldHaveSingleItem();

        finding.RequestedBy.ShouldBe(account);
        finding.Reason.ShouldContain(expected);
    }

    [Theory]
    [InlineData("sudo: ann :  PWD=/ ; USER=root ; COMMAND=/bin/id")]
    [InlineData("sudo-rs[7]: ann : TTY=/dev/pts/0 ; PWD=/a b ; USER=root ; COMMAND=/bin/id")]
    [InlineData("sudo:  ann lee : HOST=web-1 ; TTY=pts/0 ; CHROOT=/a ; PWD=/ ; USER=root ; GROUP=adm ; TSID=01 ; ENV=A=b ; COMMAND=/bin/id")]
    [InlineData("sudo: ann : a password is required ; PWD=/ ; USER=root ; COMMAND=/bin/id")]
    [InlineData("sudo: message repeated 2 times: [     ann : PWD=/ ; USER=root ; COMMAND=/bin/id]")]
    public async Task HostLogins_SudoCommand_IsListed(string line) =>
        (await EvaluateLogsAsync(Header + line)).Findings.ShouldHaveSingleItem().Reason.ShouldContain("as root: /bin/id");

    [Theory]
    [InlineData(Header + "sshd[1]: Accepted password for ann fro", "unknown message format")]
    [InlineData(Header + "sudo: ann : TTY=pts/0 ; PW", "unknown message format")]
    [InlineData(Header + "sudo: @cee:{\"sudo\":{\"accept\":{}}}", "unknown message format")]
    [InlineData(Header + "relay[1]: db-1 sshd[2]: " + Login, "unknown message format")]
    [InlineData("Mär  1 03:30:00 web-1 sshd[1]: " + Login, "unrecognized timestamp")]
    [InlineData("2026-02-30T02:30:00Z web-1 sshd[1]: " + Login, "unrecognized timestamp")]
    [InlineData("no log at all", "the log format is not recognized")]
    [InlineData(Header + "sshd[1]: pam_unix(sshd:session): session opened for user ann(uid=1) by (uid=0)", "has no matching 'Accepted' line")]
    public async Task HostLogins_UnparsedLine_IsReportedAndFailsControl(string line, string expected)
    {
        var control = await EvaluateLogsAsync(line);

        control.IsSatisfied.ShouldBeFalse();
        control.UnreadEvidence[0].ShouldContain(expected);
    }

    [Theory]
    [InlineData(Header + "sshd[1]: Accepted key ED25519 SHA256:a found at /root/.ssh/authorized_keys:1")]
    [InlineData(Header + "sshd[1]: Accepted certificate ID \"a\" (serial 1) signed by ED25519 CA SHA256:a via /etc/ssh/ca")]
    [InlineData(Header + "sshd[1]: Invalid user " + Login + " from 10.0.0.9 port 1")]
    [InlineData(Header + "sudo: pam_unix(sudo:session): session opened for user root(uid=0) by (uid=0)")]
    [InlineData(Header + "sudo: ann : unable to resolve host web-1: Name or service not known")]
    [InlineData(Header + "usermod[1]: add 'ann' to group 'sudo'")]
    [InlineData("2025-03-01T02:30:00Z web-1 sshd[1]: Accepted long before the audited period")]
    [InlineData("-- No entries --")]
    public async Task HostLogins_HarmlessLine_SatisfiesControl(string line) => (await EvaluateLogsAsync(line)).IsSatisfied.ShouldBeTrue();

    [Fact]
    public async Task HostLogins_RotatedOverlappingLogs_ListsLoginOnceWithDuration()
    {
        var control = await EvaluateLogsAsync(
            "2026-03-01T02:40:00Z web-1 sudo: ann : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/bin/id",
            "2026-03-01T02:50:00Z web-1 sshd[1]: pam_unix(sshd:session): session closed for user ann",
            "2026-03-01T02:30:00.5Z web-1 sshd[1]: " + Login,
            "Mar  1 03:30:00 web-1 sshd[1]: pam_unix(sshd:session): session opened for user ann(uid=1) by (uid=0)",
            "Mar  1 03:30:00 web-1 sshd[1]: " + Login);

        control.Findings.ShouldHaveSingleItem().Reason.ShouldBe("from 10.0.0.9 by password, for 20 min; as root: /bin/id");
        control.UnreadEvidence.ShouldBeEmpty();
    }

    [Fact]
    public async Task HostLogins_SudoBetweenSameSecondLogins_IsAttributedToFirst()
    {
        var control = await EvaluateLogsAsync(
            "2026-03-01T02:30:00Z web-1 sshd[1]: Accepted password for ann from 10.0.0.1 port 1 ssh2",
            "2026-03-01T02:30:00Z web-1 sudo: ann : PWD=/ ; USER=root ; COMMAND=/bin/id",
            "2026-03-01T02:30:00Z web-1 sshd[2]: Accepted password for ann from 10.0.0.2 port 2 ssh2");

        control.Findings.Single(finding => finding.Reason.Contains("/bin/id", StringComparison.Ordinal)).Reason.ShouldStartWith("from 10.0.0.1 ");
    }

    [Fact]
    public async Task HostLogins_LoginBeforePeriod_ListsAllCommandsInPeriod()
    {
        var commands = Enumerable.Range(1, 60).Select(n => $"{Header}sudo: ann : PWD=/ ; USER=root ; COMMAND=/bin/echo {n}");

        var control = await EvaluateLogsAsync(["2026-01-01T00:00:00Z web-1 sshd[1]: " + Login, .. commands]);

        control.Findings.ShouldHaveSingleItem().Reason.ShouldEndWith("/bin/echo 60");
    }

    [Fact]
    public async Task HostLogins_PasswordLoginDuringSession_IsNotAttributedToSession() =>
        (await EvaluateLogsAsync("2026-03-01T02:59:55Z web-1 sshd[1]: Accepted password for deploy from 10.0.0.9 port 1 ssh2")).IsSatisfied.ShouldBeFalse();

    [Fact]
    public async Task HostLogins_SessionLoginWithoutLogout_DoesNotCoverLaterCommands()
    {
        var control = await EvaluateLogsAsync(
            "2026-03-01T01:00:00Z web-1 sshd[1]: Accepted publickey for deploy from ::1 port 1 ssh2: RSA-CERT SHA256:f ID a (serial 123) CA RSA b",
            Header + "sudo: deploy : TTY=tty1 ; PWD=/ ; USER=root ; COMMAND=/bin/id");

        control.Findings.Select(a => a.Result).ShouldBe([ControlResult.Held, ControlResult.Exception]);
    }

    [Theory]
    [InlineData("execution.step.completed", """{"truncated":true}""", "was truncated")]
    [InlineData("execution.step.hosts", """{"hosts":[{"host":"db-1","state":"failed"}]}""", "could not collect the log from db-1")]
    [InlineData("execution.step.output", """{"chunk_type":"stdout","host":"db-1","data":"unreadable log file: /a.1\n"}""", "/a.1")]
    public async Task HostLogins_IncompleteLogCollection_IsReported(string type, string payload, string expected) =>
        (await EvaluateLogsAsync([CreateLogCollectorSession(8, type, payload)])).UnreadEvidence[0].ShouldContain(expected);

    [Fact]
    public async Task HostLogins_FailedCollectionThenSuccess_ReportsNothingUnread()
    {
        var succeeded = CreateLogCollectorSession(9, "execution.step.hosts", """{"hosts":[{"host":"db-1","state":"succeeded"}]}""");
        var failed = CreateLogCollectorSession(8, "execution.step.hosts", """{"hosts":[{"host":"db-1","state":"failed"}]}""");

        (await EvaluateLogsAsync([succeeded, failed])).UnreadEvidence.ShouldBeEmpty();
    }

    [Fact]
    public async Task HostLogins_TwoDayCollection_LimitsCoverageAndReadsUnterminatedLine()
    {
        const string Output =
            $$"""{"chunk_type":"stdout","host":"db-1","data":"2025-01-01T00:00:00Z db-1 kernel: x\n{{Header}}sshd[1]: {{Login}}"}""";

        var control = await EvaluateLogsAsync([CreateLogCollectorSession(8, "execution.step.output", Output)]);

        control.Findings.ShouldHaveSingleItem();
        control.Limitations.ShouldContain("logins to db-1 before 2026-02-27 03:00 UTC (the start of its log)");
    }

    private static ImmutableArray<StoredEvent> CreateLogCollectorSession(long id, string type, string payload) => EvidenceFixture.CreateEventChain(
        id,
        ("session.created", null, CreatedPayload.Replace("rb-web", HostLoginsControl.LogCollectorRunbookId, StringComparison.Ordinal)),
        (type, 1, payload),
        ("session.completed", null, "{}"));
}
