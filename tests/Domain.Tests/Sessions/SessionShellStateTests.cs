using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests how a run passes shell state from one block of a Markdown runbook to the next, and what that state can never do.</summary>
public sealed class SessionShellStateTests
{
    [Fact]
    public void Gate_StepReceivesState_ShowsItAndCoversItWithTheDigest()
    {
        var scenario = StartPage("export ZONE=$(cat zone) API_TOKEN=$(cat token)\ncd \"$ZONE\"", "# critical: true\ndeploy");
        var planned = scenario.Current.Plan.Steps[1];

        ReportChanges(scenario, Secret("API_TOKEN", "c2VhbGVk"), Plain("PWD", "/work/fra"), Plain("ZONE", "fra\ncd /") with { Exported = true });

        scenario.Current.OpenApproval!.Request.Steps.ShouldHaveSingleItem().Fields
            .ShouldContain(new NamedValue("terminal", "export API_TOKEN=***\ncd /work/fra\nexport ZONE=$'fra\\ncd /'"));
        scenario.CastVote(approved: true);
        var frame = SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!);
        var origin = StepOrigin.FromPlan(scenario.Current.Plan);
        TerminalStepBinder.BindState(planned, frame.ShellState, default, origin).Digest.ShouldBe(frame.Digest);
        foreach (var other in new[] { Secret("API_TOKEN", "b3RoZXI"), Plain("PWD", "/"), Plain("ZONE", "fra\ncd /"), Plain("PATH", "/tmp") })
        {
            ShellState changed = new() { Variables = ShellStates.ApplyChanges(frame.ShellState[0].Variables, [other]) };
            TerminalStepBinder.BindState(planned, [changed], default, origin).Digest.ShouldNotBe(frame.Digest);
        }

