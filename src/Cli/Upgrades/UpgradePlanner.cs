using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.OnCall;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Plans runs with this release's own code, from the server's policy and inventory.</summary>
internal sealed record UpgradePlanner
{
    internal const string PreviewTicket = "UPGRADE-CHECK";

    internal required PolicyData Policy { get; init; }

    internal required IReadOnlyDictionary<string, InventoryHost> Hosts { get; init; }

    internal required IReadOnlyDictionary<string, KubernetesCluster> Clusters { get; init; }

    internal required ImmutableArray<OnCallNow> OnCall { get; init; }

    /// <summary>The user for whom the server plans its previews.</summary>
    internal required Actor Caller { get; init; }

    internal required DateTimeOffset Now { get; init; }

    /// <summary>Whether the policy's requirements are left out, because only the server can read the change records that they need.</summary>
    internal bool SkipsRequirements => Policy.ReadsChangeRecords;

    internal static async Task<UpgradePlanner> LoadAsync(UpgradeApiReader api, PolicyData policy, long serverFormat, DateTimeOffset now)
    {
        var me = await api.GetAsync("me");
        return new()
        {
            Policy = policy,
            Hosts = (await api.ListAsync("hosts", InventoryHost.MaxHostsPerTenant))
                .Select(UpgradeApiReader.Parse<InventoryHost>).ToDictionary(host => host.Name, StringComparer.Ordinal),
            Clusters = (serverFormat < FormatLevel.Seventh ? [] : await api.ListAsync("kube-clusters", KubernetesCluster.MaxClustersPerTenant))
                .Select(UpgradeApiReader.Parse<KubernetesCluster>).ToDictionary(cluster => cluster.Name, StringComparer.Ordinal),
            OnCall = policy.HasRequirements ? [.. (await api.GetAsync("on-call")).GetItems("items").Select(UpgradeApiReader.Parse<OnCallNow>)] : [],
            Caller = new()
            {
                Subject = me.GetText("subject"),
                Tenant = default,
                Roles = [.. me.GetItems("roles").Select(ApiJsonExtensions.ToDisplayString)],
                Source = UpgradeApiReader.ParseName<SessionSource>(me.GetText("source")) ?? SessionSource.Person,
            },
            Now = now,
        };
    }

    /// <summary>Creates the request that corresponds to a preview, a stored run or a schedule.</summary>
    internal CompileRequest CreateRequest(Runbook runbook, JsonElement source, ImmutableSortedDictionary<string, string> inputs) => new()
    {
        Runbook = runbook,
        Version = (int)(source.GetInt64OrNull("runbook_version") ?? 1),
        RunbookDigest = source.GetText("runbook_digest"),
        Origin = source.GetByPath("runbook_origin") is { ValueKind: JsonValueKind.Object } origin
            ? UpgradeApiReader.Parse<RunbookOrigin>(origin) : null,
        Profile = UpgradeApiReader.ParseName<EnvironmentProfile>(source.GetText("environment_profile"))
            ?? ProfileSelector.Select(runbook, runbook.Environments[0], Policy, allowsStandardProfile: false),
        InputsJson = inputs,
        Policy = Policy,
        Hosts = Hosts,
        KubeClusters = Clusters,
        FileSizes = source.GetItems("steps").SelectMany(step => step.GetItems("files")).DistinctBy(file => file.GetText("sha256"))
            .ToDictionary(file => file.GetText("sha256"), file => file.GetInt64OrNull("size") ?? 0, StringComparer.Ordinal),
    };

    internal CompiledPlan PlanPreview(CompileRequest request)
    {
        var compiled = PlanCompiler.Compile(request);
        if (compiled.Plan is null || !Policy.HasRequirements || SkipsRequirements) return compiled;
        var change = ChangeRequest.ForNewSession(Caller, PreviewTicket, Now, request, compiled.Plan) with { OnCall = OnCall };
        return PlanRequirementApplier.Apply(request, compiled, change, null);
    }

    /// <summary>Plans a stored run again. Requirements depend on who asked and when, and the run's approvals already include them.</summary>
    internal CompiledPlan PlanRun(Runbook runbook, JsonElement run, ImmutableSortedDictionary<string, string> inputs)
    {
        var request = CreateRequest(runbook, run, inputs);
        var compiled = PlanCompiler.Compile(request);
        // A run does not record whether its mode was requested, and a requested mode turns off automatic approvals.
        var mode = UpgradeApiReader.ParseName<ValidationMode>(run.GetText("validation_mode"));
        return compiled.Plan is { } plan && plan.ValidationMode != mode ? PlanCompiler.Compile(request with { Mode = mode }) : compiled;
    }
}
