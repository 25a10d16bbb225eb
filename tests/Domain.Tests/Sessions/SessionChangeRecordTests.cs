using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>The first mutating step waits for a fresh lookup of the ticket's change record.</summary>
public class SessionChangeRecordTests
{
    private const string OutsideWindowCondition = "!(change.approved && change.in_window)";

    [Fact]
    public void ChangeLookup_FailsUnderApprovalRequirement_AsksForItsApprovers()
    {
        var scenario = CreateScenarioWithRequirement(OutsideWindowCondition, "approval: 2 of approver");

        var request = ApplyLookupResult(scenario, new(null, "snow cannot be reached")).Events.OfType<ApprovalRequested>().ShouldHaveSingleItem();

        request.Quorum.ShouldBe("2 of approver");
        request.Rules[0].Reason.ShouldContain("snow cannot be reached");
    }

    [Fact]
    public void ChangeLookup_Fails_DeniesStep()
    {
        var scenario = CreateScenarioWithRequirement(OutsideWindowCondition, "deny: Needs a change");

        var events = ApplyLookupResult(scenario, new(null, "snow cannot be reached")).Events;

        events.OfType<StepFailed>().ShouldHaveSingleItem().Detail!.ShouldContain("snow cannot be reached");
    }

    [Fact]
    public void ChangeLookup_NotYetDone_WithholdsCommand()
    {
        var scenario = CreateScenarioWithRequirement(OutsideWindowCondition, "deny: Needs a change");

        scenario.Current.Run.ShouldBeNull();
        StepCheckRules.IsBetweenCommands(scenario.Current, scenario.Now).ShouldBeTrue();
        StepCheckRules.NeedsChangeLookup(scenario.Current, CreateContext(scenario)).ShouldBeTrue();
        ApplyLookupResult(scenario, new(new(true, true, T0.AddHours(-1), T0.AddHours(1)), null)).Session.Run.ShouldNotBeNull();
    }

    [Fact]
    public void ChangeLookup_LaterStepRequirementUnmet_FailsFirstMutatingStep() =>
        ApplyLookupResult(CreateScenarioWithRequirement($"step.number == 2 && {OutsideWindowCondition}", "deny: Needs a change"), new(ChangeRecord.None, null))
            .Events.OfType<StepFailed>().ShouldHaveSingleItem().Step.ShouldBe(1);

    [Fact]
    public void ChangeLookup_RequirementForOtherEnvironment_IsNotNeeded() =>
        CreateScenarioWithRequirement($"environment == 'prod' && {OutsideWindowCondition}", "deny: Needs a change").Current.Run.ShouldNotBeNull();

    [Fact]
    public void IsChange_PreviewStep_ReturnsFalse()
    {
        var preview = Step(1, s => s with { StepId = "preview_1", Command = new() { Argv = ["/bin/touch", "x"] } });
        var change = Step(2, s => s with { Command = preview.Command, Preview = new(preview.Command, [], "steps.preview_1.effect") });
        var plan = Plan(preview, change);

        plan.Steps.Select(s => StepChecker.IsChange(PolicyData.Default, plan, s)).ShouldBe([false, true]);
    }

    private static DecisionContext CreateContext(SessionScenario scenario) => new(TestSessionId, scenario.Now, "system", scenario.Options, scenario.Policy);

    private static SessionDecision.Accepted ApplyLookupResult(SessionScenario scenario, ChangeRecordLookupResult lookupResult)
    {
        var context = CreateContext(scenario) with { ChangeLookup = new(lookupResult, "", null) };
        return SessionMachine.HandleInput(scenario.Current, new SessionInput.TimePassed(null), context).ShouldBeOfType<SessionDecision.Accepted>();
    }

    private static SessionScenario CreateScenarioWithRequirement(string condition, string effect)
    {
        var text = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n"
            + $"requirements: [{{id: c, when: \"{condition}\", {effect}}}]";
        var plan = Steps(2, AsChange);
        var scenario = new SessionScenario(plan, create: false) { Policy = PolicyData.Load(text, out _).ShouldNotBeNull() };
        scenario.ExecuteCommand(new CreateSession
        {
            Actor = Operator,
            TicketId = "CHG1",
            Plan = plan,
            Facts = new() { Requester = SessionSource.Person, Groups = ["operator"], HostCount = 0, BlastRadius = BlastRadius.Low, Hosts = [] },
        });
        return scenario.AssignWorker();
    }
}
