using Cavra.Actors.Client;
using Cavra.Actors.Clouds;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Plans.Preparation;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using PreviewSheet = Cavra.Actors.Client.Models.PreviewSheet;
using SessionView = Cavra.Actors.Client.Models.SessionView;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Plans runs with this release's own code, from the server's policy and inventory.</summary>
internal sealed record UpgradePlanner
{
    internal const string PreviewTicket = "UPGRADE-CHECK";

    internal required PolicyData Policy { get; init; }

    internal required TargetInventory Inventory { get; init; }

    internal required ImmutableArray<OnCallNow> OnCall { get; init; }

    /// <summary>The user for whom the server plans its previews.</summary>
    internal required Actor Caller { get; init; }

    internal required DateTimeOffset Now { get; init; }

    /// <summary>Whether the policy's requirements are left out, because only the server can read the change records that they need.</summary>
    internal bool SkipsRequirements => Policy.ReadsChangeRecords;

    internal static async Task<UpgradePlanner> LoadAsync(
        CavraClient client, PolicyData policy, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var me = await client.Me.GetAsync(cancellationToken);
        var hosts = await client.Hosts.ListAsync(cancellationToken).Take(InventoryHost.MaxHostsPerTenant).ToListAsync(cancellationToken);
        var clusters = await ListTargetsAsync(client.KubeClusters.ListAsync(cancellationToken), KubernetesCluster.MaxClustersPerTenant);
        var databases = await ListTargetsAsync(client.Databases.ListAsync(cancellationToken), InventoryDatabase.MaxDatabasesPerTenant);
        var clouds = await ListTargetsAsync(client.Clouds.ListAsync(cancellationToken), InventoryCloud.MaxCloudsPerTenant);
        var onCall = policy.HasRequirements ? (await client.OnCall.GetAsync(cancellationToken)).Items : [];
        return new()
        {
            Policy = policy,
            Inventory = TargetInventory.From(ByName(hosts.Select(PlannerInputConverter.Parse<InventoryHost>)))
                .With(ByName(clusters.Select(PlannerInputConverter.Parse<KubernetesCluster>)))
                .With(ByName(databases.Select(PlannerInputConverter.Parse<InventoryDatabase>)))
                .With(ByName(clouds.Select(PlannerInputConverter.Parse<InventoryCloud>))),
            OnCall = [.. onCall.Select(PlannerInputConverter.Parse<OnCallNow>)],
            Caller = new()
            {
                Subject = me.Subject,
                Tenant = default,
                Roles = [.. me.Roles],
                Source = PlannerInputConverter.ParseName<SessionSource>(me.Source) ?? SessionSource.Person,
            },
            Now = now,
        };
    }

    /// <summary>Creates the request for a runbook that the server has not planned, as that of a schedule.</summary>
    /// <param name="profile">The environment profile's name, or an empty string for the runbook's default.</param>
    internal CompileRequest CreateRequest(Runbook runbook, string profile, ImmutableSortedDictionary<string, string> inputs) => new()
    {
        // OmittedInputChecker reports omitted inputs, which would otherwise hide every other difference.
        Runbook = runbook with { OptionalInputs = [.. runbook.GetAllInputDeclarations().Select(input => input.Name)] },
        Version = 1,
        RunbookDigest = "",
        Profile = PlannerInputConverter.ParseName<EnvironmentProfile>(profile)
            ?? ProfileSelector.Select(runbook, runbook.Environments[0], Policy, allowsStandardProfile: false),
        InputsJson = inputs,
        Policy = Policy,
        Inventory = Inventory,
        FileSizes = ToFileSizes([]),
    };

    internal CompiledPlan PlanPreview(Runbook runbook, PreviewSheet preview, ImmutableSortedDictionary<string, string> inputs)
    {
        var request = CreateRequest(runbook, preview.EnvironmentProfile, inputs) with
        {
            Version = Math.Max(1, (int)preview.RunbookVersion),
            RunbookDigest = preview.RunbookDigest,
            // The API does not tell, but only a runbook of that age can have an unsafe rollback that the server accepts.
            PredatesV1 = !preview.Problems.Any(problem => problem.Code == Wire.ApiError.PolicyDenied),
            WasSavedAsWritten = !preview.Problems.Any(problem => problem.Code == Wire.ApiError.RollbackRequired),
            Origin = ToOrigin(preview.RunbookOrigin),
            FileSizes = ToFileSizes(preview.Steps.SelectMany(step => step.Files)),
        };
        var compiled = PlanCompiler.Compile(request);
        if (compiled.Plan is null || !Policy.HasRequirements || SkipsRequirements) return compiled;
        var change = ChangeRequest.ForNewSession(Caller, PreviewTicket, Now, request, compiled.Plan) with { OnCall = OnCall };
        return PlanRequirementApplier.Apply(request, compiled, change, null);
    }

    /// <summary>Plans a stored run again. Requirements depend on who asked and when, and the run's approvals already include them.</summary>
    internal CompiledPlan PlanRun(
        Runbook runbook, SessionView run, ImmutableSortedDictionary<string, string> inputs, IReadOnlyDictionary<string, FolderIndex>? folders = null)
    {
        var request = CreateRequest(runbook, run.EnvironmentProfile, inputs) with
        {
            Version = Math.Max(1, (int)run.RunbookVersion),
            RunbookDigest = run.RunbookDigest,
            PredatesV1 = true,
            Folders = folders,
            Origin = ToOrigin(run.RunbookOrigin),
            FileSizes = ToFileSizes(run.Steps.SelectMany(step => step.Files)),
        };
        var compiled = PlanCompiler.Compile(request);
        // A run does not record whether its mode was requested, and a requested mode turns off automatic approvals.
        var mode = PlannerInputConverter.ParseName<ValidationMode>(run.ValidationMode);
        return compiled.Plan is { } plan && plan.ValidationMode != mode ? PlanCompiler.Compile(request with { Mode = mode }) : compiled;
    }

    /// <summary>A server that has no route for a kind of target has no such targets.</summary>
    private static async Task<List<T>> ListTargetsAsync<T>(IAsyncEnumerable<T> targets, int maxCount)
    {
        try
        {
            return await targets.Take(maxCount).ToListAsync();
        }
        catch (CliFailureException error) when (error.Code == Wire.ApiError.NotFound)
        {
            return [];
        }
    }

    private static RunbookOrigin? ToOrigin(ApiModel origin) => origin.Exists ? PlannerInputConverter.Parse<RunbookOrigin>(origin) : null;

    private static Dictionary<string, long> ToFileSizes(IEnumerable<Client.Models.InputFile> files) =>
        files.DistinctBy(file => file.Sha256).ToDictionary(file => file.Sha256, file => file.Size, StringComparer.Ordinal);

    private static Dictionary<string, T> ByName<T>(IEnumerable<T> targets) where T : IInventoryTarget =>
        targets.ToDictionary(target => target.Name, StringComparer.Ordinal);
}
