using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Storage.Tests.Journal.Samples;
using static Cavra.Actors.Storage.Tests.Operations.StoreTests;

namespace Cavra.Actors.Storage.Tests.Approvals;

/// <summary>Tests the findings that an open approval shows: the end of each earlier step's output, regardless of its size.</summary>
public sealed class FindingsTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task OpenApproval_HasTheLastLinesOfTheStepsBeforeIt_AndADecidedOneNone()
    {
        var tenant = new TenantId("found");
        var create = Create(NewSession(), tenant: tenant);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var lines = string.Concat(Enumerable.Range(1, 500).Select(n => $"line {n}\\n"));
        var ended = After(create, Output(0, 1, "stdout", lines), Output(0, 1, "stderr", "disk full\\n"), Output(0, 2, "stdout", "two\\n")) with
        {
            Steps = [Step(1, StepState.Failed, 3), Step(2, StepState.Succeeded, 0)],
        };
        (await fixture.Storage.Journal.AppendCommitAsync(ended)).Outcome.ShouldBe(AppendOutcome.Committed);
        var approval = Approval(create.Session, 1, tenant);
        approval = approval with { Request = approval.Request with { StepNumbers = [3] } };
        await fixture.Storage.Approvals.SaveApprovalAsync(approval, [], []);
        await fixture.Storage.Approvals.SaveApprovalAsync(Approval(NewSession(), 1, tenant), [], []);

        var found = (await List(tenant, new(Session: create.Session))).ShouldHaveSingleItem().Findings!;

        found.Steps.Select(s => (s.StepNumber, s.State, s.ExitCode, s.EndedAt, s.HasMore)).ShouldBe(
        [
            (2, StepState.Succeeded, 0, Noon, false),
            (1, StepState.Failed, 3, Noon, true),
        ]);
        (found.Steps[0].Name, found.Steps[0].Output).ShouldBe(("Step 2", "two"));
        found.Steps[1].Output.ShouldBe(string.Join('\n', Enumerable.Range(492, 9).Select(n => $"line {n}").Append("disk full")));
        (await List(tenant, new())).Length.ShouldBe(2);
        (await List(tenant, new(Session: NewSession()))).ShouldBeEmpty();

        await fixture.Storage.Approvals.SaveApprovalAsync(approval with { State = ApprovalState.Approved, Version = 2 }, [], []);
        (await List(tenant, new("decided", create.Session))).ShouldHaveSingleItem().Findings.ShouldBeNull();
    }

    [Fact]
    public async Task ApprovalOfARetry_ShowsWhatTheAttemptBeforePrinted()
    {
        var tenant = new TenantId("again");
        var create = Create(NewSession(), tenant: tenant);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var failed = Output(0, 1, "stdout", "") with { EventType = EventTypes.StepFailed, Payload = """{"reason":"exit_code","exit_code":7}""" };
        await fixture.Storage.Journal.AppendCommitAsync(After(create, Output(0, 1, "stderr", "no such host\\n"), failed) with
        {
            Steps = [new() { StepNumber = 1, State = StepState.AwaitingApproval, Attempt = 2 }],
        });
        await fixture.Storage.Approvals.SaveApprovalAsync(Approval(create.Session, 1, tenant), [], []);

        var found = (await List(tenant, new())).ShouldHaveSingleItem().Findings!.Steps.ShouldHaveSingleItem();

        (found.StepNumber, found.State, found.ExitCode, found.Output).ShouldBe((1, StepState.Failed, 7, "no such host"));
    }

    [Fact]
    public async Task LongLines_AreCutAtTheirBeginning_AndLinesOfHostsNameThem()
    {
        var tenant = new TenantId("long");
        var create = Create(NewSession(), tenant: tenant);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var (one, two) = (Of("web-1", "up\\n"), Of("web-2", "down\\n"));
        await fixture.Storage.Journal.AppendCommitAsync(After(create, one, two, Output(0, 2, "stdout", new string('x', 30_000) + "\\ud83d\\ude00")) with
        {
            Steps = [Step(1, StepState.Succeeded, null), Step(2, StepState.Succeeded, 0)],
        });
        var approval = Approval(create.Session, 1, tenant);
        await fixture.Storage.Approvals.SaveApprovalAsync(approval with { Request = approval.Request with { StepNumbers = [3] } }, [], []);

        var steps = (await List(tenant, new())).ShouldHaveSingleItem().Findings!.Steps;

        (steps[0].Output.Length, steps[0].HasMore).ShouldBe((ApprovalFindings.MaxStepOutputLength, true));
        steps[0].Output.ShouldEndWith("x\U0001F600");
        steps[1].Output.ShouldBe("web-1: up\nweb-2: down");

        static StoredEvent Of(string host, string text)
        {
            var output = Output(0, 1, "stdout", text);
            return output with { Payload = output.Payload[..^1] + $$""","host":"{{host}}"}""" };
        }
    }

    private async Task<ApprovalItem[]> List(TenantId tenant, Queries.ApprovalFilter filter) =>
        [.. (await fixture.Storage.ApprovalReader.ListInboxAsync(tenant, filter, 10, null, default)).Items];

    private static StepRow Step(int number, StepState state, int? code) => new()
    {
        StepNumber = number,
        State = state,
        Attempt = 1,
        ExitCode = code,
        CompletedAt = Noon,
    };
}
