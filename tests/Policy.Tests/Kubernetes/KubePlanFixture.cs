using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Kubernetes;

/// <summary>Compiles plans with the shipped policy against an inventory of Kubernetes clusters.</summary>
internal static class KubePlanFixture
{
    public static readonly KubernetesCluster Staging = new()
    {
        Name = "eu",
        Environment = TargetEnvironment.Staging,
        Server = "https://eu.example:6443",
        Credential = "cred-eu",
        Labels = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal).Add("tier", "gold"),
    };

    private static readonly KubernetesCluster[] Clusters =
    [
        Staging,
        Staging with { Name = "limited", Namespaces = ["pay", "shop"], DefaultNamespace = "shop", Labels = Staging.Labels.Clear() },
        Staging with { Name = "local", Credential = null },
        Staging with { Name = "prod-eu", Environment = TargetEnvironment.Prod },
    ];

    public static CompileRequest CreateRequest(string body, EnvironmentProfile profile = EnvironmentProfile.StagingStandard)
    {
        var runbook = RunbookSamples.LoadValid($"runbook_id: rb-test\ntitle: Test\n{body}");
        return new()
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = profile,
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(Clusters.ToImmutableDictionary(cluster => cluster.Name)),
        };
    }

    /// <summary>Returns a runbook body with one step. The command is converted as if it were typed for <c>cavra do</c>.</summary>
    public static string CreateStep(string command, string fields = "cluster: eu")
    {
        var (words, script) = AdHocRunbookBuilder.ParseCommandText(command);
        var text = words is null ? $"{JsonSerializer.Serialize(script)}, shell: true" : JsonSerializer.Serialize(words);
        return $"steps: [{{name: S, command: {text}, {fields}}}]";
    }

    public static PlannedStep PlanStep(string command, string fields = "cluster: eu") =>
        PlanCompiler.Compile(CreateRequest(CreateStep(command, fields))).Plan!.Steps.ShouldHaveSingleItem();

    public static CompiledPlan CompileWithDenyRequirement(string when, string command, string fields)
    {
        var policy = PolicyData.Load($"{PolicyData.Default.Text}\nrequirements: [{{id: r, when: \"{when}\", deny: Frozen}}]", out var problems);
        problems.ShouldBeEmpty();
        return FleetPlanFixture.CompileWithRequirements(CreateRequest(CreateStep(command, fields)) with { Policy = policy! });
    }
}
