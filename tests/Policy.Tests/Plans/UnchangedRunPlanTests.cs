using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Sessions.OnFailure;

namespace Cavra.Actors.Plans;

/// <summary>Tests where a failure may end a run instead of pausing it, because nothing can have changed.</summary>
public sealed class UnchangedRunPlanTests
{
    private const string Read = "  - {name: Read, command: [ls, /srv]}\n";
    private const string FailingRead = "  - {name: Read, command: [ls, /srv], on_failure: fail}\n";
    private const string Change = "  - {name: Change, command: [touch, done], irreversible: true}\n";

    [Theory]
    [InlineData(EnvironmentProfile.StagingStandard)]
    [InlineData(EnvironmentProfile.ProdStandard)]
    public void Compile_ScheduledRun_FailsOnlyBeforeFirstChange(EnvironmentProfile profile)
    {
        const string Steps = Read + "  - {name: Test, command: \"test -f /srv/ready || exit 1\", shell: true}\n" + Change + Read;

        GetFailureActions(Steps, profile, isScheduled: true).ShouldBe([Fail, Fail, Pause, Pause]);
        GetFailureActions(Steps, profile, isScheduled: false).ShouldBe([Pause, Pause, Pause, Pause]);
    }

    [Fact]
    public void Compile_ScheduledRunWithExplicitActionOrManualStep_KeepsThem() =>
        GetFailureActions(
            "  - {name: Read, command: [ls], on_failure: pause}\n" + Read + "  - {name: Switch, ask: Switch the DNS record.}\n" + Read,
            EnvironmentProfile.StagingStandard, isScheduled: true).ShouldBe([Pause, Fail, Pause, Pause]);

    [Fact]
    public void Compile_ScheduledReadOnlyRun_IgnoresOmittedChanges()
    {
        var request = PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard) with
        {
            Runbook = RunbookSamples.LoadValid(CreateYaml(Change + Read)),
            IsScheduled = true,
            IsReadOnly = true,
        };

        PlanFixture.CompilePlan(request).Steps[1].OnFailure.ShouldBe(Fail);
        request.ComputeCacheKey().ShouldNotBe((request with { IsScheduled = false }).ComputeCacheKey());
    }

    [Fact]
    public void Compile_OnFailureFailInProd_AppliesOnlyBeforeFirstChange()
    {
        GetFailureActions(FailingRead + Change, EnvironmentProfile.ProdStandard, header: "environments: [prod]").ShouldBe([Fail, Pause]);
        GetFailureActions(Change + FailingRead, EnvironmentProfile.ProdStandard).ShouldBe([Pause, Pause]);
        GetFailureActions(FailingRead, EnvironmentProfile.ProdStandard, header: "prechecks: [{name: Mark, command: [touch, x], on_failure: fail}]")
            .ShouldBe([Pause, Pause]);
    }

    [Theory]
    [InlineData(FailingRead + Change, EnvironmentProfile.ProdStandard, null)]
    [InlineData(Change + FailingRead, EnvironmentProfile.StagingStandard, null)]
    [InlineData(Change + FailingRead, EnvironmentProfile.ProdStandard, @"fail does not apply to step 2 \(Read\) in prod.*uses on_failure: pause")]
    [InlineData("  - {name: Mark, command: [touch, x], rollback: {command: [rm, x]}, on_failure: fail}", EnvironmentProfile.ProdStandard,
        "fail does not apply to step 1.*uses on_failure: rollback")]
    public void Compile_OnFailureIsReplaced_Warns(string steps, EnvironmentProfile profile, string? expected)
    {
        var request = PlanFixture.CreateRequest(profile) with { Runbook = RunbookSamples.LoadValid(CreateYaml(steps)) };

        var warnings = PlanApproverResolver.BuildPlanReply(PlanCompiler.Compile(request), "otto", []).Warnings;

        if (expected is null) warnings.ShouldBeEmpty();
        else warnings.ShouldHaveSingleItem().ShouldMatch(expected);
    }

    [Fact]
    public void OnFailureFail_AfterChangeInProd_IsRestrictedAndNamesTheChange()
    {
        var loaded = RunbookLoader.Load(CreateYaml(Change + FailingRead, "environments: [prod]"));

        var problem = AuthorDecisions.FindRestrictedFailure(loaded.Runbook!, loaded.StepLines).ShouldNotBeNull();

        problem.Path.ShouldBe("steps[1].on_failure");
        problem.Message.ShouldContain("'Change'");
    }

    private static string CreateYaml(string steps, string header = "") => $"runbook_id: rb-test\ntitle: Test\n{header}\nsteps:\n{steps}";

    private static OnFailure[] GetFailureActions(string steps, EnvironmentProfile profile, bool isScheduled = false, string header = "")
    {
        var request = PlanFixture.CreateRequest(profile) with
        {
            Runbook = RunbookSamples.LoadValid(CreateYaml(steps, header)),
            IsScheduled = isScheduled,
        };
        return [.. PlanFixture.CompilePlan(request).Steps.Select(s => s.OnFailure)];
    }
}
