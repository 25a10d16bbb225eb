using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The first mutating step waits for a fresh lookup of the ticket's change record.</summary>
public class SessionChangeRecordTests
{
    private const string InWindow = "!(change.approved && change.in_window)";

    [Theory]
    [InlineData("deny: Needs a change")]
    [InlineData("approval: 2 of approver")]
    public void LookupFails_TheStepIsDenied(string effect)
    {
        var play = Start(InWindow, effect);

        var events = LookUp(play, new(null, "snow cannot be reached")).Events;

        events.OfType<StepFailed>().ShouldHaveSingleItem().Detail!.ShouldContain("snow cannot be reached");
    }

    [Fact]
    public void WithoutALookup_NothingIsSent_AndTheStoredStateAsksForOne()
    {
        var play = Start(InWindow, "deny: Needs a change");

        play.It.Run.ShouldBeNull();
        SessionMachine.IsBetweenCommands(play.It, play.Now).ShouldBeTrue();
        SessionMachine.NeedsChangeLookup(play.It, CreateContext(play)).ShouldBeTrue();
        LookUp(play, new(new(true, true, T0.AddHours(-1), T0.AddHours(1)), null)).Session.Run.ShouldNotBeNull();
    }

    [Fact]
    public void RequirementOfALaterStep_StopsTheFirstChange() =>
        LookUp(Start($"step.number == 2 && {InWindow}", "deny: Needs a change"), new(ChangeRecord.None, null))
            .Events.OfType<StepFailed>().ShouldHaveSingleItem().Step.ShouldBe(1);

    [Fact]
    public void RequirementOfAnotherEnvironment_NeedsNoLookup() =>
        Start($"environment == 'prod' && {InWindow}", "deny: Needs a change").It.Run.ShouldNotBeNull();

    [Fact]
    public void WindowClosesAfterAPreview_ThePreviewIsNotTheFirstChange()
    {
        var preview = Step(1, s => s with { StepId = "preview_1", Command = new() { Argv = ["/bin/touch", "x"] } });
        var change = Step(2, s => s with { Command = preview.Command, Preview = new(preview.Command, [], "steps.preview_1.effect") });
        var plan = Plan(preview, change);

        plan.Steps.Select(s => FirstChangeValidator.IsMutatingStep(PolicyData.Default, plan, s)).ShouldBe([false, true]);
    }

    private static DecisionContext CreateContext(SessionPlay play) => new(Number, play.Now, "system", play.Options, play.Policy);

    private static SessionDecision.Accepted LookUp(SessionPlay play, ChangeRecordLookupResult answer)
    {
        var context = CreateContext(play) with { ChangeLookup = new(answer, "", ImmutableDictionary<string, InventoryHost>.Empty, null) };
        return SessionMachine.HandleInput(play.It, new SessionInput.TimePassed(null), context).ShouldBeOfType<SessionDecision.Accepted>();
    }

    private static SessionPlay Start(string when, string effect)
    {
        var text = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n"
            + $"requirements: [{{id: c, when: \"{when}\", {effect}}}]";
        var plan = Plan(Step(1), Step(2));
        var play = new SessionPlay(plan, create: false) { Policy = PolicyData.Load(text, out _).ShouldNotBeNull() };
        play.Ask(new CreateSession
        {
            Actor = Operator,
            TicketId = "CHG1",
            Plan = plan,
            Facts = new() { Requester = SessionSource.Person, Groups = ["operator"], HostCount = 0, BlastRadius = BlastRadius.Low, Hosts = [] },
        });
        return play.Ready();
    }
}
