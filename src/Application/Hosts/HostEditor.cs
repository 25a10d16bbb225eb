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
    IClusterFormat? format = null) : RegistryEditor<InventoryHost>(store, directory, time, Words)
{
    private const int MostProblems = 20;

    private static readonly RegistryWords Words = new(
        "a host", "Host", InventoryHost.MaxHosts,
        (ApiError.InventoryFull, $"The inventory has reached the limit of {InventoryHost.MaxHosts} hosts."),
        "Another request is changing the inventory. Reload it");

    /// <summary>Adds a host or replaces its user-defined settings. The host's import source is preserved.</summary>
    /// <param name="host">The host, already validated by <see cref="HostRules"/>.</param>
    public Task<Edit<InventoryHost>> Put(InventoryHost host, Author by) => Put(host.Name, by, "host.put", (before, inventory) =>
    {
        // A server of an earlier release would ignore this setting and log in with the stored key, or drop the field on its next update.
        if (host.Certificate && format is { Level: < FormatLevel.Third })
            return Edit<InventoryHost>.Refused(ApiError.ClusterUpgrading,
                "certificate: upgrade all servers and workers first. Some still run an earlier release.");
        var next = host with { Source = before?.Source, MissingSince = before?.MissingSince };
        if (Problem(next, inventory) is { } problem) return problem;
        return new(before is not null && HostDifference.Of(before, next).IsEmpty ? before : next);
    }, (before, after) => HostAuditDetail.Format(
        WithKeys(after, before is null ? "added" : string.Join(", ", HostDifference.Of(before, after))), before, after));

    /// <summary>Removes a host, unless it is the jump host of other hosts.</summary>
    public Task<Edit<InventoryHost>> Remove(string name, Author by) => Remove(name, by, "host.remove", DescribeRemoval, (_, inventory) =>
    {
        var behind = inventory.Items.Values.Where(h => h.JumpHost == name).Select(h => h.Name).Order(NaturalOrder.Instance).ToList();
        if (behind.Count == 0) return null;
        var more = behind.Count > 1 ? $" and {behind.Count - 1} more" : "";
        return Edit<InventoryHost>.Refused(ApiError.HostInUse, $"Host {name} is the jump host for {behind[0]}{more}.");
    });

    /// <summary>Imports hosts from a file. A dry run returns the plan without saving anything.</summary>
    public async Task<HostImportPlan> Import(HostFile file, HostImportOptions options, bool isDryRun, Author by)
    {
        HostImportPlan? plan = null;
        var edit = await Change(by, inventory =>
        {
            plan = HostImport.Plan(inventory.Items, file, options, Time.GetUtcNow());
            var touched = plan.Added.Concat(plan.Changed.Select(c => c.Host)).ToList();
            var refused = touched.Select(h => CredentialProblem(h, by.Actor.Tenant)?.Refusal?.Detail);
            var problems = refused.OfType<string>().Distinct(StringComparer.Ordinal).ToList();
            if (problems.Count > 0) plan = new() { Problems = [.. problems.Take(MostProblems)] };
            var saved = touched.Concat(plan.Missing).Select(h => Stamp(h, null, inventory, by)).ToImmutableArray();
            if (isDryRun || problems.Count > 0 || saved.IsEmpty) return (null, new(null));
            var rows = plan.Added.Select(h => (Host: h, Detail: "added"))
                .Concat(plan.Changed.Select(c => (c.Host, Detail: string.Join(", ", c.Fields))))
                .Concat(plan.Missing.Select(h => (Host: h, Detail: "missing")));
            var audit = rows.Select(r => Audit(by, "host.import", r.Host, HostAuditDetail.Format(
                WithKeys(r.Host, $"{r.Detail} (source {options.Source})"), inventory.Items.GetValueOrDefault(r.Host.Name), r.Host)));
            return (new(inventory.Tenant, inventory.Revision) { Saved = saved, Audit = [.. audit] }, new(null));
        });
        return edit.Refusal is null ? plan! : new() { Problems = [edit.Refusal.Detail] };
    }

    private Edit<InventoryHost>? Problem(InventoryHost host, Registry<InventoryHost> inventory)
    {
        var after = new Dictionary<string, InventoryHost>(inventory.Items, StringComparer.Ordinal) { [host.Name] = host };
        // Also validate the hosts that use this host as their jump host.
        var touched = after.Values.Where(h => h.Name == host.Name || h.JumpHost == host.Name);
        var way = touched.Select(h => JumpHosts.Problem(h, after)).FirstOrDefault(p => p is not null);
        return way is null ? CredentialProblem(host, inventory.Tenant) : Edit<InventoryHost>.Refused(ApiError.JumpHostInvalid, way);
    }

    private Edit<InventoryHost>? CredentialProblem(InventoryHost host, TenantId tenant) =>
        CredentialProblem(host, host.KeyCredential, tenant) ?? CredentialProblem(host, host.BecomeCredential, tenant);

    private Edit<InventoryHost>? CredentialProblem(InventoryHost host, string? id, TenantId tenant)
    {
        if (id is null) return null;
        if (!credentials.Of(tenant).TryGetValue(id, out var known))
            return Edit<InventoryHost>.Refused(ApiError.UnknownCredential, $"Credential {id} was not found.");
        if (known.Any(c => c.Scope == host.Environment)) return null;
        var scopes = string.Join(", ", known.Select(c => c.Scope.WireName()));
        return Edit<InventoryHost>.Refused(
            ApiError.CredentialScope, $"Credential {id} has a value only for {scopes}, but {host.Name} is in {host.Environment.WireName()}.");
    }

    private static string DescribeRemoval(InventoryHost host) => HostAuditDetail.Format(host.Address, host, null);

    private static string WithKeys(InventoryHost host, string detail) =>
        detail.Contains("host_keys", StringComparison.Ordinal) || detail.StartsWith("added", StringComparison.Ordinal)
            ? detail + string.Concat(host.HostKeyFingerprints.Select(f => " " + f))
            : detail;
}
