using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

/// <summary>Builds compile requests for <c>prod-standard</c> under a policy that approves proven reads automatically.</summary>
internal static class ProductionPlanFixture
{
    public static PolicyData LoadPolicy(string addition = "")
    {
        var policy = PolicyData.Load($"{PolicyData.Default.Text}\nreading_asks_nobody: [prod-standard]\n{addition}", out var problems);
        problems.ShouldBeEmpty();
        return policy!;
    }

    public static string FormatScriptStep(string script) => $"{{name: Work, shell: true, command: {JsonSerializer.Serialize(script)}}}";

    public static CompileRequest CreateRequest(PolicyData policy, params string[] steps) => new()
    {
        Runbook = RunbookSamples.LoadValid($"runbook_id: rb-test\ntitle: Test\nsteps:\n{string.Concat(steps.Select(step => $"  - {step}\n"))}"),
        Version = 1,
        RunbookDigest = "digest",
        Profile = EnvironmentProfile.ProdStandard,
        Policy = policy,
    };

    /// <summary>Returns the code of the plan's first problem, or whether its last step is <c>automatic</c> or needs <c>approval</c>.</summary>
    public static string GetOutcome(CompileRequest request) => PlanCompiler.Compile(request) switch
    {
        { Problems: [var problem, ..] } => problem.Code,
        var compiled => compiled.Plan!.Gates[^1].Automatic ? "automatic" : "approval",
    };
}
