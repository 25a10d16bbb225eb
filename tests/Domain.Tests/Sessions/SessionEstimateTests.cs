using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class SessionEstimateTests
{
    [Fact]
    public void Estimate_RunsBeforeTheRequest_AndTheCommandDoesNotSeeIt()
    {
        var scenario = Start();
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Estimate.ShouldNotBeNull();

        scenario.ReportFrame(scenario.CreateResult());
        scenario.ReportFrame(scenario.CreateResult());

        scenario.Current.OpenApproval!.Request.Steps.ShouldAllBe(step => step.Inspection!.IsEstimate);
        var command = SessionFrameFactory.CreateCommandFrame(scenario.CastVote(true).Current, scenario.Current.Run!);
        (command.Attempt, command.Estimate, command.ChangeScope).ShouldBe((1, null, null));
    }

    [Fact]
    public void WorkerWithoutTheCapability_IsSentNothingBeforeTheApproval()
    {
        var scenario = Start(canEstimate: false);

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Events.OfType<InspectionStarted>().ShouldBeEmpty();
        ListUnchecked(scenario).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(StepReason.BecomeRefused)]
    [InlineData(StepReason.ExpectationFailed)]
    [InlineData(StepReason.PolicyDenied)]
    [InlineData(StepReason.Unreachable)]
    public void EstimateFails_TheRequestSaysNotChecked(StepReason reason)
    {
        var scenario = Start();

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, reason));
        scenario.ReportFrame(scenario.CreateResult());

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        ListUnchecked(scenario).ShouldHaveSingleItem().ShouldContain("not checked");
    }

    [Fact]
    public void FirstEstimateUsesUpTheTime_NoOtherStarts()
    {
        var scenario = Start();

        scenario.Now += PreviewEstimate.Timeout;
        scenario.ReportFrame(scenario.CreateResult());

        scenario.Events.OfType<InspectionStarted>().ShouldHaveSingleItem();
        ListUnchecked(scenario).ShouldHaveSingleItem();
    }

    [Fact]
    public void WorkerIsLostDuringAnEstimate_TheRunGoesOnWithAnother()
    {
        var scenario = Start();

        scenario.ApplyInput(new SessionInput.WorkerDisconnected(scenario.Worker, scenario.Assignment));
        scenario.State.ShouldBe(SessionState.Queued);
        scenario.AssignWorker(WorkerB).ReportFrame(scenario.CreateResult());

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        ListUnchecked(scenario).ShouldHaveSingleItem().ShouldContain("lost");
    }

    private static SessionScenario Start(bool canEstimate = true)
    {
        var plan = Plan(Step(1), Step(2)).WithGatesAt(1);
        plan = plan with { Gates = [plan.Gates[0] with { StepNumbers = [1, 2] }] };
        var estimates = plan.Steps.Select(step => new PreviewEstimate { StepNumber = step.Number, Inspection = new() { Command = step.Command } });
        var scenario = new SessionScenario(plan, create: false) { CanEstimate = canEstimate };
        scenario.ExecuteCommand(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan, Estimates = [.. estimates] });
        return scenario.AssignWorker();
    }

    private static IEnumerable<string> ListUnchecked(SessionScenario scenario) =>
        scenario.Current.OpenApproval!.Request.Rules.Where(rule => rule.Id == "inspection.failed").Select(rule => rule.Reason);
}
