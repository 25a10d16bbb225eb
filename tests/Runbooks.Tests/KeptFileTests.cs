using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests which artifact names the <c>keep</c> field accepts and how they affect the plan.</summary>
public sealed class KeptFileTests
{
    [Theory]
    [InlineData("dump.sql.gz", "dump.sql.gz", true)]
    [InlineData("*.log", "app.log", true)]
    [InlineData("*.log", ".hidden.log", false)]
    [InlineData("*.log", "logs/app.log", false)]
    [InlineData("logs/*.log", "logs/app.log", true)]
    [InlineData("*/app.log", "logs/app.log", true)]
    [InlineData("dump-?.gz", "dump-1.gz", true)]
    [InlineData("dump-?.gz", "dump-12.gz", false)]
    [InlineData("a.b", "axb", false)]
    [InlineData("*", "a\nb", true)]
    public void MatchesPattern_Wildcards_MatchLikeShellGlob(string pattern, string name, bool matches) =>
        KeptFile.MatchesPattern(pattern, name).ShouldBe(matches);

    [Theory]
    [InlineData("a/b.txt", true)]
    [InlineData("it's ü.txt", true)]
    [InlineData("/etc/passwd", false)]
    [InlineData("../up", false)]
    [InlineData("a/../../up", false)]
    [InlineData("a//b", false)]
    [InlineData("a\\b", false)]
    [InlineData("12:30 [a] 😀.log", true)]
    [InlineData("a\nb", false)]
    [InlineData(".", false)]
    [InlineData("", false)]
    public void IsValidName_Path_AcceptsOnlyPathsInsideFolder(string name, bool isValid) => KeptFile.IsValidName(name).ShouldBe(isValid);

    [Theory]
    [InlineData("/etc/shadow")]
    [InlineData("../secrets")]
    [InlineData("a/../../b")]
    [InlineData("$(id).gz")]
    [InlineData("a;id")]
    public void Load_UnsafeKeepPath_ReportsLocation(string name)
    {
        var text = $"{{runbook_id: rb-a, title: T, inputs: [{{name: db}}], steps: [{{name: One, command: [ls], keep: ['{name}']}}]}}";

        var problem = RunbookLoader.Load(text).Problems.ShouldHaveSingleItem();

        problem.Path.ShouldBe("steps[0].keep[0]");
        problem.Message.ShouldContain("a path in the step's working directory");
    }

    [Theory]
    [InlineData("connector: http, command: [GET, 'https://a.example/']")]
    [InlineData("ask: Is it good?")]
    public void Load_KeepOnStepWithoutProcess_ReportsProblem(string step)
    {
        var loaded = RunbookLoader.Load($"{{runbook_id: rb-a, title: T, steps: [{{name: One, {step}, keep: [a.json]}}]}}");

        loaded.Problems.ShouldNotBeEmpty();
        loaded.Problems.ShouldAllBe(p => p.Path == "steps[0].keep");
    }

    [Fact]
    public void Compile_KeepField_RequiresCapabilityAndAffectsDigest()
    {
        var (plan, otherPlan, planWithoutKeep) = (CompilePlan("keep: [a.gz], "), CompilePlan("keep: [b.gz], "), CompilePlan(""));

        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        planWithoutKeep.Requirements.Capabilities.ShouldNotContain(StandardWorker.Capability);
        plan.Steps[0].Keep.ShouldBe(["a.gz"]);
        var origin = StepOrigin.FromPlan(planWithoutKeep);
        new[] { plan, otherPlan, planWithoutKeep }.Select(p => StepDigest.ComputeForStep(p.Steps[0], origin)).Distinct().Count().ShouldBe(3);
    }

    [Theory]
    [InlineData("shop", null)]
    [InlineData("../shop", "keep: ")]
    public void Compile_InputInKeepName_IsSubstitutedAndValidated(string value, string? problem)
    {
        var runbook = RunbookLoader.Load(
            "{runbook_id: rb-a, title: T, inputs: [{name: db}], steps: [{name: One, command: [ls], keep: ['{{inputs.db}}.gz']}]}");
        var request = PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, inputs: ("db", $"\"{value}\"")) with { Runbook = runbook.Runbook! };

        if (problem is null) PlanFixture.CompilePlan(request).Steps[0].Keep.ShouldBe([value + ".gz"]);
        else PlanCompiler.Compile(request).Problems[0].FormatWithFieldErrors().ShouldContain(problem);
    }

    private static SessionPlan CompilePlan(string field) => PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex) with
    {
        Runbook = RunbookLoader.Load($"{{runbook_id: rb-a, title: T, steps: [{{name: One, {field}command: [ls]}}]}}").Runbook!,
    });
}