        SessionScenario.SerializeState(scenario.ReplayHistory()).ShouldContain(frame.Digest);
    }

    [Theory]
    [InlineData("PATH", "/work", "ls")]
    [InlineData("BASH_ENV", "/work/x", "ls")]
    [InlineData("LD_PRELOAD", "/work/x.so", "ls")]
    public void NextStep_ComputedExportChangesWhichProgramsRun_IsDenied(string name, string value, string command)
    {
        var scenario = StartPage("export $(cat settings)", command);

        ReportChanges(scenario, Plain(name, value) with { Exported = true });

        scenario.Current.Steps[1].Reason.ShouldBe(StepReason.PolicyDenied);
        scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldContain(name);
    }

    [Theory]
    [InlineData("find . \"$arg\"", "logs", null)]
    [InlineData("find . \"$arg\"", "-delete", StepReason.ValueMissing)]
    [InlineData("rm \"/var/log/$arg\"", "../../etc/passwd", StepReason.ValueMissing)]
    public void NextStep_ComputedOperand_RunsOnlyIfItIsStillAnOperand(string command, string value, StepReason? reason)
    {
        var scenario = StartPage("arg=$(cat name)", command);

        ReportChanges(scenario, Plain("arg", value));

        scenario.Current.Steps[1].Reason.ShouldBe(reason);
    }

    [Theory]
    [InlineData("-computed-value")]
    [InlineData("../computed-value")]
    public void NextStep_ValueIsRefused_MessageDoesNotQuoteIt(string value)
    {
        var scenario = StartPage("arg=$(cat name)", "rm \"$arg\" \"/var/log/$arg\"");

        ReportChanges(scenario, Plain("arg", value));

        scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldContain("$arg");
        scenario.Current.Steps[1].Detail!.ShouldNotContain("computed-value");
    }

    [Fact]
    public void NextStep_PlannedAsReadOnlyButValueIsHidden_IsDenied()
    {
        var scenario = StartPage("arg=$(cat name)", "find . \"$arg\"");

        ReportChanges(scenario, Secret("arg", "c2VhbGVk"));

        scenario.Current.Steps[1].Reason.ShouldBe(StepReason.PolicyDenied);
        scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldContain("no longer proven to be read-only");
    }

    [Theory]
    [InlineData("PATH")]
    [InlineData("IFS")]
    [InlineData("BASH_FUNC_ls%%")]
    [InlineData("x;reboot")]
    public void NextStep_ReportNamesVariableThatBlockDoesNotSet_DoesNotRun(string name)
    {
        var scenario = StartPage("export ZONE=$(cat zone)", "ls");

        ReportChanges(scenario, Plain("ZONE", "fra"), Plain(name, "/work"));

        scenario.Current.Steps[1].Reason.ShouldBe(StepReason.ValueMissing);
    }

    [Fact]
    public void NextStep_DirectoryChangeFailedAndRunContinued_DoesNotRunInOldDirectory()
    {
        var scenario = StartPage("# on_failure: continue\ncd cache", "rm stale");

        scenario.FailStep();

        scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldStartWith("the working directory is not available");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rollback_StepChangesDirectory_RunsOnlyIfStepGotThere(bool gotThere)
    {
        var scenario = StartPage("cd cache\ndeploy", "# rollback\nrm stale");
        var planned = scenario.Current.Plan.Steps[0];

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1) with
        {
            ShellChanges = [new() { Variables = [gotThere ? Plain("PWD", "/work/cache") : new("PWD") { Problem = "not set" }] }],
        });

        if (!gotThere)
        {
            scenario.Current.Steps[0].RollbackOutcome.ShouldBe(StepOutcome.NotRun);
            return;
        }

        var frame = SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!);
        var bound = TerminalStepBinder.BindState(planned, frame.ShellState, frame.ShellChanges, StepOrigin.FromPlan(scenario.Current.Plan));
        bound.RollbackDigest.ShouldBe(frame.Digest);
        StepShellState.GetCommandWithState(bound, isRollback: true).Argv.ShouldBe(["cd '/work/cache' || exit\nrm stale"]);
    }

    [Fact]
    public void NextStep_OnHosts_GetsEachHostsOwnStateAndOnlyNamedWorkerVariables()
    {
        var scenario = StartPage("export ZONE=fra OTHER=x; cd /tmp", "# hosts: [web-1, web-2]\nport=$(cat port)", "# hosts: [web-1, web-2]\necho $ZONE $port");
        ReportChanges(scenario, Plain("ZONE", "fra"));

        scenario.ReportFrame(scenario.CreateResult() with
        {
            ShellChanges = [new() { Hosts = ["web-1"], Variables = [Plain("port", "1")] }, new() { Hosts = ["web-2"], Variables = [Plain("port", "2")] }],
        });

        scenario.Current.Plan.Steps[0].Terminal!.Saves.ShouldBe(["ZONE"]);
        PlannedStepFields.GetDisplayValues(scenario.Current.Plan.Steps[2])
            .ShouldContain(new NamedValue("terminal", "# on web-1\nZONE=fra\nport=1\n# on web-2\nZONE=fra\nport=2"));
    }

    [Fact]
    public void FindDependentStep_AnswerPassedInVariable_TracesItToLaterBlock()
    {
        var plan = CompilePage("export UNIT=<unit>", "# critical: true\ndeploy");

        AnswerDependencyAnalyzer.FindDependentStep(plan, new HashSet<int> { 1 }, [3]).ShouldBe((3, 1));
    }

    private static ShellVariable Plain(string name, string value) => new(name) { Value = value };

    private static ShellVariable Secret(string name, string sealedValue) => new(name) { SealedValue = sealedValue, Exported = name == "API_TOKEN" };

    private static void ReportChanges(SessionScenario scenario, params ImmutableArray<ShellVariable> variables) =>
        scenario.ReportFrame(scenario.CreateResult() with { ShellChanges = [new() { Variables = variables }] })
            .ShouldBeOfType<SessionDecision.Accepted>();

    private static SessionScenario StartPage(params string[] blocks) =>
        new SessionScenario(CompilePage(blocks)) { Policy = PolicyData.Default }.AssignWorker();

    private static SessionPlan CompilePage(params string[] blocks)
    {
        var loaded = RunbookLoader.Load("---\nrunbook: {id: rb-test}\n---\n# Page\n\n"
            + string.Concat(blocks.Select(block => $"```bash run\n# confidence_score: 1\n# lock: false\n{block}\n```\n\n")));
        loaded.Problems.ShouldBeEmpty();
        var compiled = PlanCompiler.Compile(new CompileRequest
        {
            Runbook = loaded.Runbook!,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(loaded.Runbook!),
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
        });
        compiled.Problems.ShouldBeEmpty();
        return compiled.Plan!;
    }
}
