using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Storage.Policy;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Policies;

/// <summary>
/// Activates each tenant's accepted policy on this server within seconds, regardless of which server accepted it. If a policy is invalid,
/// the previous policy stays active. If there is no previous policy, all steps are denied until the policy is valid.
/// </summary>
internal sealed partial class AcceptedPolicyDirectory(
    SiloStorage storage, PolicyDataProvider policy, PlannerNotifier planners, TimeProvider time, ILogger<AcceptedPolicyDirectory> log)
    : RegistryDirectory<AcceptedPolicy>(storage, s => s.Policies, time, log, planners)
{
    /// <summary>The name by which denial messages refer to the policy text.</summary>
    private const string SourceName = "the accepted policy";

    private readonly ILogger _log = log;
    private readonly SiloStorage _storage = storage;
    private Dictionary<TenantId, (long Revision, PolicyData Data, string? Problem)> _policies = [];

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        policy.IsNewInstallation = await new PolicyFileAgeReader(_storage.Storage).IsNewInstallationAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    protected override Task OnRegistriesLoadedAsync(IReadOnlyCollection<Registry<AcceptedPolicy>> registries, CancellationToken cancellationToken)
    {
        _policies = registries.ToDictionary(r => r.Tenant, GetOrLoadPolicy);
        var problem = _policies.Values.Select(k => k.Problem).FirstOrDefault(p => p is not null);
        policy.SetTenantPolicies(_policies.ToFrozenDictionary(k => k.Key, k => k.Value.Data), problem);
        return Task.CompletedTask;
    }

    private (long Revision, PolicyData Data, string? Problem) GetOrLoadPolicy(Registry<AcceptedPolicy> registry) =>
        !_policies.TryGetValue(registry.Tenant, out var cached) ? LoadPolicy(registry, null)
        : cached.Revision == registry.Revision ? cached
        : LoadPolicy(registry, cached.Data);

    private (long Revision, PolicyData Data, string? Problem) LoadPolicy(Registry<AcceptedPolicy> registry, PolicyData? previous)
    {
        var accepted = registry.Items[AcceptedPolicy.Name];
        var text = accepted.Data;
        var data = accepted.PredatesWholePreset
            ? PolicyData.LoadStored(text, out var problems, SourceName)
            : PolicyData.LoadAllowingWarnings(text, out problems, SourceName);
        if (data is not null)
        {
            LogPolicyActivated(registry.Tenant.Value, data.Revision);
            PolicyReloadLogger.LogWarnings(_log, data, $"the policy of tenant {registry.Tenant}");
            return (registry.Revision, data, null);
        }

        var problem = new PolicyDataException($"that tenant {registry.Tenant} accepted", problems).Message;
        LogPolicyInvalid(registry.Tenant.Value, problem);
        var denialReason = $"All steps are denied: {problem} An admin must propose a valid policy.";
        return (registry.Revision, previous ?? PolicyData.CreateDenyAll(text, denialReason), problem);
    }

    [LoggerMessage(2604, LogLevel.Information, "Policy {Revision} is now active for tenant {TenantId}")]
    private partial void LogPolicyActivated(string tenantId, string revision);

    [LoggerMessage(
        2605, LogLevel.Error,
        "The policy for tenant {TenantId} is invalid. The previous policy remains active; if there is none, all steps are denied: {Problem}")]
    private partial void LogPolicyInvalid(string tenantId, string problem);
}
