using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Registries;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Policies;

/// <summary>
/// Activates each tenant's accepted policy on this server within seconds, regardless of which server accepted it. If a policy is invalid,
/// the previous policy stays active. If there is no previous policy, all steps are denied until the policy is valid.
/// </summary>
internal sealed partial class AcceptedPolicies(SiloStorage storage, PolicyDataSource policy, TimeProvider time, ILogger<AcceptedPolicies> log)
    : RegistryDirectory<AcceptedPolicy>(storage, s => s.Policies, time, log)
{
    /// <summary>The name by which denial messages refer to the policy text.</summary>
    private const string Source = "the accepted policy";

    private readonly ILogger _log = log;
    private Dictionary<TenantId, (long Revision, PolicyData Data, string? Problem)> _known = [];

    protected override Task Take(IReadOnlyCollection<Registry<AcceptedPolicy>> registries, CancellationToken cancellationToken)
    {
        _known = registries.ToDictionary(r => r.Tenant, Current);
        var problem = _known.Values.Select(k => k.Problem).FirstOrDefault(p => p is not null);
        policy.Accept(_known.ToFrozenDictionary(k => k.Key, k => k.Value.Data), problem);
        return Task.CompletedTask;
    }

    private (long Revision, PolicyData Data, string? Problem) Current(Registry<AcceptedPolicy> registry) =>
        !_known.TryGetValue(registry.Tenant, out var known) ? Read(registry, null)
        : known.Revision == registry.Revision ? known
        : Read(registry, known.Data);

    private (long Revision, PolicyData Data, string? Problem) Read(Registry<AcceptedPolicy> registry, PolicyData? former)
    {
        var text = registry.Items[AcceptedPolicy.Name].Data;
        if (PolicyData.LoadInForce(text, out var problems, Source) is { } data)
        {
            LogInForce(registry.Tenant.Value, data.Revision);
            PolicyChangeLog.LogWarnings(_log, data, $"the policy of tenant {registry.Tenant}");
            return (registry.Revision, data, null);
        }

        var problem = new PolicyDataException($"that tenant {registry.Tenant} accepted", problems).Message;
        LogNotInForce(registry.Tenant.Value, problem);
        var closed = $"All steps are denied: {problem} An admin must propose a valid policy.";
        return (registry.Revision, former ?? PolicyData.Unusable(text, closed), problem);
    }

    [LoggerMessage(2604, LogLevel.Information, "Policy {Revision} is now active for tenant {TenantId}")]
    private partial void LogInForce(string tenantId, string revision);

    [LoggerMessage(
        2605, LogLevel.Error,
        "The policy for tenant {TenantId} is invalid. The previous policy remains active; if there is none, all steps are denied: {Problem}")]
    private partial void LogNotInForce(string tenantId, string problem);
}
