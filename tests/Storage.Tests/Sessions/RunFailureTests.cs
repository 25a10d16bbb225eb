using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Storage.Tests.Journal.Samples;

namespace Cavra.Actors.Storage.Tests.Sessions;

public sealed class RunFailureTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Began = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task StepFailed_WithItsExitCodeAlone_ShowsTheLastLineOfItsErrors()
    {
        var failure = (await ListAsync(
            "tail",
            Output(0, 2, "stderr", "first\\nno space left on /srv\\n"), Output(0, 2, "stdout", "later, and no error\\n"),
            Failed(2, "exit code 3, expected 0"))).Failure;

        failure.ShouldBe(new(2, "Step 2", "no space left on /srv") { Reason = StepReason.ExitCode, ExitCode = 3 });
    }

    [Fact]
    public async Task StepFailed_WithAnExplanation_ShowsThat()
    {
        var words = await ListAsync("told", Output(0, 2, "stderr", "noise\\n"), Failed(2, "exit code 3, expected 0: the disk is full"));

        words.Failure!.Detail.ShouldBe("the disk is full");
    }

    [Fact]
    public async Task StepFailed_AfterSilenceOrALongLine_IsShownWithinItsBound()
    {
        (await ListAsync("silent", Failed(2, "exit code 3, expected 0"))).Failure!.Detail.ShouldBeNull();
        var line = (await ListAsync("long", Output(0, 2, "stderr", new string('x', 30_000)), Failed(2, "exit code 3, expected 0"))).Failure!.Detail!;
        line.Length.ShouldBe(501);
        line.ShouldEndWith("x…");
    }

    [Fact]
    public async Task SessionFailed_WithoutAFailedStep_ShowsItsOwnWords()
    {
        var create = await CreatedAsync("unassigned");
        var end = Stored(EventTypes.SessionFailed, null, """{"reason":"failed_assignment","detail":"no worker took it"}""");
        await fixture.Storage.Journal.AppendCommitAsync(After(create, end) with { Row = After(create, 1).Row with { State = SessionState.Failed } });

        var listed = await ListedAsync(create.Tenant);

        listed.Failure.ShouldBeNull();
        listed.Detail.ShouldBe("no worker took it");
    }

    [Fact]
    public async Task SessionThatPausesWithoutAFailure_SaysWhatItWaitsFor()
    {
        var create = await CreatedAsync("asks");
        var pause = Stored(EventTypes.SessionPaused, null, """{"detail":"step 2 (What is it?) asks"}""");
        await fixture.Storage.Journal.AppendCommitAsync(
            After(create, pause) with { Row = After(create, 1).Row with { State = SessionState.Paused } });

        var listed = await ListedAsync(create.Tenant);

        listed.Failure.ShouldBeNull();
        listed.Detail.ShouldBe("step 2 (What is it?) asks");
    }

    [Fact]
    public async Task SessionThatGoesOnAfterAFailure_SaysTheNewFailure()
    {
        var create = await CreatedAsync("again");
        var first = Failing(create, Failed(2, "the first"));
        await fixture.Storage.Journal.AppendCommitAsync(first);
        (await ListedAsync(create.Tenant)).Failure!.Detail.ShouldBe("the first");

        await fixture.Storage.Journal.AppendCommitAsync(Failing(first, Failed(2, "the second")));

        (await ListedAsync(create.Tenant)).Failure!.Detail.ShouldBe("the second");
    }

    [Fact]
    public async Task ListWithoutSteps_SaysHowFarASessionIs_AndWhereItFailed()
    {
        var create = await CreatedAsync("brief");
        await fixture.Storage.Journal.AppendCommitAsync(Failing(create, Failed(2, "exit code 3, expected 0: the disk is full")));

        var listed =
            (await fixture.Storage.Sessions.ListSessionsAsync(create.Tenant, new() { IncludeSteps = false }, default)).Items.ShouldHaveSingleItem();

        listed.Steps.ShouldBeEmpty();
        (listed.Progress!.Steps, listed.Progress.Done).ShouldBe((3, 1));
        listed.Progress.Parts.ShouldBe([new(StepState.Succeeded, 1), new(StepState.Failed, 1), new(StepState.Pending, 1)]);
        listed.Progress.BeganAt.ShouldBe(Began);
        listed.Failure.ShouldBe(new(2, "Step 2", "the disk is full") { Reason = StepReason.ExitCode, ExitCode = 3 });
        (await ListedAsync(create.Tenant)).Progress!.Parts.ShouldBe(listed.Progress.Parts);
    }

    [Fact]
    public async Task SessionThatRuns_HasNoFailure()
    {
        var create = await CreatedAsync("running");
        await fixture.Storage.Journal.AppendCommitAsync(After(create));

        (await ListedAsync(create.Tenant)).Failure.ShouldBeNull();
    }

    private async Task<SessionView> ListAsync(string tenant, params StoredEvent[] events)
    {
        var create = await CreatedAsync(tenant);
        await fixture.Storage.Journal.AppendCommitAsync(Failing(create, events));
        return await ListedAsync(create.Tenant);
    }

    private async Task<SessionCommit> CreatedAsync(string tenant)
    {
        var create = Create(NewSession(), tenant: new TenantId("failures-" + tenant));
        await fixture.Storage.Journal.AppendCommitAsync(create);
        return create;
    }

    private async Task<SessionView> ListedAsync(TenantId tenant) =>
        (await fixture.Storage.Sessions.ListSessionsAsync(tenant, new(), default)).Items.ShouldHaveSingleItem();

    private static SessionCommit Failing(SessionCommit before, params StoredEvent[] events)
    {
        var commit = After(before, events);
        return commit with
        {
            Row = commit.Row with { State = SessionState.Paused },
            Steps =
            [
                new StepRow { StepNumber = 1, State = StepState.Succeeded, Attempt = 1, StartedAt = Began },
                new StepRow { StepNumber = 2, State = StepState.Failed, Reason = StepReason.ExitCode, Attempt = 1, ExitCode = 3 },
            ],
        };
    }

    private static StoredEvent Failed(int step, string detail) =>
        Stored(EventTypes.StepFailed, step, $$"""{"reason":"exit_code","exit_code":3,"detail":"{{detail}}"}""");

    private static StoredEvent Stored(string type, int? step, string payload) =>
        Output(0, 1, "stdout", "") with { EventType = type, StepNumber = step, Payload = payload };
}
