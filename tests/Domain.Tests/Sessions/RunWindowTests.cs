using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Grants;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Runs compiled plans in prod that are requested at 13:00 and start at 22:00.</summary>
public sealed class RunWindowTests
{
    private const string Team = "preset: team";
    private const string Check = "{name: Check, id: check, hosts: web-1, command: [systemctl, is-active, nginx]}";
    private const string Restart = "{name: Restart, hosts: web-1, command: [systemctl, restart, nginx], rollback: auto}";
    private const string Edit = "{name: Edit, hosts: web-1, command: sed -i s/a/b/ /etc/app.conf, preview: auto, rollback: auto}";
    private static readonly RunWindow Window = new(T0.AddHours(9), T0.AddHours(10));

    [Theory]
    [InlineData(Team)]
    [InlineData(Team + "\nrequirements: [{id: day, when: now.hour < 20, deny: Only at night}]")]
    public void Approved_HoldsNothingUntilTheWindow_ThenRepeatsItsChecksAndRuns(string policy)
    {
        var run = Approve(Preview(Start(policy, Check, Edit, Restart).Succeed(), "same"));

        (run.Scenario.State, run.Scenario.Current.Placement.HasWorker).ShouldBe((SessionState.Queued, false));
        SessionTargetRules.CanReleaseAllLocks(run.Scenario.Current).ShouldBeTrue();
        run.Scenario.ApplyInput(new SessionInput.WorkerOffered(WorkerA, TransportChannel.Websocket)).ShouldBeOfType<SessionDecision.NoOp>();
        Preview(Open(run).Succeed(), "same");
        run.Scenario.Now = Window.StartBy.AddMinutes(1);
        run.Succeed().Succeed();

        run.DispatchedSteps.ShouldBe([1, 2, 1, 2, 3, 4]);
        run.Scenario.State.ShouldBe(SessionState.Completed);
        run.Scenario.Events.OfType<ApprovalRequested>().ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData(Edit, Restart)]
    [InlineData(Restart, Edit)]
    public void PreviewDiffers_AsksAgainBeforeAnyChange(string first, string second)
    {
        var run = Approve(Preview(Start(Team, first, second), "old"));

        Preview(Open(run), "new");

        run.DispatchedSteps.ShouldBe([1, 1]);
        var approval = run.Scenario.Current.OpenApproval.ShouldNotBeNull();
        approval.Request.Rules[0].Id.ShouldBe("window.changed");
        ApprovalProjection.BuildOutboxRows(approval, [new ApprovalEvent.Opened(approval.Request)])[0].PayloadJson
            .ShouldContain(approval.Request.Rules[0].Reason);
        Approve(run).Succeed().Succeed().Scenario.State.ShouldBe(SessionState.Completed);
    }

    [Theory]
    [InlineData("unapproved")]
    [InlineData("paused")]
    [InlineData("no worker")]
    [InlineData("late worker")]
    [InlineData("slow check")]
    [InlineData("suspended machine")]
    public void WindowCloses_RunFailsWithoutAChange(string cause)
    {
        var run = Start(Team, Check, Restart).Succeed();
        var scenario = run.Scenario;
        if (cause != "unapproved") Approve(run);
        if (cause == "paused") scenario.ExecuteCommand(new PauseSession("wait") { Actor = Operator });
        if (cause == "slow check") Open(run);
        DeadlineRules.GetNextDeadline(scenario.Current).ShouldNotBeNull().At.ShouldBeLessThanOrEqualTo(Window.StartBy);

        scenario.Now = cause == "suspended machine" ? Window.StartAt : Window.StartBy;
        scenario.WallClockTime = Window.StartBy;
        if (cause == "late worker") scenario.AssignWorker();
        else if (cause == "slow check") run.Succeed();
        else scenario.AdvanceTime(TimeSpan.Zero);

        (scenario.State, scenario.Current.Reason).ShouldBe((SessionState.Failed, SessionReason.WindowMissed));
        run.DispatchedSteps.ShouldNotContain(2);
        SessionInvariants.AssertAllInvariants(scenario, cause);
    }

