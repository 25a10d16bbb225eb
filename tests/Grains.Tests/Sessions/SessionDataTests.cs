using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests step outputs that later steps use, and step conditions.</summary>
public class SessionDataTests
{
    private static readonly PlannedStep Finds = Step(1) with
    {
        StepId = "find",
        Outputs = [new StepOutputRule("pid", null, null, null)],
        Idempotent = true,
    };

    [Fact]
    public void Gate_OfAStepWithFoundValues_OpensWithThemInPlace()
    {
        var play = new SessionPlay(Plan(Finds, Uses(2)).GatedAt(2)).Ready();

        play.Tell(Found(play, "4711")).ShouldBeOfType<SessionDecision.Accepted>();

        play.State.ShouldBe(SessionState.WaitingForApproval);
        play.It.OpenApproval!.Request.Commands.ShouldHaveSingleItem().Argv.ShouldBe(["kill", "4711"]);
        play.Vote(approved: true);
        var command = SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!);
        command.Command.Argv.ShouldBe(["kill", "4711"]);
        command.Values.ShouldBe([new NamedValue("steps.find.pid", "4711")]);
    }

    /// <summary>
    /// A resource that a step creates has a name only after the step succeeds. The rollback must remove exactly that resource.
    /// </summary>
    [Theory]
    [InlineData(StepOutcome.Succeeded, "4711")]
    [InlineData(StepOutcome.Failed, null)]
    public void Rollback_WithWhatItsOwnStepFound_HasTheValue_OrDoesNotRun(StepOutcome outcome, string? pid)
    {
        var makes = WithRollback(Finds) with { Template = new StepTemplate { Rollback = new() { Argv = ["kill", "{{steps.find.pid}}"] } } };
        var play = new SessionPlay(Plan(makes, WithRollback(Step(2)))).Ready();
        play.Tell(outcome == StepOutcome.Succeeded ? Found(play, "4711") : play.Result(outcome, 1)).ShouldBeOfType<SessionDecision.Accepted>();
        if (outcome == StepOutcome.Succeeded) play.Ask(new RollBackSession(1, "undo") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        if (play.It.Run is { Key.IsRollback: false }) play.Tell(play.Result(StepOutcome.Failed, 1));

        if (pid is null)
        {
            play.State.ShouldBe(SessionState.Paused);
            play.It.Steps[0].RollbackOutcome.ShouldBe(StepOutcome.NotRun);
            return;
        }

        var command = SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!);
        command.Command.Argv.ShouldBe(["kill", pid]);
        command.Values.ShouldBe([new NamedValue("steps.find.pid", pid)]);
        StepOutputSubstitution.SubstituteOutputs(makes, command.Values, StepOrigin.FromPlan(play.It.Plan)).RollbackDigest.ShouldBe(command.Digest);
    }

    /// <summary>The approval covered only the process ID that the step output at that time.</summary>
    [Fact]
    public void Approval_OfOtherValues_DoesNotCount()
    {
        var play = new SessionPlay(Plan(Finds with { OnFailure = OnFailure.Pause }, Uses(2) with { OnFailure = OnFailure.Pause }).GatedAt(2)).Ready();
        play.Tell(Found(play, "4711")).ShouldBeOfType<SessionDecision.Accepted>();
        var first = play.It.OpenApproval!;
        play.Vote(approved: true);
        play.Ask(new RollBackSession(null, "undo") { Actor = Operator });
        var digest = play.It.Plan.Steps[1].Digest;

        var again = StepDataFold.ApplyStepFilled(
            play.It,
            new StepFilled
            {
                Step = 2,
                Attempt = 2,
                Values = [new("steps.find.pid", "4712")],
            }
        );

        again.Plan.Steps[1].Digest.ShouldNotBe(digest);
        again.IsStepApproved(2, again.Steps[1].Attempt).ShouldBeFalse();
        again.IsStepApproved(2, 1).ShouldBeTrue();
        first.Request.Digest.ShouldNotBeEmpty();
    }

    [Theory]
    [InlineData("int(steps.find.pid) > 5000", StepState.Skipped, SessionState.Completed)]
    [InlineData("int(steps.find.pid) > 1", StepState.Running, SessionState.Executing)]
    [InlineData("int(steps.find.nothing) > 1", StepState.Failed, SessionState.Failed)]
    public void Condition_OnWhatWasFound_DecidesBeforeTheGate(string when, StepState step, SessionState state)
    {
        var conditional = Step(2) with { Template = new StepTemplate { When = when } };
        var play = new SessionPlay(Plan(Finds, conditional)).Ready();

        play.Tell(Found(play, "4711")).ShouldBeOfType<SessionDecision.Accepted>();

        play.It.Steps[1].State.ShouldBe(step);
        play.State.ShouldBe(state);
    }

    [Fact]
    public void OmittedStep_IsSkippedWithoutAQuestion()
    {
        var play = new SessionPlay(Plan(Step(1) with { Omitted = "its condition does not hold", Decision = Denied }, Step(2))).Ready();

        play.It.Steps[0].State.ShouldBe(StepState.Skipped);
        play.It.Run!.Key.Step.ShouldBe(2);
    }

    /// <summary>A step fails if the worker reports missing, extra or invalid outputs.</summary>
    [Fact]
    public void Outputs_OtherThanDeclared_FailTheStep()
    {
        ImmutableArray<NamedValue>[] told =
        [
            default,
            [new("uid", "1")],
            [new("pid", "1"), new("more", "2")],
            [new("pid", new string('x', 5000))],
            [new("pid", "a\0b")],
        ];
        foreach (var outputs in told)
        {
            var play = new SessionPlay(Plan(Finds, Uses(2))).Ready();

            play.Tell(play.Result() with { Outputs = outputs }).ShouldBeOfType<SessionDecision.Accepted>();

            play.It.Steps[0].Reason.ShouldBe(StepReason.ExpectationFailed);
        }
    }

    [Fact]
    public void Value_OfAStepThatWasSkipped_IsMissed()
    {
        var play = new SessionPlay(Plan(Finds with { Omitted = "no" }, Uses(2))).Ready();

        play.It.Steps[1].Reason.ShouldBe(StepReason.ValueMissing);
        play.It.Steps[1].Detail.ShouldNotBeNull().ShouldContain("steps.find.pid");
    }

    /// <summary>
    /// An included runbook's input constraints also apply to step outputs. An invalid value fails the step before any approval is
    /// requested.
    /// </summary>
    [Theory]
    [InlineData("4711", StepState.AwaitingApproval)]
    [InlineData("4711; reboot", StepState.Failed)]
    public void FoundValue_GivenToAUsedRunbook_IsCheckedBeforeTheGate(string found, StepState state)
    {
        var play = new SessionPlay(Plan(Finds, Given(2)).GatedAt(2)).Ready();

        play.Tell(Found(play, found)).ShouldBeOfType<SessionDecision.Accepted>();

        play.It.Steps[1].State.ShouldBe(state);
        if (state != StepState.Failed)
        {
            play.It.OpenApproval!.Request.Commands.ShouldHaveSingleItem().Argv.ShouldBe(["kill", "4711"]);
            return;
        }

        play.It.Steps[1].Reason.ShouldBe(StepReason.ValueMissing);
        play.It.Steps[1].Detail.ShouldBe("steps.find.pid is used as pid of rb-kill, which must match [0-9]+.");
    }

    [Theory]
    [InlineData("4711", "inputs.use1_pid > 5", StepState.Running)]
    [InlineData("4", "inputs.use1_pid > 5", StepState.Skipped)]
    [InlineData("many", "inputs.use1_pid > 5", StepState.Failed)]
    [InlineData("many", "true || inputs.use1_pid > 5", StepState.Failed)]
    [InlineData("many", "false && inputs.use1_pid > 5", StepState.Skipped)]
    public void Condition_OnAnInputThatAStepDecides_IsDecidedWithItsValue(string found, string when, StepState state)
    {
        var template = Given(2).Template! with { When = when, Command = null, Needs = [] };
        template = template with { Arguments = [template.Arguments[0] with { Type = InputType.Integer, Pattern = null }] };
        var play = new SessionPlay(Plan(Finds, Step(2) with { Template = template })).Ready();

        play.Tell(Found(play, found)).ShouldBeOfType<SessionDecision.Accepted>();

        play.It.Steps[1].State.ShouldBe(state);
    }

    [Fact]
    public void FoundValues_OfHosts_AreCheckedForEach()
    {
        var play = new SessionPlay(Plan(OnHosts(Finds), OnHosts(Given(2)))).Ready();
        Tell(play, ("web-1", "11"), ("web-2", "x"));

        play.Tell(play.Result()).ShouldBeOfType<SessionDecision.Accepted>();

        play.It.Steps[1].Detail.ShouldNotBeNull().ShouldStartWith("on web-2, steps.find.pid is used as");
        var good = new SessionPlay(Plan(OnHosts(Finds), OnHosts(Given(2)))).Ready();
        Tell(good, ("web-1", "11"), ("web-2", "22"));
        good.Tell(good.Result()).ShouldBeOfType<SessionDecision.Accepted>();
        PerHostOutputResolver.GetCommandForHost(good.It.Plan.Steps[1], "web-2", isRollback: false).Argv.ShouldBe(["kill", "22"]);
    }

    /// <summary>Each host uses its own output. Policy and the worker see each host's command.</summary>
    [Fact]
    public void Values_FoundOnHosts_AreEachHostsOwn()
    {
        var play = new SessionPlay(Plan(OnHosts(Finds), OnHosts(Uses(2)))).Ready();
        Tell(play, ("web-1", "11"), ("web-2", "22"));

        play.Tell(play.Result()).ShouldBeOfType<SessionDecision.Accepted>();

        var command = SessionFrameFactory.CreateCommandFrame(play.It, play.It.Run!);
        command.Command.Argv.ShouldBe(["kill", "steps.find.pid"]);
        command.HostValues.Select(h => $"{h.Host} {h.Values[0].Value}").ShouldBe(["web-1 11", "web-2 22"]);
        var step = play.It.Plan.Steps[1];
        PerHostOutputResolver.GetCommandForHost(step, "web-2", isRollback: false).Argv.ShouldBe(["kill", "22"]);
        PerHostOutputResolver.GetDistinctCommandVariants(step).Select(s => s.Command.Argv[1]).ShouldBe(["11", "22"]);
        StepDigest
            .ComputeForStep(step, StepOrigin.FromPlan(play.It.Plan))
            .ShouldNotBe(
                StepDigest.ComputeForStep(step with { HostValues = [step.HostValues[1], step.HostValues[0]] }, StepOrigin.FromPlan(play.It.Plan)));
    }

    [Fact]
    public void Value_ThatOneHostLacks_IsNamedBeforeAnythingRuns()
    {
        var play = new SessionPlay(Plan(OnHosts(Finds), OnHosts(Uses(2)))).Ready();
        Tell(play, ("web-1", "11"), ("web-2", null));

        play.Tell(play.Result()).ShouldBeOfType<SessionDecision.Accepted>();

        play.It.Steps[1].Reason.ShouldBe(StepReason.ValueMissing);
        play.It.Steps[1].Detail.ShouldNotBeNull().ShouldContain("not available for web-2");
    }

    /// <summary>The external policy evaluates the substituted values before any approval is requested, and its denial is final.</summary>
    [Theory]
    [InlineData(Verdict.Allow, SessionState.Executing)]
    [InlineData(Verdict.Deny, SessionState.Failed)]
    public void SecondJudge_SeesTheFilledCommand(Verdict verdict, SessionState state)
    {
        var play = new SessionPlay(Plan(Finds, Uses(2))).Ready();
        var moment = new DecisionContext(play.It.Id, play.It.LastAt, "system", Options) { HasExternalPolicy = true };
        var found = SessionMachine
            .HandleInput(play.It, new SessionInput.FrameReceived(play.It.Placement.Worker!.Value, Found(play, "4711")), moment)
            .ShouldBeOfType<SessionDecision.Accepted>()
            .Session;
        (found.Run, found.Steps[1].AwaitsOpinion).ShouldBe((null, true));

        var seen = new SessionInput.ExternalPolicyEvaluated(2, 1, found.Plan.Steps[1].Decision with { Verdict = verdict, Reason = "the judge's" });
        var after = SessionMachine.HandleInput(found, seen, moment).ShouldBeOfType<SessionDecision.Accepted>().Session;

        after.State.ShouldBe(state);
        (after.Run is null).ShouldBe(verdict == Verdict.Deny);
        after.Steps[1].AwaitsOpinion.ShouldBeFalse();
    }

    [Fact]
    public void SkippedStep_ShowsTheValuesThatAreKnown()
    {
        var conditional = Uses(2) with { Template = Uses(2).Template! with { When = "int(steps.find.pid) > 5000" } };
        var play = new SessionPlay(Plan(Finds, conditional)).Ready();

        play.Tell(Found(play, "4711")).ShouldBeOfType<SessionDecision.Accepted>();

        play.It.Steps[1].State.ShouldBe(StepState.Skipped);
        SessionViewBuilder.BuildSessionView(play.It).Steps[1].Command.Argv.ShouldBe(["kill", "4711"]);
        SessionRowBuilder.BuildChangedStepRows(null, play.It)[1].Values.ShouldBe([new NamedValue("steps.find.pid", "4711")]);
    }

    private static void Tell(SessionPlay play, params (string Host, string? Pid)[] hosts) =>
        play.Tell(
                play.Output(1, "", "hosts") with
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

    private static PlannedStep OnHosts(PlannedStep step) =>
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

    private static StepResultFrame Found(SessionPlay play, string pid) => play.Result() with { Outputs = [new("pid", pid)] };

    /// <summary>Creates a step of an included runbook whose input is the first step's output.</summary>
    private static PlannedStep Given(int number) => Uses(number) with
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

    private static PlannedStep Uses(int number) =>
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
