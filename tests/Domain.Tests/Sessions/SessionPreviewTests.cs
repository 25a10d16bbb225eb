using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests that an approval covers exactly what the preview showed.</summary>
public class SessionPreviewTests
{
    private const string PreviewEffectKey = "steps.preview_1.effect";

    private static readonly PlannedStep PreviewStep = Step(1) with
    {
        StepId = "preview_1",
        Outputs = [new StepOutputRule("effect", null, null, null) { Ignore = [] }],
    };

    /// <summary>The approval request includes the preview for every host and step, so no further approval is needed between hosts.</summary>
    [Fact]
    public void RollingGroup_WithPreviews_IsApprovedOnceForAllHosts()
    {
        var scenario = new SessionScenario(Plan(WithHosts(PreviewStep, "web-1", "web-2"), CreateGroupStep(2, "web-1"), CreateGroupStep(3, "web-2")).WithSharedGate(2, 2, 3)).AssignWorker();
        ReportPreviewPerHost(scenario, new("web-1", "a"), new("web-2", "b"));

        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.OpenApproval!.Request.StepNumbers.ShouldBe([2, 3]);
        scenario.Current.Plan.Steps[2].HostValues.Single().Values.ShouldBe([new NamedValue(PreviewEffectKey, "b")]);
        var digest = scenario.Current.Plan.Steps[2].Digest;
        scenario.CastVote(approved: true);
        ReportPreviewPerHost(scenario, new NamedValue("web-1", ""));
        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();
        (scenario.Current.Run!.Key.Step, scenario.Current.Plan.Steps[2].Digest).ShouldBe((3, digest));
    }

