using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Operations;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hosts;

/// <summary>Adds, updates, removes and imports hosts in the inventory.</summary>
public sealed class HostEditor(
    IRegistryStore<InventoryHost> store,
    IRegistryDirectory<InventoryHost> directory,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    TimeProvider time,
    IClusterFormat? format = null) : RegistryEditor<InventoryHost>(store, directory, time, Messages)
{
    private const int MaxReportedProblems = 20;

    private static readonly RegistryMessages Messages = new(
        "a host", "Host", InventoryHost.MaxHostsPerTenant,
        (ApiError.InventoryFull, $"The inventory has reached the limit of {InventoryHost.MaxHostsPerTenant} hosts."),
        "Another request is changing the inventory. Reload it");

    /// <summary>Adds a host or replaces its user-defined settings. The host's import source is preserved.</summary>
    /// <param name="host">The host, already validated by <see cref="InventoryHostValidator"/>.</param>
    public Task<EditResult<InventoryHost>> PutHostAsync(InventoryHost host, ChangeAuthor author) =>
        PutItemAsync(host.Name, author, "host.put", (before, inventory) =>
    {
        // A server of an earlier release would ignore this setting and log in with the stored key, or drop the field on its next update.
        if (host.Certificate && format is { Level: < FormatLevel.Third })
            return EditResult<InventoryHost>.FromRefusal(ApiError.ClusterUpgrading,
                "Certificate login is unavailable until all servers and workers are upgraded. Some still run an earlier release.");
        if (host.LoginProfile && format is { Level: < FormatLevel.Eighth })
            return EditResult<InventoryHost>.FromRefusal(ApiError.ClusterUpgrading,
                "The login_profile setting is unavailable until all servers and workers are upgraded. Some still run an earlier release.");
        var next = host with { Source = before?.Source, MissingSince = before?.MissingSince };
        var problem = ValidateKeyExchangeSupport(next) ?? ValidateHost(next, inventory);
        if (problem is not null) return problem;
        return new(before is not null && InventoryHostDiff.GetChangedFields(before, next).IsEmpty ? before : next);
    }, (before, after) => HostAuditFormatter.FormatChange(
        AppendKeyFingerprints(after, before is null ? "added" : string.Join(", ", InventoryHostDiff.GetChangedFields(before, after))),
        before, after));

    /// <summary>Removes a host, unless it is the jump host of other hosts.</summary>
    public Task<EditResult<InventoryHost>> RemoveHostAsync(string name, ChangeAuthor author) =>
        RemoveItemAsync(name, author, "host.remove", DescribeRemoval, (_, inventory) =>
    {
        var dependents = inventory.Items.Values.Where(h => h.JumpHost == name).Select(h => h.Name).Order(NaturalStringComparer.Instance).ToList();
        if (dependents.Count == 0) return null;
        var more = dependents.Count > 1 ? $" and {dependents.Count - 1} more" : "";
        return EditResult<InventoryHost>.FromRefusal(ApiError.HostInUse, $"Host {name} is the jump host for {dependents[0]}{more}.");
    });

    /// <summary>Imports hosts from a file. A dry run returns the plan without saving anything.</summary>
    public async Task<HostImportPlan> ImportHostsAsync(HostFile file, HostImportOptions options, bool isDryRun, ChangeAuthor author)
    {
        HostImportPlan? plan = null;
        var edit = await ApplyChangeAsync(author, inventory =>
        {
            plan = HostImportPlanner.CreatePlan(inventory.Items, file, options, Time.GetUtcNow());
            var touched = plan.Added.Concat(plan.Changed.Select(c => c.Host)).ToList();
            var errors = touched.Select(h => (ValidateKeyExchangeSupport(h) ?? ValidateCredentials(h, author.Actor.Tenant))?.Refusal?.Detail);
            var problems = errors.OfType<string>().Distinct(StringComparer.Ordinal).ToList();
            if (problems.Count > 0) plan = new() { Problems = [.. problems.Take(MaxReportedProblems)] };
            var saved = touched.Concat(plan.Missing).Select(h => WithUpdateMetadata(h, null, inventory, author)).ToImmutableArray();
            if (isDryRun || problems.Count > 0 || saved.IsEmpty) return (null, new(null));
            var rows = plan.Added.Select(h => (Host: h, Detail: "added"))
                .Concat(plan.Changed.Select(c => (c.Host, Detail: string.Join(", ", c.Fields))))
                .Concat(plan.Missing.Select(h => (Host: h, Detail: "missing")));
            var audit = rows.Select(r => CreateAuditEntry(author, "host.import", r.Host, HostAuditFormatter.FormatChange(
                AppendKeyFingerprints(r.Host, $"{r.Detail} (source {options.Source})"), inventory.Items.GetValueOrDefault(r.Host.Name), r.Host)));
            return (new(inventory.Tenant, inventory.Revision) { Saved = saved, Audit = [.. audit] }, new(null));
        });
        return edit.Refusal is null ? plan! : new() { Problems = [edit.Refusal.Detail] };
    }

    // A server of an earlier release would ignore this setting, or drop it on its next update of the host.
    private EditResult<InventoryHost>? ValidateKeyExchangeSupport(InventoryHost host) =>
        host.KeyExchange is not null && format is { Level: < FormatLevel.Seventh }
            ? EditResult<InventoryHost>.FromRefusal(ApiError.ClusterUpgrading,
                "The key_exchange setting is unavailable until all servers and workers are upgraded. Some still run an earlier release.")
            : null;

    private EditResult<InventoryHost>? ValidateHost(InventoryHost host, Registry<InventoryHost> inventory)
    {
        var after = new Dictionary<string, InventoryHost>(inventory.Items, StringComparer.Ordinal) { [host.Name] = host };
        // Also validate the hosts that use this host as their jump host.
        var touched = after.Values.Where(h => h.Name == host.Name || h.JumpHost == host.Name);
        var routeProblem = touched.Select(h => JumpHostValidator.ValidateChain(h, after)).FirstOrDefault(p => p is not null);
        return routeProblem is null
            ? ValidateCredentials(host, inventory.Tenant)
            : EditResult<InventoryHost>.FromRefusal(ApiError.JumpHostInvalid, routeProblem);
    }

    protected override Task RefreshReferencedItemsAsync() => credentials.RefreshAsync(CancellationToken.None);

    private EditResult<InventoryHost>? ValidateCredentials(InventoryHost host, TenantId tenant) =>
        ValidateCredential(host, host.KeyCredential, tenant) ?? ValidateCredential(host, host.BecomeCredential, tenant);

    private EditResult<InventoryHost>? ValidateCredential(InventoryHost host, string? id, TenantId tenant)
    {
        if (id is null) return null;
        if (!credentials.GetItems(tenant).TryGetValue(id, out var values))
            return EditResult<InventoryHost>.FromRefusal(ApiError.UnknownCredential, $"Credential {id} was not found.");
        if (values.Any(c => c.Scope == host.Environment)) return null;
        var scopes = string.Join(", ", values.Select(c => c.Scope.ToWireName()));
        return EditResult<InventoryHost>.FromRefusal(
            ApiError.CredentialScope, $"Credential {id} has a value only for {scopes}, but {host.Name} is in {host.Environment.ToWireName()}.");
    }

    private static string DescribeRemoval(InventoryHost host) => HostAuditFormatter.FormatChange(host.Address, host, null);

    private static string AppendKeyFingerprints(InventoryHost host, string detail) =>
        detail.Contains("host_keys", StringComparison.Ordinal) || detail.StartsWith("added", StringComparison.Ordinal)
            ? detail + string.Concat(host.HostKeyFingerprints.Select(f => " " + f))
            : detail;
}
