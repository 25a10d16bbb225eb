using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;
using static Cavra.Actors.Storage.Tests.Operations.PostgresStorageTests;

namespace Cavra.Actors.Storage.Tests.Approvals;

/// <summary>Tests the findings that an open approval shows: the end of each earlier step's output, regardless of its size.</summary>
public sealed class ApprovalFindingsQueryTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task ListInbox_OpenApproval_IncludesLastLinesOfEarlierSteps()
    {
        var tenant = new TenantId("found");
        var create = CreateFirstCommit(NextSessionId(), tenant: tenant);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var lines = string.Concat(Enumerable.Range(1, 500).Select(n => $"line {n}\\n"));
        var ended = CreateNextCommit(create, CreateOutputEvent(0, 1, "stdout", lines), CreateOutputEvent(0, 1, "stderr", "disk full\\n"), CreateOutputEvent(0, 2, "stdout", "two\\n")) with
        {
            Steps = [CreateStepRow(1, StepState.Failed, 3), CreateStepRow(2, StepState.Succeeded, 0)],
        };
        (await fixture.Storage.Journal.AppendCommitAsync(ended)).Outcome.ShouldBe(AppendOutcome.Committed);
        var approval = CreatePendingApproval(create.Session, 1, tenant);
        approval = approval with { Request = approval.Request with { StepNumbers = [3] } };
        await fixture.Storage.Approvals.SaveApprovalAsync(approval, [], []);
        await fixture.Storage.Approvals.SaveApprovalAsync(CreatePendingApproval(NextSessionId(), 1, tenant), [], []);

        var findings = (await ListInboxAsync(tenant, new(Session: create.Session))).ShouldHaveSingleItem().Findings!;

        findings.Steps.Select(s => (s.StepNumber, s.State, s.ExitCode, s.EndedAt, s.HasMore)).ShouldBe(
        [
            (2, StepState.Succeeded, 0, Noon, false),
            (1, StepState.Failed, 3, Noon, true),
        ]);
        (findings.Steps[0].Name, findings.Steps[0].Output).ShouldBe(("Step 2", "two"));
        findings.Steps[1].Output.ShouldBe(string.Join('\n', Enumerable.Range(492, 9).Select(n => $"line {n}").Append("disk full")));
        (await ListInboxAsync(tenant, new())).Length.ShouldBe(2);
        (await ListInboxAsync(tenant, new(Session: NextSessionId()))).ShouldBeEmpty();

        await fixture.Storage.Approvals.SaveApprovalAsync(approval with { State = ApprovalState.Approved, Version = 2 }, [], []);
        (await ListInboxAsync(tenant, new("decided", create.Session))).ShouldHaveSingleItem().Findings.ShouldBeNull();
    }

    [Fact]
    public async Task ListInbox_RetryApproval_IncludesPreviousAttemptOutput()
    {
        var tenant = new TenantId("again");
        var create = CreateFirstCommit(NextSessionId(), tenant: tenant);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var failed = CreateOutputEvent(0, 1, "stdout", "") with { EventType = EventTypes.StepFailed, Payload = """{"reason":"exit_code","exit_code":7}""" };
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, CreateOutputEvent(0, 1, "stderr", "no such host\\n"), failed) with
        {
            Steps = [new() { StepNumber = 1, State = StepState.AwaitingApproval, Attempt = 2 }],
        });
        await fixture.Storage.Approvals.SaveApprovalAsync(CreatePendingApproval(create.Session, 1, tenant), [], []);

        var finding = (await ListInboxAsync(tenant, new())).ShouldHaveSingleItem().Findings!.Steps.ShouldHaveSingleItem();

        (finding.StepNumber, finding.State, finding.ExitCode, finding.Output).ShouldBe((1, StepState.Failed, 7, "no such host"));
    }

    [Theory]
    [InlineData(EventTypes.StepCompleted, "new")]
    [InlineData(EventTypes.StepFailed, "old\nnew")]
    public async Task ListInbox_RepeatedStep_OmitsTheOutputThatItReplaced(string firstResult, string expected)
    {
        var create = CreateFirstCommit(NextSessionId(), tenant: new("repeated"));
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var (old, current) = (CreateOutputEvent(0, 1, "stdout", "old\\n"), CreateOutputEvent(0, 1, "stdout", "new\\n"));
        var first = old with { EventType = firstResult, Payload = """{"attempt":1}""" };
        var second = old with { EventType = EventTypes.StepCompleted, Payload = """{"attempt":2}""" };
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(create, old, first, current, second) with { Steps = [CreateStepRow(1, StepState.Succeeded, 0) with { Attempt = 2 }] });
        var approval = CreatePendingApproval(create.Session, 1, new("repeated"));
        await fixture.Storage.Approvals.SaveApprovalAsync(approval with { Request = approval.Request with { StepNumbers = [2] } }, [], []);

        var item = (await ListInboxAsync(new("repeated"), new(Session: create.Session))).ShouldHaveSingleItem();

        item.Findings!.Steps.ShouldHaveSingleItem().Output.ShouldBe(expected);
    }

    [Fact]
    public async Task ListInbox_LongOrPerHostOutput_KeepsEndWithHostPrefixes()
    {
        var tenant = new TenantId("long");
        var create = CreateFirstCommit(NextSessionId(), tenant: tenant);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var (one, two) = (CreateHostOutput("web-1", "up\\n"), CreateHostOutput("web-2", "down\\n"));
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, one, two, CreateOutputEvent(0, 2, "stdout", new string('x', 30_000) + "\\ud83d\\ude00")) with
        {
            Steps = [CreateStepRow(1, StepState.Succeeded, null), CreateStepRow(2, StepState.Succeeded, 0)],
        });
        var approval = CreatePendingApproval(create.Session, 1, tenant);
        await fixture.Storage.Approvals.SaveApprovalAsync(approval with { Request = approval.Request with { StepNumbers = [3] } }, [], []);

        var steps = (await ListInboxAsync(tenant, new())).ShouldHaveSingleItem().Findings!.Steps;

        (steps[0].Output.Length, steps[0].HasMore).ShouldBe((ApprovalFindings.MaxStepOutputLength, true));
        steps[0].Output.ShouldEndWith("x\U0001F600");
        steps[1].Output.ShouldBe("web-1: up\nweb-2: down");

        static StoredEvent CreateHostOutput(string host, string text)
        {
            var output = CreateOutputEvent(0, 1, "stdout", text);
            return output with { Payload = output.Payload[..^1] + $$""","host":"{{host}}"}""" };
        }
    }

    [Theory]
    [InlineData(1, "chunk 1\n")]
    [InlineData(2, "[truncated: the beginning of the output is not shown]\n")]
    public async Task ListInbox_VeryLongPreview_ShowsItsStartUnlessThatIsFromAnEarlierAttempt(int attempt, string start)
    {
        var tenant = new TenantId("preview-" + attempt);
        var create = CreateFirstCommit(NextSessionId(), tenant: tenant);
        var preview = create.Steps[0].Planned! with { Name = PlannedPreview.StepNamePrefix + "Apply" };
        create = create with { Plan = create.Plan! with { Steps = create.Plan.Steps.SetItem(0, preview) } };
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var chunks = Enumerable.Range(1, 20).Select(n => CreateOutputEvent(0, 1, "stdout", $"chunk {n}\\n{new string('x', 30_000)}\\n"));
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(create, [.. chunks]) with { Steps = [CreateStepRow(1, StepState.Succeeded, 0) with { Attempt = attempt }] });
        var approval = CreatePendingApproval(create.Session, 1, tenant);
        var step = ApprovalStep.FromPlannedStep(create.Steps[1].Planned!, [new("preview", "auto")], new(default, default, default, []));
        await fixture.Storage.Approvals.SaveApprovalAsync(
            approval with { Request = approval.Request with { StepNumbers = [2], Steps = [step] } }, [], []);

        var finding = (await ListInboxAsync(tenant, new())).ShouldHaveSingleItem().Findings!.Steps.ShouldHaveSingleItem();

        (finding.IsPreview, finding.HasMore).ShouldBe((true, true));
        finding.Output.ShouldStartWith(start);
    }

    [Theory]
    [InlineData(0, "+size=50")]
    [InlineData(1, null)]
    public async Task ListInbox_DecidedApproval_KeepsItsPreviewUnlessThatRanAgain(int secondsAfterRequest, string? expected)
    {
        var tenant = new TenantId("reviewed-" + secondsAfterRequest);
        var create = CreateFirstCommit(NextSessionId(), tenant: tenant);
        var preview = create.Steps[0].Planned! with { Name = PlannedPreview.StepNamePrefix + "Apply" };
        create = create with { Plan = create.Plan! with { Steps = create.Plan.Steps.SetItem(0, preview) } };
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var row = CreateStepRow(1, StepState.Succeeded, 0) with { CompletedAt = Noon.AddSeconds(secondsAfterRequest) };
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(create, CreateOutputEvent(0, 1, "stdout", "+size=50")) with { Steps = [row] });
        var approval = CreatePendingApproval(create.Session, 1, tenant);
        var step = ApprovalStep.FromPlannedStep(create.Steps[1].Planned!, [new("preview", "auto")], new(default, default, default, []));
        var request = approval.Request with { StepNumbers = [2], Steps = [step], RequestedAt = Noon };
        await fixture.Storage.Approvals.SaveApprovalAsync(approval with { Request = request, State = ApprovalState.Approved }, [], []);

        var findings = (await ListInboxAsync(tenant, new("decided"))).ShouldHaveSingleItem().Findings;

        (findings?.Steps.Single().Output).ShouldBe(expected);
    }

    private async Task<ApprovalItem[]> ListInboxAsync(TenantId tenant, Queries.ApprovalFilter filter) =>
        [.. (await fixture.Storage.ApprovalReader.ListInboxAsync(tenant, filter, 10, null, default)).Items];

    private static StepRow CreateStepRow(int number, StepState state, int? exitCode) => new()
    {
        StepNumber = number,
        State = state,
        Attempt = 1,
        ExitCode = exitCode,
        CompletedAt = Noon,
    };
}