    [Fact]
    public void CommandWaitsOnItsWorker_OnlyTheFirstChangeIsLate()
    {
        var run = Open(Approve(Start(Team, Restart, Restart)));

        WindowRules.IsStartingLate(run.Scenario.Current, Window.StartAt).ShouldBeFalse();
        WindowRules.IsStartingLate(run.Scenario.Current, Window.StartBy).ShouldBeTrue();
        WindowRules.IsStartingLate(run.Succeed().Scenario.Current, Window.StartBy).ShouldBeFalse();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void GrantRevokedOrSuspended_AsksOnceMore(bool isRevoked)
    {
        var run = Approve(Start(Team, Restart, Restart));
        var grant = run.Scenario.Grants!.Single();
        run.Scenario.Grants = [isRevoked ? grant with { RevokedBy = "bob" } : grant with { Stop = new(GrantState.Suspended, "Restored.", T0) }];

        Open(run).DispatchedSteps.ShouldBeEmpty();

        run.Scenario.CastVote(approved: true);
        run.Succeed().Succeed().Scenario.State.ShouldBe(SessionState.Completed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void GrantRevokedDuringAChange_ItsCleanupStillRuns(bool isFailing)
    {
        const string Change = "{hosts: web-1, command: [/opt/backup], irreversible: true}";
        var run = Open(Approve(Start(Team, Change, "{hosts: web-1, command: [/opt/resume], irreversible: true, always: true}")));
        run.Scenario.Grants = [run.Scenario.Grants!.Single() with { RevokedBy = "bob" }];

        (isFailing ? run.Fail() : run.Succeed()).DispatchedSteps.ShouldBe([1, 2]);
    }

    [Fact]
    public void I9_FreezeAddedAfterApproval_StopsTheRun()
    {
        var run = Approve(Start(Team, Restart));

        Open(run.SetPolicy(Team + "\nrequirements: [{id: night, when: now.hour > 20, deny: Frozen}]")).DispatchedSteps.ShouldBeEmpty();

        run.Scenario.Current.Reason.ShouldBe(SessionReason.PolicyDenied);
    }

    [Fact]
    public void PausedAndResumedEarly_StillWaits()
    {
        var run = Approve(Start(Team, Restart));

        run.Scenario.ExecuteCommand(new PauseSession("wait") { Actor = Operator });
        run.Direct(DirectiveKind.Resume);
        run.Scenario.AssignWorker();

        run.DispatchedSteps.ShouldBeEmpty();
        Open(run).DispatchedSteps.ShouldBe([1]);
    }

    [Fact]
    public void ConditionIsFalseAtFirst_IsDecidedInTheWindow()
    {
        string[] steps = [Check.Insert(1, "on_failure: continue, "), Restart.Insert(1, "critical: true, when: steps.check.exit_code != 0, ")];
        var run = new CompiledRun(steps, Team, window: Window);

        Open(Approve(run.Succeed())).Fail();

        run.DispatchedSteps.ShouldBe([1, 1, 2]);
    }

    [Theory]
    [InlineData(Team)]
    [InlineData("preset: strict")]
    public void OnlyReads_RunNothingBeforeTheWindow_AndMayFinishAfterIt(string policy)
    {
        var run = Start(policy, Check, "{name: After, hosts: web-1, command: [uptime]}");
        if (policy != Team) Approve(run);
        run.DispatchedSteps.ShouldBeEmpty();

        Open(run).Scenario.Now = Window.StartBy;

        run.Succeed().Succeed().Scenario.State.ShouldBe(SessionState.Completed);
    }

    private static CompiledRun Start(string policy, params string[] steps) => new(steps, policy, EnvironmentProfile.ProdStandard, window: Window);

    private static CompiledRun Approve(CompiledRun run)
    {
        run.Scenario.CastVote(approved: true);
        run.Scenario.Grants = [.. run.Scenario.Current.Approvals.Select(Grant.FromApproval).OfType<Grant>()];
        return run;
    }

    private static CompiledRun Open(CompiledRun run)
    {
        run.Scenario.Now = Window.StartAt;
        run.Scenario.AssignWorker();
        return run;
    }

    private static CompiledRun Preview(CompiledRun run, string effect)
    {
        var host = new HostProgress { Host = "web-1", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded };
        run.Scenario.ReportFrame(run.Scenario.CreateStepStarted());
        run.Scenario.ReportFrame(run.Scenario.CreateResult() with { Hosts = [host with { Outputs = [new("effect", effect)] }] });
        return run;
    }
}
