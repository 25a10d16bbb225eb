using Cavra.Actors.Clouds;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class GracePeriodTests
{
    [Theory]
    [InlineData(StepOutcome.Failed, StepReason.Cancelled)]
    [InlineData(StepOutcome.Unknown, StepReason.ConnectionLost)]
    [InlineData(StepOutcome.Succeeded, null)]
    public void Cancel_OfACloudStep_WaitsForItsResult_AndThenRunsNothingElse(StepOutcome outcome, StepReason? reason)
    {
        var run = Cancel(Start());
        run.State.ShouldBe(SessionState.Executing);
        PauseMessages.DescribePendingStop(run.Current)!.Effect.ShouldMention("cancel the run again");

        run.ReportFrame(run.CreateResult(outcome, reason is null ? 0 : null, reason));

        (run.State, run.Current.MovedBy, run.Current.Steps[0].Outcome).ShouldBe((SessionState.Cancelled, Operator.Subject, outcome));
        run.Events.OfType<PolicyDecided>().ShouldHaveSingleItem();
    }

    [Fact]
    public void SecondCancel_EndsTheRunAtOnce() => Cancel(Cancel(Start())).State.ShouldBe(SessionState.Cancelled);

    [Fact]
    public void Cancel_WhoseWorkerNeverAnswers_EndsTheRunAfterTheGrace()
    {
        var run = Cancel(Start());

        run.AdvanceTime(Options.StopTimeout + TimeSpan.FromSeconds(59));
        run.State.ShouldBe(SessionState.Executing);
        run.AdvanceTime(TimeSpan.FromSeconds(1));
        run.State.ShouldBe(SessionState.Cancelled);
    }

    [Fact]
    public void Cancel_DuringARollback_WaitsForThatCommand()
    {
        var run = Start().SucceedStep();
        run.ExecuteCommand(new RollBackSession(null, "back") { Actor = Operator });
        run.ReportFrame(run.CreateResult(StepOutcome.Failed, null, StepReason.Cancelled));

        Cancel(run).State.ShouldBe(SessionState.Rollback);
        run.ReportFrame(run.CreateResult());
        run.State.ShouldBe(SessionState.Cancelled);
    }

    private static SessionScenario Start()
    {
        var cloud = new PlannedWorkerTarget
        {
            Kind = InventoryCloud.KindName,
            Name = "aws",
            Labels = ImmutableSortedDictionary<string, string>.Empty,
            Endpoints = [],
            Logins = [],
            Settings = ImmutableSortedDictionary<string, string>.Empty,
        };
        return new SessionScenario(Steps(2, step => WithRollback(AsChange(step)) with { Target = cloud })).AssignWorker();
    }

    private static SessionScenario Cancel(SessionScenario run)
    {
        run.ExecuteCommand(new CancelSession("enough") { Actor = Operator });
        return run;
    }
}
