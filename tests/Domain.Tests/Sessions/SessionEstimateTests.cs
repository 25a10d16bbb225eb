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

    [Theory]
    [InlineData(1, "irreversible: true")]
    [InlineData(2, null)]
    public void HostCannotSaveARequiredRollback_RefusesTheStep_UnlessAnEarlierChangeMayHelp(int number, string? refusal)
    {
        var plan = Plan(Step(1, CreateChange), Step(2, CreateChange)).WithGatesAt(1);
        plan = plan with { Gates = [plan.Gates[0] with { StepNumbers = [1, 2] }] };
        var estimate = new PreviewEstimate { StepNumber = number, Inspection = new() { Command = plan.Steps[0].Command }, HostChange = new() };
        var scenario = new SessionScenario(plan, create: false) { CanEstimate = true };
        scenario.ExecuteCommand(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan, Estimates = [estimate] });
        var host = new HostProgress { Host = "web-1", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded, UndoObstacle = "no space" };

        scenario.AssignWorker().ReportFrame(scenario.CreateOutput(1, "", "hosts") with { Hosts = [host] });
        scenario.ReportFrame(scenario.CreateResult());

        if (refusal is null)
            scenario.Current.OpenApproval!.Request.Rules.Single(rule => rule.Id == "undo.required").Reason.ShouldContain("no space");
        else
            scenario.Events.OfType<StepFailed>().ShouldHaveSingleItem().Detail.ShouldNotBeNull().ShouldContain(refusal);
        scenario.Events.OfType<ApprovalRequested>().Any().ShouldBe(refusal is null);

        PlannedStep CreateChange(PlannedStep step)
        {
            step = WithRollback(AsChange(HostStepTestData.WithThreeHosts(step)));
            return step.Number == number ? step with { Rollback = step.Rollback! with { Automatic = true }, HostChange = new() } : step;
        }
    }

    [Fact]
    public void LaterStepIsRefusedBeforeAnyChange_EndsTheRun()
    {
        var plan = Plan(Step(1, AsChange), Step(2, step => AsChange(step) with { OnFailure = OnFailure.Pause })).WithGatesAt(1);
        plan = plan with { Gates = [plan.Gates[0] with { StepNumbers = [1, 2] }] };
        var estimate = new PreviewEstimate { StepNumber = 2, Inspection = new() { Command = plan.Steps[1].Command } };
        var scenario = new SessionScenario(plan, create: false) { CanEstimate = true };
        scenario.ExecuteCommand(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan, Estimates = [estimate] });

        var result = scenario.AssignWorker().CreateResult(StepOutcome.Failed, null, StepReason.ExpectationFailed);
        scenario.ReportFrame(result with { Findings = new() { Refusal = "forbidden" } });

        scenario.State.ShouldBe(SessionState.Failed);
    }

    [Theory]
    [InlineData(DirectiveKind.Retry, "run step 3 again, after step 2", new[] { 2, 3 })]
    [InlineData(DirectiveKind.Resume, "continue with step 2, skipping step 3", new[] { 2 })]
    public void LaterStepIsRefusedAfterAChange_ContinuingRunsTheStepsBeforeIt(DirectiveKind directive, string effect, int[] remaining)
    {
        var plan = Plan(Step(1, AsChange), Step(2, AsChange), Step(3, step => AsChange(step) with { OnFailure = OnFailure.Pause }));
        plan = plan.WithSharedGate(2, 2, 3);
        var estimate = new PreviewEstimate { StepNumber = 3, Inspection = new() { Command = plan.Steps[2].Command } };
        var scenario = new SessionScenario(plan, create: false) { CanEstimate = true };
        scenario.ExecuteCommand(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan, Estimates = [estimate] });
        scenario.AssignWorker().ReportFrame(scenario.CreateResult());
        var refused = scenario.CreateResult(StepOutcome.Failed, null, StepReason.ExpectationFailed);
        scenario.ReportFrame(refused with { Findings = new() { Refusal = "forbidden" } });
        DirectiveRules.GetAvailableDirectives(scenario.Current).Single(view => view.Directive == directive).Effect.ShouldStartWith(effect);

        scenario.ExecuteCommand(new GiveDirective(directive, "the role has the permission now") { Actor = Operator });
        if (scenario.Current.Run is { IsInspection: true }) scenario.ReportFrame(scenario.CreateResult());

        scenario.Current.OpenApproval!.Request.StepNumbers.ShouldBe(remaining);
        scenario.CastVote(true);
        foreach (var number in remaining)
        {
            scenario.Current.RunningStep.ShouldBe(number);
            scenario.ReportFrame(scenario.CreateResult());
        }

        scenario.State.ShouldBe(SessionState.Completed);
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
