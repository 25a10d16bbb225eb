using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Previews;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

/// <summary>Compiles plans under the team preset, with the hosts web-1 and web-2 and the cluster prod-eu.</summary>
internal static class TeamPlanFixture
{
    public static readonly PolicyData Team = LoadPolicy("");

    /// <summary>Loads the policy as one from 1.3.0, so that a test can turn on each of the preset's newer settings.</summary>
    public static PolicyData LoadPolicy(string additions) =>
        PolicyData.LoadStored($"preset: team\n{additions}", out var problems)
            ?? throw new InvalidOperationException(string.Join('\n', problems));

    public static CompileRequest CreateRequest(IEnumerable<string> steps, EnvironmentProfile profile = EnvironmentProfile.ProdStandard)
    {
        var environment = EnvironmentProfileCatalog.GetRules(profile).Environment;
        var hosts = FleetPlanFixture.CreateRequest("", "  - {name: S, command: [df]}").Inventory.Get<InventoryHost>()
            .ToImmutableDictionary(host => host.Key, host => host.Value with { Environment = environment });
        var request = KubePlanFixture.CreateRequest($"steps: [{string.Join(", ", steps)}]", profile);
        return request with { Policy = Team, Inventory = request.Inventory.With(hosts) };
    }

    /// <summary>Compiles a plan that can start, and checks that a worker with the same policy accepts it.</summary>
    public static SessionPlan Compile(CompileRequest request)
    {
        var compiled = PlanCompiler.Compile(request);
        compiled.Problems.Select(problem => problem.ToString()).ShouldBeEmpty();
        WorkerPolicyChecker.FindPlanDenialReason(compiled.Plan!, request.Policy).ShouldBeNull();
        return compiled.Plan!;
    }

    /// <summary>Compiles an ad hoc request that has <c>"diff": true</c>.</summary>
    public static async Task<SessionPlan> CompileWithPreviewStepsAsync(CompileRequest request)
    {
        var adapter = new PreviewStepAdapter(request, isInline: false, adapted => Task.FromResult(PlanCompiler.Compile(adapted)));
        var compiled = await adapter.AddStepsAsync(PlanCompiler.Compile(request));
        compiled.Problems.Select(problem => problem.ToString()).ShouldBeEmpty();
        return compiled.Plan!;
    }

    /// <summary>Formats the manual gates as in <c>2,3 by 1 of approver</c>, separated by semicolons.</summary>
    public static string DescribeApprovals(SessionPlan plan) =>
        string.Join("; ", plan.Gates.Where(gate => !gate.Automatic).Select(gate => $"{string.Join(',', gate.StepNumbers)} by {gate.Quorum}"));

    public static string FormatScriptStep(string script, string fields = "hosts: web-1") =>
        $"{{name: S, shell: true, command: {JsonSerializer.Serialize(script)}, {fields}}}";
}
