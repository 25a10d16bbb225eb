using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Controls;

/// <summary>Commands of an investigation that reuse the login of an earlier session.</summary>
public sealed partial class HostLoginsControlTests
{
    private const string EarlierLogin =
        "2026-03-01T02:57:00Z db-1 sshd[1]: Accepted publickey for deploy from 10.0.0.3 port 1 ssh2: ED25519 SHA256:a";

    [Fact]
    public async Task SharedLogin_OpenedByRunOutsideArchive_IsAttributedToEveryCommand()
    {
        var control = await EvaluateLogsAsync(
            [CreateReusingSession(8, "02:57:00"), CreateReusingSession(9, "02:57:00")],
            EarlierLogin,
            "2026-03-01T02:57:01Z db-1 sshd[2]: Accepted publickey for deploy from 10.0.0.9 port 2 ssh2: ED25519 SHA256:b");

        var shared = control.Findings.Where(f => f.Result == ControlResult.Held).ShouldHaveSingleItem();
        shared.SharingSessionIds.ShouldBe([8, 9]);
        shared.Reason.ShouldMention("10.0.0.3 ... SHA256:a ... no logout ... runs 8, 9");
        shared.Proofs.Select(p => p.Summary).ShouldMentionEach("run 8, step 1 ... run 3", "run 9, step 1 ... run 3");
        control.Findings.Where(f => f.Result == ControlResult.Exception).ShouldHaveSingleItem().Reason.ShouldStartWith("from 10.0.0.9");
    }

    [Fact]
    public async Task SharedLogin_NoLogoutRecorded_IncludesSudoOnlyUntilLastCommand()
    {
        var control = await EvaluateLogsAsync(
            [CreateReusingSession(8, "02:57:00")],
            EarlierLogin,
            "2026-03-01T02:59:59Z db-1 sudo: deploy : PWD=/ ; USER=root ; COMMAND=/usr/bin/id",
            "2026-03-01T03:02:00Z db-1 sudo: deploy : PWD=/ ; USER=root ; COMMAND=/bin/sh");

        control.Findings.Where(f => f.Result == ControlResult.Held).ShouldHaveSingleItem().Reason.ShouldEndWith("as root: /usr/bin/id");
    }

    [Theory]
    [InlineData("02:54:00", "2026-03-01T02:59:00Z db-1 CRON[1]: x")]
    [InlineData("02:57:00", "2026-03-01T02:58:00Z db-1 sshd[1]: Disconnected from user deploy 10.0.0.3 port 1")]
    public async Task SharedLogin_ClaimedLoginTooOldOrClosed_StaysUnexplained(string loggedInAt, string laterLine)
    {
        var control = await EvaluateLogsAsync(
            [CreateReusingSession(8, loggedInAt)], EarlierLogin.Replace("02:57:00", loggedInAt, StringComparison.Ordinal), laterLine);

        control.Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Exception);
    }

    private static long GetAgeMs(string loggedInAt) =>
        (long)(EvidenceFixture.T0.TimeOfDay - TimeSpan.Parse(loggedInAt, CultureInfo.InvariantCulture)).TotalMilliseconds;

    private static ImmutableArray<StoredEvent> CreateReusingSession(long id, string loggedInAt) => EvidenceFixture.CreateEventChain(
        id,
        ("session.created", null, CreatedPayload),
        ("policy.decided", 1, AllowDecision),
        ("execution.step.hosts", 1,
            $$$"""{"hosts":[{"host":"db-1","reused_login":{"session_id":3,"age_ms":{{{GetAgeMs(loggedInAt)}}} }}]}"""),
        ("execution.step.completed", 1, "{}"),
        ("session.completed", null, "{}"));
}
