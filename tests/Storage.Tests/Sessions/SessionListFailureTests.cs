using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

public sealed class SessionListFailureTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset StartTime = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task ListSessions_StepFailedWithOnlyExitCode_ShowsLastStderrLine()
    {
        var failure = (await FailSessionAndGetViewAsync(
            "tail",
            CreateOutputEvent(0, 2, "stderr", "first\\nno space left on /srv\\n"), CreateOutputEvent(0, 2, "stdout", "later, and no error\\n"),
            CreateStepFailedEvent(2, "exit code 3, expected 0"))).Failure;

        failure.ShouldBe(new(2, "Step 2", "no space left on /srv") { Reason = StepReason.ExitCode, ExitCode = 3 });
    }

    [Fact]
    public async Task ListSessions_StepFailedWithExplanation_ShowsExplanation()
    {
        var listed = await FailSessionAndGetViewAsync("told", CreateOutputEvent(0, 2, "stderr", "noise\\n"), CreateStepFailedEvent(2, "exit code 3, expected 0: the disk is full"));

        listed.Failure!.Detail.ShouldBe("the disk is full");
    }

    [Fact]
    public async Task ListSessions_NoOutputOrLongLine_DetailIsNullOrTruncated()
    {
        (await FailSessionAndGetViewAsync("silent", CreateStepFailedEvent(2, "exit code 3, expected 0"))).Failure!.Detail.ShouldBeNull();
        var line = (await FailSessionAndGetViewAsync("long", CreateOutputEvent(0, 2, "stderr", new string('x', 30_000)), CreateStepFailedEvent(2, "exit code 3, expected 0"))).Failure!.Detail!;
        line.Length.ShouldBe(501);
        line.ShouldEndWith("x…");
    }

    [Fact]
    public async Task ListSessions_FailedWithoutFailedStep_ShowsSessionDetail()
    {
        var create = await AppendNewSessionAsync("unassigned");
        var end = CreateStoredEvent(EventTypes.SessionFailed, null, """{"reason":"failed_assignment","detail":"no worker took it"}""");
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(create, end) with { Row = CreateNextCommit(create, 1).Row with { State = SessionState.Failed } });

        var listed = await ListSingleSessionAsync(create.Tenant);

        listed.Failure.ShouldBeNull();
        listed.Detail.ShouldBe("no worker took it");
    }

    [Fact]
    public async Task ListSessions_PausedWithoutFailure_ShowsPauseDetail()
    {
        var create = await AppendNewSessionAsync("asks");
        var pause = CreateStoredEvent(EventTypes.SessionPaused, null, """{"detail":"step 2 (What is it?) asks"}""");
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(create, pause) with { Row = CreateNextCommit(create, 1).Row with { State = SessionState.Paused } });

        var listed = await ListSingleSessionAsync(create.Tenant);

        listed.Failure.ShouldBeNull();
        listed.Detail.ShouldBe("step 2 (What is it?) asks");
    }

    [Fact]
    public async Task ListSessions_SecondFailure_ShowsLatestFailure()
    {
        var create = await AppendNewSessionAsync("again");
        var first = CreateFailureCommit(create, CreateStepFailedEvent(2, "the first"));
        await fixture.Storage.Journal.AppendCommitAsync(first);
        (await ListSingleSessionAsync(create.Tenant)).Failure!.Detail.ShouldBe("the first");

        await fixture.Storage.Journal.AppendCommitAsync(CreateFailureCommit(first, CreateStepFailedEvent(2, "the second")));

        (await ListSingleSessionAsync(create.Tenant)).Failure!.Detail.ShouldBe("the second");
    }

    [Fact]
    public async Task ListSessions_WithoutSteps_IncludesProgressAndFailure()
    {
        var create = await AppendNewSessionAsync("brief");
        await fixture.Storage.Journal.AppendCommitAsync(CreateFailureCommit(create, CreateStepFailedEvent(2, "exit code 3, expected 0: the disk is full")));

        var listed =
            (await fixture.Storage.Sessions.ListSessionsAsync(create.Tenant, new() { IncludeSteps = false }, default)).Items.ShouldHaveSingleItem();

        listed.Steps.ShouldBeEmpty();
        (listed.Progress!.Steps, listed.Progress.Done).ShouldBe((3, 1));
        listed.Progress.Parts.ShouldBe([new(StepState.Succeeded, 1), new(StepState.Failed, 1), new(StepState.Pending, 1)]);
        listed.Progress.BeganAt.ShouldBe(StartTime);
        listed.Failure.ShouldBe(new(2, "Step 2", "the disk is full") { Reason = StepReason.ExitCode, ExitCode = 3 });
        (await ListSingleSessionAsync(create.Tenant)).Progress!.Parts.ShouldBe(listed.Progress.Parts);
    }

    [Fact]
    public async Task ListSessions_RunningSession_HasNoFailure()
    {
        var create = await AppendNewSessionAsync("running");
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create));

        (await ListSingleSessionAsync(create.Tenant)).Failure.ShouldBeNull();
    }

    private async Task<SessionView> FailSessionAndGetViewAsync(string tenant, params StoredEvent[] events)
    {
        var create = await AppendNewSessionAsync(tenant);
        await fixture.Storage.Journal.AppendCommitAsync(CreateFailureCommit(create, events));
        return await ListSingleSessionAsync(create.Tenant);
    }

    private async Task<SessionCommit> AppendNewSessionAsync(string tenant)
    {
        var create = CreateFirstCommit(NextSessionId(), tenant: new TenantId("failures-" + tenant));
        await fixture.Storage.Journal.AppendCommitAsync(create);
        return create;
    }

    private async Task<SessionView> ListSingleSessionAsync(TenantId tenant) =>
        (await fixture.Storage.Sessions.ListSessionsAsync(tenant, new(), default)).Items.ShouldHaveSingleItem();

    private static SessionCommit CreateFailureCommit(SessionCommit previous, params StoredEvent[] events)
    {
        var commit = CreateNextCommit(previous, events);
        return commit with
        {
            Row = commit.Row with { State = SessionState.Paused },
            Steps =
            [
                new StepRow { StepNumber = 1, State = StepState.Succeeded, Attempt = 1, StartedAt = StartTime },
                new StepRow { StepNumber = 2, State = StepState.Failed, Reason = StepReason.ExitCode, Attempt = 1, ExitCode = 3 },
            ],
        };
    }

    private static StoredEvent CreateStepFailedEvent(int step, string detail) =>
        CreateStoredEvent(EventTypes.StepFailed, step, $$"""{"reason":"exit_code","exit_code":3,"detail":"{{detail}}"}""");

    private static StoredEvent CreateStoredEvent(string type, int? step, string payload) =>
        CreateOutputEvent(0, 1, "stdout", "") with { EventType = type, StepNumber = step, Payload = payload };
}
