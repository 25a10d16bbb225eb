using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests that an approval covers exactly what the preview showed.</summary>
public class SessionPreviewTests
{
    private const string Found = "steps.preview_1.effect";

    private static readonly PlannedStep Shows = Step(1) with
    {
        StepId = "preview_1",
        Outputs = [new StepOutputRule("effect", null, null, null) { Ignore = [] }],
    };

    /// <summary>The approval request includes the preview for every host and step, so no further approval is needed between hosts.</summary>
    [Fact]
    public void Group_IsDecidedOnce_WithThePreviewsOfAllItsHosts()
    {
        var play = new SessionPlay(Plan(On(Shows, "web-1", "web-2"), InGroup(2, "web-1"), InGroup(3, "web-2")).GatedOver(2, 2, 3)).Ready();
        Told(play, new("web-1", "a"), new("web-2", "b"));

        play.Tell(play.Result()).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.WaitingForApproval);
        play.It.OpenApproval!.Request.StepNumbers.ShouldBe([2, 3]);
        play.It.Plan.Steps[2].HostValues.Single().Values.ShouldBe([new NamedValue(Found, "b")]);
        var digest = play.It.Plan.Steps[2].Digest;
        play.Vote(approved: true);
        Told(play, new NamedValue("web-1", ""));
        play.Tell(play.Result()).ShouldBeOfType<SessionDecision.Accepted>();
        (play.It.Run!.Key.Step, play.It.Plan.Steps[2].Digest).ShouldBe((3, digest));
    }

    /// <summary>The change no longer matches the approved preview, so a retry shows approvers a new preview first.</summary>
    [Theory]
    [InlineData("other", SessionState.WaitingForApproval)]
    [InlineData("same", SessionState.Executing)]
    public void Retry_RunsThePreviewFirst_AndAsksWhenItShowsSomethingElse(string effect, SessionState state)
    {
        var play = new SessionPlay(Plan(Shows, Previewed(2)).GatedAt(2)).Ready();
        play.Tell(play.Result() with { Outputs = [new("effect", "same")] });
        play.Vote(approved: true);
        play.Tell(play.Result(StepOutcome.NotRun, null, StepReason.DigestMismatch));
        play.State.ShouldBe(SessionState.Paused);

        play.Ask(new GiveDirective(DirectiveKind.Retry, "look again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        (play.It.Run!.Key.Step, play.It.Run.Key.Attempt).ShouldBe((1, 2));
        play.Tell(play.Result() with { Outputs = [new("effect", effect)] });
        if (play.State == SessionState.WaitingForApproval && effect == "same") play.Vote(approved: true);
        play.State.ShouldBe(state);
    }

    /// <summary>The preview runs again just before the change, so other sessions need not wait for the approval.</summary>
    [Fact]
    public void WhilePeopleDecide_WhatWasOnlyLookedAtIsFree_AndIsTakenAgainBeforeTheChange()
    {
        var play = new SessionPlay(Plan(
            At(Step(1), "host:db-1"), At(Shows with { Number = 2 }, "host:db-1", "host:web-1"), At(Previewed(3), "host:web-1")).GatedAt(3))
        {
            Targets = new() { Taken = true },
        }.Ready();
        play.Tell(play.Result());
        play.It.HoldsTargets.ShouldBeTrue();
        play.Tell(play.Result() with { Outputs = [new("effect", "same")] });

        play.State.ShouldBe(SessionState.WaitingForApproval);
        (play.It.HoldsTargets, SessionTargetRules.CanReleaseUnusedLocks(play.It)).ShouldBe((false, true));
        play.It.ActedOn.ShouldBe(["host:db-1"], "what the first step did stands");

        play.Targets = new() { Taken = false, Locks = [new("host:web-1", new(99))] };
        play.Vote(approved: true);
        (play.State, play.It.Run).ShouldBe((SessionState.Executing, null));
        play.It.TargetsWaitFor.ShouldBe("host:web-1 is locked by run 99");
        play.Targets = new() { Taken = true };
        play.Do(new SessionInput.TargetLocksChecked()).ShouldBeOfType<SessionDecision.Accepted>();
        play.It.Run!.Key.Step.ShouldBe(3);
    }

    private static PlannedStep At(PlannedStep step, params string[] targets) => step with { Targets = [.. targets] };

    private static PlannedStep Previewed(int number) => Step(number) with
    {
        OnFailure = OnFailure.Pause,
        Preview = new PlannedPreview(new() { Argv = ["true"] }, [], Found),
        Template = new StepTemplate { Needs = [Found] },
    };

    private static PlannedStep InGroup(int number, string host) => On(Previewed(number), host) with { Wave = new("all", [host], 2) };

    private static PlannedStep On(PlannedStep step, params string[] hosts) => step with
    {
        Connector = "ssh",
        Hosts = [.. hosts.Select(n => new PlannedHost { Name = n, Address = "192.0.2.1", User = "deploy", KeyCredential = "key", HostKeys = [] })],
        Rollout = new Rollout(hosts.Length, 1, 0),
    };

    /// <summary>Reports each host as succeeded, with its preview output.</summary>
    /// <param name="found">The output for each host name. An empty value reports no output.</param>
    private static void Told(SessionPlay play, params NamedValue[] found) => play.Tell(play.Output(1, "", "hosts") with
    {
        Hosts = [.. found.Select(f => new HostProgress
        {
            Host = f.Name,
            State = StepState.Succeeded,
            Outcome = StepOutcome.Succeeded,
            Outputs = f.Value.Length == 0 ? default : [new("effect", f.Value)],
        })],
    }).ShouldBeOfType<SessionDecision.Accepted>();
}
