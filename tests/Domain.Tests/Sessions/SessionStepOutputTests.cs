using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests step outputs that later steps use, and step conditions.</summary>
public class SessionStepOutputTests
{
    private static readonly PlannedStep FindPidStep = Step(1) with
    {
        StepId = "find",
        Outputs = [new StepOutputRule("pid", null, null, null)],
        Idempotent = true,
    };

    [Fact]
    public void Gate_StepUsesEarlierOutput_ShowsSubstitutedCommand()
    {
        var scenario = new SessionScenario(Plan(FindPidStep, CreateStepUsingPid(2)).WithGatesAt(2)).AssignWorker();

        scenario.ReportFrame(CreateResultWithPid(scenario, "4711")).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.OpenApproval!.Request.Commands.ShouldHaveSingleItem().Argv.ShouldBe(["kill", "4711"]);
        scenario.CastVote(approved: true);
        var command = SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!);
        command.Command.Argv.ShouldBe(["kill", "4711"]);
        command.Values.ShouldBe([new NamedValue("steps.find.pid", "4711")]);
    }

    [Theory]
    [InlineData(ReadAssumption.Proven, "4711", true)]
    [InlineData(ReadAssumption.Proven, "--format=%G?", false)]
    [InlineData(ReadAssumption.Apparent, "--format=%G?", true)]
    public void DeferredRead_ValueIsKnown_RunsOnlyIfAssumptionHolds(ReadAssumption assumption, string value, bool isRun)
    {
        var read = Step(2) with
        {
            Command = new() { Argv = ["git", "log", "steps.find.pid"] },
            Template = new StepTemplate { Command = new() { Argv = ["git", "log", "{{steps.find.pid}}"] }, Needs = ["steps.find.pid"] },
            ReadAssumption = assumption,
        };
        var scenario = new SessionScenario(Plan(FindPidStep, read)) { Policy = PolicyData.Default }.AssignWorker();

        scenario.ReportFrame(CreateResultWithPid(scenario, value));

        (scenario.Current.Run?.Key.Step == 2).ShouldBe(isRun);
    }

    /// <summary>
    /// A resource that a step creates has a name only after the step succeeds. The rollback must remove exactly that resource.
    /// </summary>
    [Theory]
    [InlineData(StepOutcome.Succeeded, "4711")]
    [InlineData(StepOutcome.Failed, null)]
    public void Rollback_UsesOwnStepOutput_RunsOnlyIfOutputExists(StepOutcome outcome, string? pid)
    {
        var creatingStep = WithRollback(FindPidStep) with { Template = new StepTemplate { Rollback = new() { Argv = ["kill", "{{steps.find.pid}}"] } } };
        var scenario = new SessionScenario(Plan(creatingStep, WithRollback(Step(2)))).AssignWorker();
        scenario.ReportFrame(outcome == StepOutcome.Succeeded ? CreateResultWithPid(scenario, "4711") : scenario.CreateResult(outcome, 1))
            .ShouldBeOfType<SessionDecision.Accepted>();
        if (outcome == StepOutcome.Succeeded)
            scenario.ExecuteCommand(new RollBackSession(1, "undo") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        if (scenario.Current.Run is { Key.IsRollback: false }) scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1));

        if (pid is null)
        {
            scenario.State.ShouldBe(SessionState.Paused);
            scenario.Current.Steps[0].RollbackOutcome.ShouldBe(StepOutcome.NotRun);
            return;
        }

        var command = SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!);
        command.Command.Argv.ShouldBe(["kill", pid]);
        command.Values.ShouldBe([new NamedValue("steps.find.pid", pid)]);
        StepOutputSubstitution.SubstituteOutputs(creatingStep, command.Values, StepOrigin.FromPlan(scenario.Current.Plan)).RollbackDigest.ShouldBe(
            command.Digest);
    }

    /// <summary>The approval covered only the process ID that the step output at that time.</summary>
    [Fact]
    public void IsStepApproved_OutputValuesChanged_ReturnsFalse()
    {
        var scenario = new SessionScenario(Plan(FindPidStep with { OnFailure = OnFailure.Pause },
            CreateStepUsingPid(2) with { OnFailure = OnFailure.Pause }).WithGatesAt(2)).AssignWorker();
        scenario.ReportFrame(CreateResultWithPid(scenario, "4711")).ShouldBeOfType<SessionDecision.Accepted>();
        var first = scenario.Current.OpenApproval!;
        scenario.CastVote(approved: true);
        scenario.ExecuteCommand(new RollBackSession(null, "undo") { Actor = Operator });
        var digest = scenario.Current.Plan.Steps[1].Digest;

        var refilled = StepDataFold.ApplyStepFilled(
            scenario.Current,
            new StepFilled
            {
                Step = 2,
                Attempt = 2,
                Values = [new("steps.find.pid", "4712")],
            }
        );

        refilled.Plan.Steps[1].Digest.ShouldNotBe(digest);
        refilled.IsStepApproved(2, refilled.Steps[1].Attempt).ShouldBeFalse();
        refilled.IsStepApproved(2, 1).ShouldBeTrue();
        first.Request.Digest.ShouldNotBeEmpty();
    }

    [Theory]
    [InlineData("int(steps.find.pid) > 5000", StepState.Skipped, SessionState.Completed)]
    [InlineData("int(steps.find.pid) > 1", StepState.Running, SessionState.Executing)]
    [InlineData("int(steps.find.nothing) > 1", StepState.Failed, SessionState.Failed)]
    public void Condition_OnEarlierOutput_SkipsRunsOrFailsStep(string condition, StepState step, SessionState state)
    {
        var conditional = Step(2) with { Template = new StepTemplate { When = condition } };
        var scenario = new SessionScenario(Plan(FindPidStep, conditional)).AssignWorker();

        scenario.ReportFrame(CreateResultWithPid(scenario, "4711")).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[1].State.ShouldBe(step);
        scenario.State.ShouldBe(state);
    }

    [Fact]
    public void OmittedStep_DeniedByPolicy_IsSkipped()
    {
        var scenario = new SessionScenario(Plan(Step(1) with { Omitted = "its condition does not hold", Decision = Denied }, Step(2))).AssignWorker();

        scenario.Current.Steps[0].State.ShouldBe(StepState.Skipped);
        scenario.Current.Run!.Key.Step.ShouldBe(2);
    }

    /// <summary>A step fails if the worker reports missing, extra or invalid outputs.</summary>
    [Fact]
    public void StepResult_OutputsNotAsDeclared_FailsStep()
    {
        ImmutableArray<NamedValue>[] invalidOutputs =
        [
            default,
            [new("uid", "1")],
            [new("pid", "1"), new("more", "2")],
            [new("pid", new string('x', 5000))],
            [new("pid", "a\0b")],
        ];
        foreach (var outputs in invalidOutputs)
        {
            var scenario = new SessionScenario(Plan(FindPidStep, CreateStepUsingPid(2))).AssignWorker();

            scenario.ReportFrame(scenario.CreateResult() with { Outputs = outputs }).ShouldBeOfType<SessionDecision.Accepted>();

            scenario.Current.Steps[0].Reason.ShouldBe(StepReason.ExpectationFailed);
        }
    }

    [Fact]
    public void OutputReference_SourceStepSkipped_FailsWithValueMissing()
    {
        var scenario = new SessionScenario(Plan(FindPidStep with { Omitted = "no" }, CreateStepUsingPid(2))).AssignWorker();

        scenario.Current.Steps[1].Reason.ShouldBe(StepReason.ValueMissing);
        scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldContain("steps.find.pid");
    }

    /// <summary>
    /// An included runbook's input constraints also apply to step outputs. An invalid value fails the step before any approval is
    /// requested.
    /// </summary>
    [Theory]
    [InlineData("4711", StepState.AwaitingApproval)]
    [InlineData("4711; reboot", StepState.Failed)]
    public void OutputAsRunbookInput_GatedStep_IsValidatedBeforeApproval(string output, StepState state)
    {
        var scenario = new SessionScenario(Plan(FindPidStep, CreateStepWithPidInput(2)).WithGatesAt(2)).AssignWorker();

        scenario.ReportFrame(CreateResultWithPid(scenario, output)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[1].State.ShouldBe(state);
        if (state != StepState.Failed)
        {
            scenario.Current.OpenApproval!.Request.Commands.ShouldHaveSingleItem().Argv.ShouldBe(["kill", "4711"]);
            return;
        }

        scenario.Current.Steps[1].Reason.ShouldBe(StepReason.ValueMissing);
        scenario.Current.Steps[1].Detail.ShouldMention("steps.find.pid ... pid ... rb-kill ... [0-9]+");
    }

    [Theory]
    [InlineData("4711", "inputs.use1_pid > 5", StepState.Running)]
    [InlineData("4", "inputs.use1_pid > 5", StepState.Skipped)]
    [InlineData("many", "inputs.use1_pid > 5", StepState.Failed)]
    [InlineData("many", "true || inputs.use1_pid > 5", StepState.Failed)]
    [InlineData("many", "false && inputs.use1_pid > 5", StepState.Skipped)]
    public void Condition_OnInputFromStepOutput_UsesOutputValue(string output, string condition, StepState state)
    {
        var template = CreateStepWithPidInput(2).Template! with { When = condition, Command = null, Needs = [] };
        template = template with { Arguments = [template.Arguments[0] with { Type = InputType.Integer, Pattern = null }] };
        var scenario = new SessionScenario(Plan(FindPidStep, Step(2) with { Template = template })).AssignWorker();

        scenario.ReportFrame(CreateResultWithPid(scenario, output)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[1].State.ShouldBe(state);
    }

    [Fact]
    public void OutputAsRunbookInput_PerHostOutputs_IsValidatedForEachHost()
    {
        var scenario = new SessionScenario(Plan(WithTwoHosts(FindPidStep), WithTwoHosts(CreateStepWithPidInput(2)))).AssignWorker();
        ReportPidsPerHost(scenario, ("web-1", "11"), ("web-2", "x"));

        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldStartWith("on web-2, steps.find.pid is used as");
        var validScenario = new SessionScenario(Plan(WithTwoHosts(FindPidStep), WithTwoHosts(CreateStepWithPidInput(2)))).AssignWorker();
        ReportPidsPerHost(validScenario, ("web-1", "11"), ("web-2", "22"));
        validScenario.ReportFrame(validScenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();
        PerHostOutputResolver.GetCommandForHost(validScenario.Current.Plan.Steps[1], "web-2", isRollback: false).Argv.ShouldBe(["kill", "22"]);
    }

    /// <summary>Each host uses its own output. Policy and the worker see each host's command.</summary>
    [Fact]
    public void PerHostOutputs_UsedByLaterStep_AreSubstitutedPerHost()
    {
        var scenario = new SessionScenario(Plan(WithTwoHosts(FindPidStep), WithTwoHosts(CreateStepUsingPid(2)))).AssignWorker();
        ReportPidsPerHost(scenario, ("web-1", "11"), ("web-2", "22"));

        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();

        var command = SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!);
        command.Command.Argv.ShouldBe(["kill", "steps.find.pid"]);
        command.HostValues.Select(h => $"{h.Host} {h.Values[0].Value}").ShouldBe(["web-1 11", "web-2 22"]);
        var step = scenario.Current.Plan.Steps[1];
        PerHostOutputResolver.GetCommandForHost(step, "web-2", isRollback: false).Argv.ShouldBe(["kill", "22"]);
        PerHostOutputResolver.GetDistinctCommandVariants(step).Select(s => s.Command.Argv[1]).ShouldBe(["11", "22"]);
        StepDigest
            .ComputeForStep(step, StepOrigin.FromPlan(scenario.Current.Plan))
            .ShouldNotBe(
                StepDigest.ComputeForStep(
                    step with { HostValues = [step.HostValues[1], step.HostValues[0]] }, StepOrigin.FromPlan(scenario.Current.Plan)));
    }

    [Fact]
    public void PerHostOutputs_MissingOnOneHost_FailsStepNamingHost()
    {
        var scenario = new SessionScenario(Plan(WithTwoHosts(FindPidStep), WithTwoHosts(CreateStepUsingPid(2)))).AssignWorker();
        ReportPidsPerHost(scenario, ("web-1", "11"), ("web-2", null));

        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[1].Reason.ShouldBe(StepReason.ValueMissing);
        scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldContain("not available for web-2");
    }

    /// <summary>The external policy evaluates the substituted values before any approval is requested, and its denial is final.</summary>
    [Theory]
    [InlineData(Verdict.Allow, SessionState.Executing)]
    [InlineData(Verdict.Deny, SessionState.Failed)]
    public void ExternalPolicy_SubstitutedCommand_WaitsForVerdict(Verdict verdict, SessionState state)
    {
        var scenario = new SessionScenario(Plan(FindPidStep, CreateStepUsingPid(2))).AssignWorker();
        var context = new DecisionContext(scenario.Current.Id, scenario.Current.LastAt, "system", Options) { HasExternalPolicy = true };
        var afterOutput = SessionMachine
            .HandleInput(scenario.Current,
                new SessionInput.FrameReceived(scenario.Current.Placement.Worker!.Value, CreateResultWithPid(scenario, "4711")), context)
            .ShouldBeOfType<SessionDecision.Accepted>()
            .Session;
        (afterOutput.Run, afterOutput.Steps[1].AwaitsOpinion).ShouldBe((null, true));

        var evaluation = new SessionInput.ExternalPolicyEvaluated(2, 1, afterOutput.Plan.Steps[1].Decision with { Verdict = verdict, Reason = "the judge's" });
        var after = SessionMachine.HandleInput(afterOutput, evaluation, context).ShouldBeOfType<SessionDecision.Accepted>().Session;

        after.State.ShouldBe(state);
        (after.Run is null).ShouldBe(verdict == Verdict.Deny);
        after.Steps[1].AwaitsOpinion.ShouldBeFalse();
    }

    [Fact]
    public void BuildSessionView_SkippedStep_ShowsSubstitutedCommand()
    {
        var conditional = CreateStepUsingPid(2) with { Template = CreateStepUsingPid(2).Template! with { When = "int(steps.find.pid) > 5000" } };
        var scenario = new SessionScenario(Plan(FindPidStep, conditional)).AssignWorker();

        scenario.ReportFrame(CreateResultWithPid(scenario, "4711")).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[1].State.ShouldBe(StepState.Skipped);
        SessionViewBuilder.BuildSessionView(scenario.Current).Steps[1].Command.Argv.ShouldBe(["kill", "4711"]);
        SessionRowBuilder.BuildChangedStepRows(null, scenario.Current)[1].Values.ShouldBe([new NamedValue("steps.find.pid", "4711")]);
    }

    private static void ReportPidsPerHost(SessionScenario scenario, params (string Host, string? Pid)[] hosts) =>
        scenario.ReportFrame(
                scenario.CreateOutput(1, "", "hosts") with
                {
                    Hosts =
                    [
                        .. hosts.Select(h => new HostProgress
                        {
                            Host = h.Host,
                            State = h.Pid is null ? StepState.Failed : StepState.Succeeded,
                            Outputs = h.Pid is null ? default : [new("pid", h.Pid)],
                        }),
                    ],
                }
            )
            .ShouldBeOfType<SessionDecision.Accepted>();

    private static PlannedStep WithTwoHosts(PlannedStep step) =>
        step with
        {
            Connector = "ssh",
            Hosts =
            [
                .. Enumerable
                    .Range(1, 2)
                    .Select(n => new PlannedHost
                    {
                        Name = $"web-{n}",
                        Address = "192.0.2.1",
                        User = "u",
                        KeyCredential = "k",
                        HostKeys = [],
                    }),
            ],
            Rollout = new Rollout(1, 1, 0),
        };

    private static StepResultFrame CreateResultWithPid(SessionScenario scenario, string pid) =>
        scenario.CreateResult() with { Outputs = [new("pid", pid)] };

    /// <summary>Creates a step of an included runbook whose input is the first step's output.</summary>
    private static PlannedStep CreateStepWithPidInput(int number) => CreateStepUsingPid(number) with
    {
        Template = new StepTemplate
        {
            Command = new() { Argv = ["kill", "{{inputs.use1_pid}}"] },
            Needs = ["steps.find.pid"],
            Arguments =
            [
                new InputDeclaration { Name = "use1_pid", Pattern = "[0-9]+", Description = "pid of rb-kill", Value = "{{steps.find.pid}}" },
            ],
        },
    };

    private static PlannedStep CreateStepUsingPid(int number) =>
        Step(number) with
        {
            Command = new() { Argv = ["kill", "steps.find.pid"] },
            Template = new StepTemplate
            {
                Command = new() { Argv = ["kill", "{{steps.find.pid}}"] },
                Needs = ["steps.find.pid"],
            },
        };
}
