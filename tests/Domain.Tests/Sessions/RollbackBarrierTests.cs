using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class RollbackBarrierTests
{
    private static readonly Dictionary<string, string> StepsByName = new()
    {
        ["copy"] = "command: cp /srv/data /srv/backup, rollback: auto",
        ["delete"] = "command: rm -r /srv/data, irreversible: true",
        ["fake"] = "command: rm -rf /srv/data, destructive: true, rollback: {command: 'true'}",
        ["unknown"] = "command: /opt/app/migrate",
        ["edit"] = "command: sed -i s/a/b/ /etc/app.conf, rollback: auto",
        ["stop"] = "command: systemctl stop app, rollback: auto",
        ["start"] = "command: systemctl start app, rollback: auto",
        ["restart"] = "command: systemctl restart app, rollback: auto",
        ["reload"] = "command: systemctl reload app, irreversible: true",
        ["read"] = "command: cat /etc/app.conf",
        ["check"] = "command: test -e /run/ready, on_failure: rollback",
        ["migrate"] = "command: /opt/app/migrate, irreversible: true, on_failure: rollback",
        ["careful"] = "command: sed -i s/a/b/ /etc/app.conf, rollback: auto, on_failure: pause",
    };

    [Theory]
    [InlineData("copy delete check", "", SessionState.Paused)]
    [InlineData("copy delete edit check", "3", SessionState.Paused)]
    [InlineData("copy delete edit restart check", "3 4", SessionState.Paused)]
    [InlineData("copy fake check", "", SessionState.Paused)]
    [InlineData("copy migrate", "", SessionState.Paused)]
    [InlineData("edit delete restart check", "", SessionState.Paused)]
    [InlineData("stop delete edit start copy check", "5", SessionState.Paused)]
    [InlineData("copy careful", "", SessionState.Paused)]
    [InlineData("delete copy check", "2", SessionState.Failed)]
    [InlineData("edit read reload check", "1", SessionState.Failed)]
    public void LastStep_Fails_RollbackEndsAtTheIrreversibleChange(string steps, string rolledBack, SessionState state)
    {
        var run = FailLastStep(steps);

        (ListRolledBack(run), run.Scenario.State).ShouldBe((rolledBack, state));
    }

    [Fact]
    public void Staging_UndeclaredChange_IsABarrier() =>
        ListRolledBack(FailLastStep("copy unknown edit", EnvironmentProfile.StagingStandard)).ShouldBe("3");

    [Fact]
    public void PausedAtBarrier_OperatorRollsBack_PassesItAfterBeingTold()
    {
        var run = FailLastStep("copy delete edit check");
        run.Scenario.Current.Detail!.ShouldMention("rolled back step 3 ... step 2 ... cannot be undone ... roll back step 1 ... /srv/backup");
        var directive = DirectiveRules.GetAvailableDirectives(run.Scenario.Current).Single(view => view.Directive == DirectiveKind.Rollback);
        directive.IrreversibleStep.ShouldBe(2);
        directive.Effect.ShouldMention("step 2 ... cannot be undone ... /srv/backup");

        run.Direct(DirectiveKind.Rollback);

        (ListRolledBack(FinishRollback(run)), run.Scenario.State).ShouldBe(("1 3", SessionState.Failed));
    }

    [Fact]
    public void FailedRollback_Retried_StillPausesAtTheBarrier()
    {
        var run = RunToLastStep("copy delete edit", EnvironmentProfile.ProdStandard).Fail().Fail();
        run.Scenario.Current.Reason.ShouldBe(SessionReason.RollbackFailed);

        run.Direct(DirectiveKind.Rollback);

        (ListRolledBack(FinishRollback(run)), run.Scenario.State).ShouldBe(("3", SessionState.Paused));
    }

    [Theory]
    [InlineData(null, "3")]
    [InlineData(1, "1")]
    public void Running_OperatorRollsBack_PassesOnlyForANamedStep(int? step, string rolledBack)
    {
        var run = RunToLastStep("copy delete edit", EnvironmentProfile.ProdStandard);

        run.Scenario.ExecuteCommand(new RollBackSession(step, "test") { Actor = Operator });

        (ListRolledBack(FinishRollback(run.Fail())), run.Scenario.State).ShouldBe((rolledBack, SessionState.Paused));
    }

    [Theory]
    [InlineData("edit check", "A failure rolls back")]
    [InlineData("careful", "A failure pauses")]
    [InlineData("copy migrate", "step 1 rolls back the changes. ... step 2 rolls back only to step 2, keeps ... and pauses")]
    [InlineData("delete edit", "rolls back the changes, except those of step 1.")]
    [InlineData("delete reload edit delete check", "rolls back only to step 4")]
    [InlineData("edit read", "step 1 rolls back ... step 2 pauses")]
    public void Approval_Requested_SaysWhatAFailureDoes(string steps, string expected)
    {
        var approvals = RunToLastStep(steps, EnvironmentProfile.ProdStandard).Scenario.Current.Approvals;

        approvals.Last(approval => !approval.Request.Automatic).Request.FailureEffect!.ShouldMention(expected);
    }

    [Theory]
    [InlineData("curl -fsS https://example.com/a -o /srv/a", true)]
    [InlineData("curl -fsS https://example.com/a >/srv/a", true)]
    [InlineData("sed -i s/a/b/ /srv/a && curl -fsS localhost/health >/dev/null", false)]
    public void Approval_OfADownload_SaysThatItsRemoteEffectIsUnknown(string command, bool isUnknown)
    {
        string[] steps = [$"{{hosts: web-1, command: '{command}', files: [/srv/a], rollback: auto}}"];

        var rules = new CompiledRun(steps, "preset: team", EnvironmentProfile.ProdStandard).Scenario.Current.OpenApproval!.Request.Rules;

        rules.Any(rule => rule.Id == "undo.remote-unknown").ShouldBe(isUnknown);
    }

    private static CompiledRun FailLastStep(string steps, EnvironmentProfile profile = EnvironmentProfile.ProdStandard) =>
        FinishRollback(RunToLastStep(steps, profile).Fail());

    private static CompiledRun RunToLastStep(string names, EnvironmentProfile profile)
    {
        string[] steps = [.. names.Split().Select(name => $"{{hosts: web-1, {StepsByName[name]}}}")];
        var run = new CompiledRun(steps, "preset: team", profile);
        for (var number = 1; number <= steps.Length; number++)
        {
            if (run.Scenario.State == SessionState.WaitingForApproval)
                run.Scenario.CastVote(approved: true);
            if (run.Scenario.Current.Run is null)
                run.Scenario.AssignWorker();
            if (number < steps.Length)
                run.Succeed();
        }

        return run;
    }

    private static CompiledRun FinishRollback(CompiledRun run)
    {
        while (run.Scenario.State == SessionState.Rollback)
        {
            if (run.Scenario.Current.Run is null)
                run.Scenario.AssignWorker();
            run.Succeed();
        }

        return run;
    }

    private static string ListRolledBack(CompiledRun run) =>
        string.Join(' ', run.Scenario.Current.Steps.Where(step => step.State == StepState.RolledBack).Select(step => step.Number));
}