    [Fact]
    public void Resume_AfterFailedPreview_SaysThatItsStepCannotRun()
    {
        var scenario = new SessionScenario(Plan(PreviewStep with { OnFailure = OnFailure.Pause }, CreatePreviewedStep(2))).AssignWorker();
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1));

        var resume = DirectiveRules.GetAvailableDirectives(scenario.Current).Single(view => view.Directive == DirectiveKind.Resume);
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "skip") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[1].State.ShouldBe(StepState.Failed);
        resume.Effect.ShouldEndWith("skipping step 1; step 2 cannot run without its preview");
    }

    /// <summary>The change no longer matches the approved preview, so a retry shows approvers a new preview first.</summary>
    [Theory]
    [InlineData("other", SessionState.WaitingForApproval)]
    [InlineData("same", SessionState.Executing)]
    public void Retry_AfterPreviewMismatch_RerunsPreviewBeforeApproval(string effect, SessionState state)
    {
        var scenario = new SessionScenario(Plan(PreviewStep, CreatePreviewedStep(2)).WithGatesAt(2)).AssignWorker();
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [new("effect", "same")] });
        scenario.CastVote(approved: true);
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.NotRun, null, StepReason.DigestMismatch));
        scenario.State.ShouldBe(SessionState.Paused);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "look again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        (scenario.Current.Run!.Key.Step, scenario.Current.Run.Key.Attempt).ShouldBe((1, 2));
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [new("effect", effect)] });
        if (scenario.State == SessionState.WaitingForApproval && effect == "same") scenario.CastVote(approved: true);
        scenario.State.ShouldBe(state);
    }

    [Theory]
    [InlineData(null, true, SessionState.Executing)]
    [InlineData("1.0", true, SessionState.Executing)]
    [InlineData("1.0", false, SessionState.Executing)]
    [InlineData("2.0", true, SessionState.Paused)]
    public void PreviewMismatch_WorkerKeptAssignment_PreviewsAgainOnlyIfUpgraded(string? previousRelease, bool wasLost, SessionState expected)
    {
        var scenario = new SessionScenario(Plan(PreviewStep, CreatePreviewedStep(2)).WithGatesAt(2)) { WorkerRelease = previousRelease }
            .AssignWorker();
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [new("effect", "old")] });
        if (wasLost) scenario.ApplyInput(new SessionInput.WorkerReleaseRequested(WorkerA, scenario.Assignment, IsStopping: true));
        scenario.ApplyInput(new SessionInput.WorkerReconnected(WorkerA, scenario.Assignment, "2.0"));
        scenario.CastVote(approved: true);

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.NotRun, null, StepReason.DigestMismatch));

        scenario.State.ShouldBe(expected);
        if (expected == SessionState.Paused) return;
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [new("effect", "new")] });
        scenario.State.ShouldBe(SessionState.WaitingForApproval);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("1.0")]
    public void PreviewMismatch_AfterUpgrade_AsksAgainOnce(string? previousRelease)
    {
        var scenario = new SessionScenario(Plan(PreviewStep, CreatePreviewedStep(2)).WithGatesAt(2)) { WorkerRelease = previousRelease }
            .AssignWorker();
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [new("effect", "old")] });
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.WorkerRelease = "2.0";
        scenario.CastVote(approved: true).AssignWorker();

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.NotRun, null, StepReason.DigestMismatch));

        (scenario.Current.Run!.Key.Step, scenario.Current.Run.Key.Attempt).ShouldBe((1, 2));
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [new("effect", "new")] });
        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.CastVote(approved: true);
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.NotRun, null, StepReason.DigestMismatch));
        scenario.State.ShouldBe(SessionState.Paused);
    }

    /// <summary>The preview runs again just before the change, so other sessions need not wait for the approval.</summary>
    [Fact]
    public void TargetLocks_OnlyPreviewed_AreReleasedDuringApproval()
    {
        var scenario = new SessionScenario(Plan(
            WithTargets(Step(1), "host:db-1"), WithTargets(PreviewStep with { Number = 2 }, "host:db-1", "host:web-1"), WithTargets(CreatePreviewedStep(3), "host:web-1")).WithGatesAt(3))
        {
            Targets = new() { Taken = true },
        }.AssignWorker();
        scenario.ReportFrame(scenario.CreateResult());
        scenario.Current.HoldsTargets.ShouldBeTrue();
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [new("effect", "same")] });

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        (scenario.Current.HoldsTargets, SessionTargetRules.CanReleaseUnusedLocks(scenario.Current)).ShouldBe((false, true));
        scenario.Current.ActedOn.ShouldBe(["host:db-1"], "what the first step did stands");

        scenario.Targets = new() { Taken = false, Locks = [new("host:web-1", new(99))] };
        scenario.CastVote(approved: true);
        (scenario.State, scenario.Current.Run).ShouldBe((SessionState.Executing, null));
        scenario.Current.TargetsWaitFor.ShouldBe("host:web-1 is locked by run 99");
        scenario.Targets = new() { Taken = true };
        scenario.ApplyInput(new SessionInput.TargetLocksChecked()).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.Current.Run!.Key.Step.ShouldBe(3);
    }

    [Theory]
    [InlineData("command", true)]
    [InlineData("rb-stored", false)]
    public void Command_ApprovedWithoutPreview_HasTheRequestTimeIfAdHoc(string runbook, bool isChecked)
    {
        var scenario = new SessionScenario(Plan(WithHosts(Step(1), "web-1")).WithGatesAt(1) with { RunbookId = runbook }).AssignWorker();
        var requestedAt = scenario.Current.OpenApproval!.Request.RequestedAt;

        scenario.CastVote(approved: true);

        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).ApprovalRequestedAt.ShouldBe(isChecked ? requestedAt : null);
    }

    private static PlannedStep WithTargets(PlannedStep step, params string[] targets) => step with { Targets = [.. targets] };

    private static PlannedStep CreatePreviewedStep(int number) => Step(number) with
    {
        OnFailure = OnFailure.Pause,
        Preview = new PlannedPreview(new() { Argv = ["true"] }, [], PreviewEffectKey),
        Template = new StepTemplate { Needs = [PreviewEffectKey] },
    };

    private static PlannedStep CreateGroupStep(int number, string host) =>
        WithHosts(CreatePreviewedStep(number), host) with { Wave = new("all", [host], 2) };

    private static PlannedStep WithHosts(PlannedStep step, params string[] hosts) => step with
    {
        Connector = "ssh",
        Hosts = [.. hosts.Select(n => new PlannedHost { Name = n, Address = "192.0.2.1", User = "deploy", KeyCredential = "key", HostKeys = [] })],
        Rollout = new Rollout(hosts.Length, 1, 0),
    };

    /// <summary>Reports each host as succeeded, with its preview output.</summary>
    /// <param name="hostOutputs">The output for each host name. An empty value reports no output.</param>
    private static void ReportPreviewPerHost(SessionScenario scenario, params NamedValue[] hostOutputs) =>
        scenario.ReportFrame(scenario.CreateOutput(1, "", "hosts") with
        {
            Hosts = [.. hostOutputs.Select(f => new HostProgress
        {
            Host = f.Name,
            State = StepState.Succeeded,
            Outcome = StepOutcome.Succeeded,
            Outputs = f.Value.Length == 0 ? default : [new("effect", f.Value)],
        })],
        }).ShouldBeOfType<SessionDecision.Accepted>();
}
