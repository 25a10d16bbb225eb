using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests step groups that run in waves of hosts and continue without the hosts that fail.</summary>
public class SessionWaveTests
{
    [Fact]
    public void HostFails_ItsLaterStepsAreSkipped_TheOthersGoOn_AndTheRunPausesBehindTheGroup()
    {
        var play = new SessionPlay(Plan(OneByOne(stopAfter: 2))).Ready();
        End(play, StepOutcome.Failed);
        play.It.Steps[1].Detail.ShouldBe("an earlier step failed on web-1");
        play.It.Run!.Key.Step.ShouldBe(3);
        foreach (var _ in Enumerable.Range(3, 4)) End(play, StepOutcome.Succeeded);

        States(play).ShouldBe("failed skipped succeeded succeeded succeeded succeeded pending");
        play.State.ShouldBe(SessionState.Paused);
        play.It.Detail.ShouldBe("step 1 (step 1) failed");

        play.Ask(new GiveDirective(DirectiveKind.Resume, "without web-1") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        End(play, StepOutcome.Succeeded);
        play.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void Retried_TheGroupIsDoneForTheHostThatFailed_AndForNoOther()
    {
        var play = new SessionPlay(Plan(OneByOne(stopAfter: 2))).Ready();
        End(play, StepOutcome.Failed);
        foreach (var _ in Enumerable.Range(3, 4)) End(play, StepOutcome.Succeeded);

        play.Ask(new GiveDirective(DirectiveKind.Retry, "web-1 is repaired") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        play.It.Run!.Key.ShouldBe(play.It.Run.Key with { Step = 1, Attempt = 2 });
        End(play, StepOutcome.Succeeded);
        play.It.Run!.Key.Step.ShouldBe(2);
        End(play, StepOutcome.Succeeded);
        play.It.Run!.Key.Step.ShouldBe(7);
    }

    [Fact]
    public void TooManyFail_NothingFurtherBegins()
    {
        var play = new SessionPlay(Plan(OneByOne(stopAfter: 2))).Ready();
        End(play, StepOutcome.Failed);
        End(play, StepOutcome.Failed);

        play.State.ShouldBe(SessionState.Paused);
        States(play).ShouldBe("failed skipped failed pending pending pending pending");
    }

    [Fact]
    public void SeveralAtOnce_TheNextStepRunsOnTheOthers_AndARetryWhereItHasNotRun()
    {
        var play = new SessionPlay(Plan(Together(1), Together(2), Step(3))).Ready();
        Told(play, ("web-1", StepState.Succeeded), ("web-2", StepState.Failed), ("web-3", StepState.Succeeded));
        End(play, StepOutcome.Failed);
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-1", "web-3"]);
        Told(play, ("web-1", StepState.Succeeded), ("web-3", StepState.Succeeded));
        End(play, StepOutcome.Succeeded);
        play.State.ShouldBe(SessionState.Paused);

        play.Ask(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-2"]);
        Told(play, ("web-2", StepState.Succeeded));
        End(play, StepOutcome.Succeeded);
        play.It.Run!.Key.Step.ShouldBe(2);
        SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!).Hosts.ShouldBe(["web-2"]);
    }

    /// <summary>Creates two steps for each of three hosts, followed by one step outside the group.</summary>
    private static PlannedStep[] OneByOne(int stopAfter) =>
    [
        .. Enumerable.Range(1, 6).Select(n => Step(n) with { OnFailure = OnFailure.Pause, Wave = new("all", [$"web-{(n + 1) / 2}"], stopAfter) }),
        Step(7),
    ];

    private static PlannedStep Together(int number)
    {
        ImmutableArray<string> names = ["web-1", "web-2", "web-3"];
        return Step(number) with
        {
            OnFailure = OnFailure.Pause,
            Connector = "ssh",
            Hosts = [.. names.Select(n => new PlannedHost { Name = n, Address = "192.0.2.1", User = "deploy", KeyCredential = "key", HostKeys = [] })],
            Rollout = new Rollout(3, 2, 0),
            Wave = new("all", names, 2),
        };
    }

    private static void Told(SessionPlay play, params (string Host, StepState State)[] hosts) => play.Tell(play.Output(1, "", "hosts") with
    {
        Hosts = [.. hosts.Select(h => new HostProgress
        {
            Host = h.Host,
            State = h.State,
            Outcome = h.State == StepState.Succeeded ? StepOutcome.Succeeded : StepOutcome.Failed,
        })],
    }).ShouldBeOfType<SessionDecision.Accepted>();

    private static void End(SessionPlay play, StepOutcome outcome) =>
        play.Tell(play.Result(outcome, outcome == StepOutcome.Succeeded ? 0 : 1)).ShouldBeOfType<SessionDecision.Accepted>();

    private static string States(SessionPlay play) => string.Join(' ', play.It.Steps.Select(s => s.State.ToString().ToLowerInvariant()));
}
