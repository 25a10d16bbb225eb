using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Controls;

// Every login must be listed, or its line must be reported as unread. Timestamps without a zone are in Berlin time.
public sealed partial class HostLoginsTests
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
    public async Task SyslogHeader_IsParsed(string header)
    {
        var control = await Compare(header + Login);

        var answer = control.Findings.ShouldHaveSingleItem();
        (answer.Location, answer.RequestedBy, answer.OccurredAt.ToUnixTimeSeconds()).ShouldBe(("web-1", "ann", 1772332200));
        control.UnreadEvidence.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("Mar  1 03:30:00 sshd[1]: " + Login)]
    [InlineData("Sun Mar  1 03:30:00 2026 authpriv.notice dropbear[1]: Password auth succeeded for 'ann' from 10.0.0.9:1")]
    [InlineData("{\"__REALTIME_TIMESTAMP\":\"1772332200000000\",\"_HOSTNAME\":\"web-1\",\"_COMM\":\"sshd\",\"MESSAGE\":\"" + Login + "\"}")]
    [InlineData(Header + "CRON[1]: x\r" + Header + "sshd[1]: " + Login)]
    public async Task OtherLineFormat_IsParsed(string line) => (await Compare(line)).Findings.ShouldHaveSingleItem().RequestedBy.ShouldBe("ann");

    [Theory]
    [InlineData("Accepted gssapi-with-mic for ann from ::1 port 1 ssh2: ann@EXAMPLE.ORG", "ann", "by gssapi-with-mic (ann@EXAMPLE.ORG)")]
    [InlineData("Accepted hostbased for ann from ::1 port 1 ssh2: RSA SHA256:a, client user \"b\", client host \"c\"", "ann", "by hostbased (RSA")]
    [InlineData("Accepted none for ann from UNKNOWN port 65535 ssh2", "ann", "by none")]
    [InlineData("Accepted password for CORP\\\\ann lee from ::1 port 1 ssh2 [postauth]", "CORP\\\\ann lee", "by password")]
    [InlineData("Accepted publickey for ann from ::1 port 1 ssh2: RSA-CERT ID a b (serial 9) CA RSA 39:33", "ann", "publickey (RSA-CERT ID a b")]
    [InlineData("message repeated 2 times: [ " + Login + "]", "ann", "by password (repeated 2 times)")]
    public async Task AuthenticationMethod_IsListed(string message, string account, string expected)
    {
        var answer = (await Compare(Header + "sshd-session[1]: " + message)).Findings.ShouldHaveSingleItem();

        answer.RequestedBy.ShouldBe(account);
        answer.Reason.ShouldContain(expected);
    }

    [Theory]
    [InlineData("sudo: ann :  PWD=/ ; USER=root ; COMMAND=/bin/id")]
    [InlineData("sudo-rs[7]: ann : TTY=/dev/pts/0 ; PWD=/a b ; USER=root ; COMMAND=/bin/id")]
    [InlineData("sudo:  ann lee : HOST=web-1 ; TTY=pts/0 ; CHROOT=/a ; PWD=/ ; USER=root ; GROUP=adm ; TSID=01 ; ENV=A=b ; COMMAND=/bin/id")]
    [InlineData("sudo: ann : a password is required ; PWD=/ ; USER=root ; COMMAND=/bin/id")]
    [InlineData("sudo: message repeated 2 times: [     ann : PWD=/ ; USER=root ; COMMAND=/bin/id]")]
    public async Task SudoCommand_IsListed(string line) =>
        (await Compare(Header + line)).Findings.ShouldHaveSingleItem().Reason.ShouldContain("as root: /bin/id");

    [Theory]
    [InlineData(Header + "sshd[1]: Accepted password for ann fro", "unknown message format")]
    [InlineData(Header + "sudo: ann : TTY=pts/0 ; PW", "unknown message format")]
    [InlineData(Header + "sudo: @cee:{\"sudo\":{\"accept\":{}}}", "unknown message format")]
    [InlineData(Header + "relay[1]: db-1 sshd[2]: " + Login, "unknown message format")]
    [InlineData("Mär  1 03:30:00 web-1 sshd[1]: " + Login, "unknown timestamp")]
    [InlineData("2026-02-30T02:30:00Z web-1 sshd[1]: " + Login, "unknown timestamp")]
    [InlineData("no log at all", "no line is in a known log format")]
    [InlineData(Header + "sshd[1]: pam_unix(sshd:session): session opened for user ann(uid=1) by (uid=0)", "has no Accepted line")]
    public async Task UnparsedLine_IsReported_AndTheResultIsNotClean(string line, string expected)
    {
        var control = await Compare(line);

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
    public async Task HarmlessLine_LeavesTheResultClean(string line) => (await Compare(line)).IsSatisfied.ShouldBeTrue();

    [Fact]
    public async Task SessionInRotatedAndOverlappingFiles_IsListedOnceWithItsEnd()
    {
        var control = await Compare(
            "2026-03-01T02:40:00Z web-1 sudo: ann : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/bin/id",
            "2026-03-01T02:50:00Z web-1 sshd[1]: pam_unix(sshd:session): session closed for user ann",
            "2026-03-01T02:30:00.5Z web-1 sshd[1]: " + Login,
            "Mar  1 03:30:00 web-1 sshd[1]: pam_unix(sshd:session): session opened for user ann(uid=1) by (uid=0)",
            "Mar  1 03:30:00 web-1 sshd[1]: " + Login);

        control.Findings.ShouldHaveSingleItem().Reason.ShouldBe("from 10.0.0.9 by password, for 20 min; as root: /bin/id");
        control.UnreadEvidence.ShouldBeEmpty();
    }

    [Fact]
    public async Task SudoBetweenTwoLoginsOfOneSecond_BelongsToTheFirst()
    {
        var control = await Compare(
            "2026-03-01T02:30:00Z web-1 sshd[1]: Accepted password for ann from 10.0.0.1 port 1 ssh2",
            "2026-03-01T02:30:00Z web-1 sudo: ann : PWD=/ ; USER=root ; COMMAND=/bin/id",
            "2026-03-01T02:30:00Z web-1 sshd[2]: Accepted password for ann from 10.0.0.2 port 2 ssh2");

        control.Findings.Single(answer => answer.Reason.Contains("/bin/id", StringComparison.Ordinal)).Reason.ShouldStartWith("from 10.0.0.1 ");
    }

    [Fact]
    public async Task LoginBeforeThePeriod_IsListedWithAllItsCommandsInThePeriod()
    {
        var commands = Enumerable.Range(1, 60).Select(n => $"{Header}sudo: ann : PWD=/ ; USER=root ; COMMAND=/bin/echo {n}");

        var control = await Compare(["2026-01-01T00:00:00Z web-1 sshd[1]: " + Login, .. commands]);

        control.Findings.ShouldHaveSingleItem().Reason.ShouldEndWith("/bin/echo 60");
    }

    [Fact]
    public async Task PasswordLoginDuringARun_IsNotAttributedToIt() =>
        (await Compare("2026-03-01T02:59:55Z web-1 sshd[1]: Accepted password for deploy from 10.0.0.9 port 1 ssh2")).IsSatisfied.ShouldBeFalse();

    [Fact]
    public async Task RunLoginWithoutAnEnd_DoesNotExplainLaterCommands()
    {
        var control = await Compare(
            "2026-03-01T01:00:00Z web-1 sshd[1]: Accepted publickey for deploy from ::1 port 1 ssh2: RSA-CERT SHA256:f ID a (serial 123) CA RSA b",
            Header + "sudo: deploy : TTY=tty1 ; PWD=/ ; USER=root ; COMMAND=/bin/id");

        control.Findings.Select(a => a.Result).ShouldBe([ControlResult.Held, ControlResult.Exception]);
    }

    [Theory]
    [InlineData("execution.step.completed", """{"truncated":true}""", "was truncated")]
    [InlineData("execution.step.hosts", """{"hosts":[{"host":"db-1","state":"failed"}]}""", "could not read the log of db-1")]
    [InlineData("execution.step.output", """{"chunk_type":"stdout","host":"db-1","data":"unreadable log file: /a.1\n"}""", "/a.1")]
    public async Task IncompleteReadByARun_IsReported(string type, string payload, string expected) =>
        (await Compare([CreateReadingRun(8, type, payload)])).UnreadEvidence[0].ShouldContain(expected);

    [Fact]
    public async Task FailedRead_IsReplacedByALaterSuccessfulOne()
    {
        var succeeded = CreateReadingRun(9, "execution.step.hosts", """{"hosts":[{"host":"db-1","state":"succeeded"}]}""");
        var failed = CreateReadingRun(8, "execution.step.hosts", """{"hosts":[{"host":"db-1","state":"failed"}]}""");

        (await Compare([succeeded, failed])).UnreadEvidence.ShouldBeEmpty();
    }

    [Fact]
    public async Task RunThatReadTwoDays_DoesNotCoverTheWholeJournal_AndItsUnterminatedLastLineCounts()
    {
        const string Output =
            $$"""{"chunk_type":"stdout","host":"db-1","data":"2025-01-01T00:00:00Z db-1 kernel: x\n{{Header}}sshd[1]: {{Login}}"}""";

        var control = await Compare([CreateReadingRun(8, "execution.step.output", Output)]);

        control.Findings.ShouldHaveSingleItem();
        control.Limitations.ShouldContain("db-1 before 2026-02-27 03:00 UTC, when its log starts");
    }

    private static ImmutableArray<StoredEvent> CreateReadingRun(long id, string type, string payload) => Given.Run(
        id,
        ("session.created", null, Created.Replace("rb-web", HostLoginsControl.LogCollectorRunbookId, StringComparison.Ordinal)),
        (type, 1, payload),
        ("session.completed", null, "{}"));
}
