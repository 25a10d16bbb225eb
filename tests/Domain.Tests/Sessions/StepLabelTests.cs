using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class StepLabelTests
{
    private const string Look = "{name: Look, hosts: web-1, command: uptime}";
    private const string Edit = "{name: Edit, hosts: web-1, command: sed -i s/a/b/ /etc/a, rollback: auto, critical: true}";
    private const string PreviewedEdit = "{name: Edit, hosts: web-1, command: sed -i s/a/b/ /etc/a, preview: auto, rollback: auto, critical: true}";

    [Fact]
    public void Runbook_WithoutGeneratedSteps_KeepsItsNumbers()
    {
        var session = new CompiledRun([Look, Edit]).Scenario.Current;

        SessionViewBuilder.BuildSessionView(session).Steps.ShouldAllBe(step => step.Label == null && step.ServesStep == null);
        session.Labels.MentionWithName(2).ShouldBe("step 2 (Edit)");
    }

    [Fact]
    public void Runbook_WithPreview_NamesItsStepsAndKeepsTheReleasedNumbers()
    {
        var session = new CompiledRun([Look, PreviewedEdit]).Scenario.Current;

        SessionViewBuilder.BuildSessionView(session).Steps.Select(step => (step.StepNumber, step.Label, step.ServesStep))
            .ShouldBe([(1, "Look", null), (2, "Preview: Edit", 3), (3, "Edit", null)]);
        session.Labels.Mention([1, 3]).ShouldBe("“Look”, “Edit”");
        session.Labels.MentionByPosition([1, 3]).ShouldBe("the first and last steps");
    }

    [Fact]
    public void EditOfAFileNotReportedPublic_IsPrivateWithItsPreview() =>
        PrivateEditFinder.ListSteps(new CompiledRun([Look, PreviewedEdit]).Scenario.Current).ShouldBe([2, 3]);

    [Fact]
    public void SingleCommand_WithPreview_HasNoNumber()
    {
        var plan = new CompiledRun([PreviewedEdit]).Scenario.Current.Plan with { RunbookId = AdHocCommand.RunbookId };
        var labels = new StepLabeler(plan);

        labels.Mention(2).ShouldBe("the command");
        labels.Mention(1).ShouldBe("“Preview: Edit”");
    }

    [Theory]
    [InlineData(new[] { 4, 5 }, new[] { "Undo run 4", "Undo run 5" })]
    [InlineData(new[] { 4, 4 }, new[] { "Undo run 4 (part 1 of 2)", "Undo run 4 (part 2 of 2)" })]
    public void Undo_IsLabelledWithoutTheOtherRunsNumbers(int[] runs, string[] expected)
    {
        var plan = new CompiledRun([Edit, Look]).Scenario.Current.Plan;
        var steps = plan.Steps.Zip(runs, (step, run) => step with { Undo = new(new(run), "key", [2], [2]) });
        plan = plan with { RunbookId = PlannedUndo.RunbookId, Steps = [.. steps] };

        plan.Steps.Select(new StepLabeler(plan).FindLabel).ShouldBe(expected);
    }

    [Theory]
    [InlineData(false, "any wording", RunOutcome.StillFailing)]
    [InlineData(true, "still fails after the rollback", RunOutcome.Recovered)]
    [InlineData(null, "the check in step 2 still fails after the rollback", RunOutcome.StillFailing)]
    [InlineData(null, "the check in step 2 passes after the rollback", RunOutcome.Recovered)]
    public void RepeatedCheck_OutcomeComesFromItsField_OrFromItsDetail(bool? hasPassed, string detail, RunOutcome expected)
    {
        var run = new CompiledRun([Edit, "{hosts: web-1, command: uptime, on_failure: rollback}"]);
        run.Scenario.CastVote(approved: true);
        var scenario = run.Succeed().Fail().Scenario;

        scenario.ReportFrame(scenario.CreateStepStarted());
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Succeeded, 0) with
        {
            HasCheckPassed = hasPassed,
            Detail = detail,
            Hosts = [new() { Host = "web-1", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded, ExitCode = 0 }],
        });

        RunRecapBuilder.Build(scenario.Current)!.Outcome.ShouldBe(expected);
    }
}
