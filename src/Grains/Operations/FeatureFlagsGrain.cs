using Cavra.Actors.Application.Operations;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Operations;

/// <summary>Holds the installation's feature flags. The flags are stored in the database and all are cached in memory.</summary>
[GrainType("featureflags")]
internal sealed class FeatureFlagsGrain(IFeatureFlagStore store, FeatureFlagDefaults defaults, TimeProvider time) : Grain, IFeatureFlags
{
    private ImmutableDictionary<(string Name, TenantId? Tenant), FeatureFlagRow> _rows = ImmutableDictionary<
        (string, TenantId?),
        FeatureFlagRow
    >.Empty;

    public override async Task OnActivateAsync(CancellationToken cancellationToken) =>
        _rows = (await store.ListFlagsAsync()).ToImmutableDictionary(r => (r.Name, r.Tenant));

    public Task<bool> IsEnabledAsync(string name, TenantId tenant) => Task.FromResult(ResolveFlag(name, tenant)?.Enabled ?? false);

    public Task<ImmutableArray<FeatureFlagView>> ListFlagsAsync(TenantId tenant) =>
        Task.FromResult<ImmutableArray<FeatureFlagView>>([.. defaults.Values.Keys.Select(name => ResolveFlag(name, tenant)!)]);

    public async Task<FeatureFlagReply> SetFlagAsync(Actor actor, string name, bool enabled, bool global, string reason, string? traceId)
    {
        if (!defaults.Values.ContainsKey(name))
            return new FeatureFlagReply(
                null,
                Refusal.Create(ApiError.NotFound, $"Unknown feature flag {name}. Available flags: {string.Join(", ", defaults.Values.Keys)}.")
            );
        var now = time.GetUtcNow();
        var row = new FeatureFlagRow(name, global ? null : actor.Tenant, enabled, actor.Subject, now);
        var scope = global ? "global" : "tenant";
        var auditReason = string.IsNullOrWhiteSpace(reason) ? "no reason given" : reason;
        var audit = new AuditEntry(
            now, actor.Subject, actor.Tenant, "feature_flag.set", name, "ok", actor.Ip, traceId, $"{FormatOnOff(enabled)} ({scope}): {auditReason}");
        if (await store.SaveFlagAsync(row, audit) != AppendOutcome.Committed)
        {
            // The write may have committed. Deactivate so that the next activation reloads the flags from the database.
            DeactivateOnIdle();
            return new FeatureFlagReply(
                null,
                Refusal.Create(ApiError.Unavailable, "The database did not confirm the change, so it may not have been saved. Try again.")
            );
        }

        _rows = _rows.SetItem((name, row.Tenant), row);

        // Return the value that was set, with a note if a tenant setting still overrides the new global value.
        return new FeatureFlagReply(new(name, enabled, scope, row.UpdatedBy, row.UpdatedAt)
        {
            Note = ResolveFlag(name, actor.Tenant)!.Enabled == enabled ? null
                : $"The flag is still {FormatOnOff(!enabled)} in tenant {actor.Tenant}, because the tenant's setting overrides the global "
                    + "one. To change it, use the scope 'tenant'.",
        });
    }

    private static string FormatOnOff(bool enabled) => enabled ? "on" : "off";

    private FeatureFlagView? ResolveFlag(string name, TenantId tenant)
    {
        if (!defaults.Values.TryGetValue(name, out var defaultValue))
            return null;
        if (_rows.TryGetValue((name, tenant), out var tenantRow))
            return new(name, tenantRow.Enabled, "tenant", tenantRow.UpdatedBy, tenantRow.UpdatedAt);
        if (_rows.TryGetValue((name, null), out var global))
            return new(name, global.Enabled, "global", global.UpdatedBy, global.UpdatedAt);
        return new(name, defaultValue, "global", null, null);
    }
}
