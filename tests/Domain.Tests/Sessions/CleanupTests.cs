using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class CleanupTests
{
    private const string Stop = "{hosts: [web-1, web-2], command: [touch, /run/maintenance], rollback: {command: [rm, /run/maintenance]}}";
    private const string Start = "{hosts: [web-1, web-2], command: [rm, -f, /run/maintenance], irreversible: true, always: true}";
    private const string Report = "{hosts: web-1, command: [touch, /srv/done], irreversible: true}";

    [Fact]
    public void Success_RunsTheCleanupInItsTurn_UnderTheFirstApproval()
    {
        var run = new PlayedRun(Stop, Dump(), Start, Report);

        run.Play().ShouldBe("1@web-1 1@web-2 2@web-1 3@web-1 3@web-2 4@web-1");
        (run.Scenario.State, run.Requests.Count).ShouldBe((SessionState.Completed, 1));
    }

    [Theory]
    [InlineData("", "1@web-1 1@web-2 2@web-1 4@web-1 4@web-2")]
    [InlineData(", on_failure: rollback", "1@web-1 1@web-2 2@web-1 4@web-1 4@web-2")]
    [InlineData(", on_failure: pause", "1@web-1 1@web-2 2@web-1")]
    public void KnownFailure_RunsTheCleanupBeforeThePause_UnlessTheAuthorPauses(string setting, string expected)
    {
        var run = new PlayedRun(Stop, Dump(setting), Report, Start) { Failures = ["2@web-1"] };

        run.Play().ShouldBe(expected);
        (run.Scenario.State, run.Scenario.Current.Cursor, run.Requests.Count).ShouldBe((SessionState.Paused, 2, 1));
    }

    [Fact]
    public void FailureOnTheFirstHost_RollsBack_AndCleansOnlyThatHost()
    {
        var run = new PlayedRun(Stop, Start) { Failures = ["1@web-1"] };

        run.Play().ShouldBe("1@web-1 -1@web-1 2@web-1");
        (run.Scenario.State, run.Scenario.Current.Reason).ShouldBe((SessionState.Failed, SessionReason.RolledBack));
        run.Scenario.Current.Detail.ShouldEndWith("; the cleanup ran");
    }

    [Fact]
    public void FailedRollback_WaitsForAPerson_WhoseCancellationRunsTheCleanup()
    {
        var run = new PlayedRun(Stop, Start) { Failures = ["1@web-1", "-1@web-1"] };

        run.Play().ShouldBe("1@web-1 -1@web-1");
        run.Direct(DirectiveKind.Cancel).ShouldBe("2@web-1");
        run.Scenario.State.ShouldBe(SessionState.Cancelled);
    }

    [Fact]
    public void UnknownOutcome_WaitsForAPerson()
    {
        var run = new PlayedRun(Stop, Dump(), Start);
        run.Play(until: "2");

        run.Scenario.ReportFrame(run.Scenario.CreateResult(StepOutcome.Unknown, null, StepReason.ConnectionLost) with { ExecutionMs = 5 });

        run.Play().ShouldBeEmpty();
        run.Scenario.State.ShouldBe(SessionState.Paused);
    }

    [Fact]
    public void FailureBeforeAnyChange_RunsNoCleanup() =>
        new PlayedRun("{hosts: web-1, command: [test, -e, /srv]}", Stop, Start) { Failures = ["1@web-1"] }.Play().ShouldBe("1@web-1");

    [Fact]
    public void Retry_RepeatsThePreparationOnAllHosts_AndTheCleanup()
    {
        var run = new PlayedRun(Stop, Dump(), Start) { Failures = ["2@web-1"] };
        run.Play();

        run.Direct(DirectiveKind.Retry).ShouldBe("1@web-1 1@web-2 2@web-1 3@web-1 3@web-2");
        (run.Scenario.State, run.Requests.Count).ShouldBe((SessionState.Completed, 2));
    }

    [Fact]
    public void Resume_SaysWhatIsMissing_AndRunsTheCleanupAgain()
    {
        var run = new PlayedRun(Stop, Dump(), Report, Start) { Failures = ["2@web-1"] };
        run.Play();

        DirectiveRules.GetAvailableDirectives(run.Scenario.Current)
            .ShouldContain(view => view.Directive == DirectiveKind.Resume && view.Effect.Contains("the cleanup removed"));
        run.Direct(DirectiveKind.Resume).ShouldBe("3@web-1 4@web-1 4@web-2");
    }

    [Fact]
    public void Cancel_DuringAChange_StopsItFirst_AndASecondOneEndsTheCleanup()
    {
        var run = new PlayedRun(Stop, Dump(), Start) { Failures = ["2@web-1"] };
        run.Play(until: "2");

        run.Scenario.ExecuteCommand(new CancelSession("enough") { Actor = Operator });

        run.Scenario.Current.Run!.Stop.ShouldNotBeNull();
        run.Play(until: "3").ShouldBe("2@web-1");
        run.Scenario.ExecuteCommand(new CancelSession("now") { Actor = Operator });
        run.Scenario.State.ShouldBe(SessionState.Cancelled);
    }

    [Fact]
    public void FailedCleanup_DoesNotStopTheOthers_AndIsReported()
    {
        var run = new PlayedRun(Stop, Dump(), Start, Start) { Failures = ["2@web-1", "3@web-1"] };

        run.Play().ShouldEndWith("2@web-1 3@web-1 4@web-1 4@web-2");
        run.Scenario.Current.Detail.ShouldEndWith("the cleanup failed at step 3");
        run.Scenario.Events.OfType<CleanupStarted>().ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData(1, "1@web-1 2@web-1 3@web-1", "1@web-1 2@web-1 3@web-1 4@web-2 5@web-2 6@web-2")]
    [InlineData(2, "1@web-1 2@web-1 3@web-1 4@web-2 5@web-2 6@web-2", "1@web-1 2@web-1 3@web-1")]
    public void RollingUpdate_CleansTheFailedWave_WhichARetryPreparesAgain(int stopAfter, string first, string retried)
    {
        var steps = "{command: [touch, /run/a], irreversible: true}, {command: [touch, /run/b], irreversible: true}, "
            + "{command: [rm, /run/a], irreversible: true, always: true}";
        var run = new PlayedRun($"{{hosts: [web-1, web-2], rollout: {{stop_after: {stopAfter}}}, steps: [{steps}]}}") { Failures = ["2@web-1"] };

        run.Play().ShouldBe(first);
        run.Direct(DirectiveKind.Retry).ShouldBe(retried);
        run.Scenario.State.ShouldBe(SessionState.Completed);
    }

    private static string Dump(string setting = "") => $"{{hosts: web-1, command: [tar, -cf, /srv/a.tar, /srv/a], irreversible: true{setting}}}";
}
