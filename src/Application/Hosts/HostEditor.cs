using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Credentials;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hosts;

/// <summary>Adds, updates, removes and imports hosts in the inventory.</summary>
public sealed class HostEditor(
    IRegistryStore<InventoryHost> store,
    IRegistryDirectory<InventoryHost> directory,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    IRegistryDirectory<InventoryDatabase> databases,
    TimeProvider time,
    TargetProposer proposer)
    : TargetEditor<InventoryHost>(HostFieldDefinitions.Schema, "host", Messages, store, directory, credentials, time, proposer)
{
    private const int MaxReportedProblems = 20;

    private static readonly RegistryMessages Messages = new(
        "a host", "Host", InventoryHost.MaxHostsPerTenant,
        (ApiError.InventoryFull, $"The inventory has reached the limit of {InventoryHost.MaxHostsPerTenant} hosts."),
        "Another request is changing the inventory. Reload it");

    /// <summary>Imports hosts from a file. A dry run returns the plan without saving anything.</summary>
    public async Task<HostImportPlan> ImportHostsAsync(HostFile file, HostImportOptions options, bool isDryRun, ChangeAuthor author)
    {
        HostImportPlan? plan = null;
        Registry<InventoryHost>? current = null;
        var edit = await ApplyChangeAsync(author, inventory =>
        {
            current = inventory;
            plan = HostImportPlanner.CreatePlan(inventory.Items, file, options, Time.GetUtcNow());
            var touched = plan.Added.Concat(plan.Changed.Select(c => c.Host)).ToList();
            var errors = touched.Select(h => ValidateCredentials(h, author.Actor.Tenant)?.Detail);
            var problems = errors.OfType<string>().Distinct(StringComparer.Ordinal).ToList();
            if (problems.Count > 0) plan = new() { Problems = [.. problems.Take(MaxReportedProblems)] };
            var saved = touched.Concat(plan.Missing).Select(h => WithUpdateMetadata(h, null, inventory, author)).ToImmutableArray();
            if (isDryRun || problems.Count > 0 || saved.IsEmpty) return (null, new(null));
            var rows = plan.Added.Select(h => (Host: h, Detail: "added"))
                .Concat(plan.Changed.Select(c => (c.Host, Detail: string.Join(", ", c.Fields))))
                .Concat(plan.Missing.Select(h => (Host: h, Detail: "missing")));
            var audit = rows.Select(r => CreateAuditEntry(author, "host.import", r.Host,
                DescribeChange($"{r.Detail} (source {options.Source})", inventory.Items.GetValueOrDefault(r.Host.Name), r.Host)));
            return (new(inventory.Tenant, inventory.Revision) { Saved = saved, Audit = [.. audit] }, new(null));
        });
        if (edit.Refusal is { Cause: { Kind: CauseKinds.WidensAccess } cause } held)
            return WithoutHeldHosts(plan!, [.. cause.Names]) with { AccessWarnings = [held.Detail] };
        if (edit.Refusal is not null) return new() { Problems = [edit.Refusal.Detail] };
        if (!isDryRun) return plan!;
        var widening = await FindWideningAsync(current!, [.. plan!.Added, .. plan.Changed.Select(c => c.Host)]);
        return plan with { AccessWarnings = [.. widening.Take(MaxReportedProblems).Select(host => host.Effect + " This creates a proposal.")] };
    }

    protected override Refusal? ValidateSave(InventoryHost target, Registry<InventoryHost> inventory)
    {
        var after = new Dictionary<string, InventoryHost>(inventory.Items, StringComparer.Ordinal) { [target.Name] = target };
        // Also validate the hosts that use this host as their jump host.
        var touched = after.Values.Where(h => h.Name == target.Name || h.JumpHost == target.Name);
        var routeProblem = touched.Select(h => JumpHostValidator.ValidateChain(h, after)).FirstOrDefault(p => p is not null);
        return routeProblem is null ? null : Refusal.Create(ApiError.JumpHostInvalid, routeProblem);
    }

    protected override Refusal? ValidateRemoval(InventoryHost target, Registry<InventoryHost> inventory)
    {
        var dependents = inventory.Items.Values.Where(h => h.JumpHost == target.Name).Select(h => h.Name)
            .Concat(databases.GetItems(inventory.Tenant).Values.Where(d => d.JumpHost == target.Name).Select(d => "the database " + d.Name))
            .Order(NaturalStringComparer.Instance).ToList();
        if (dependents.Count == 0) return null;
        var more = dependents.Count > 1 ? $" and {dependents.Count - 1} more" : "";
        return Refusal.Create(ApiError.HostInUse, $"Host {target.Name} is the jump host for {dependents[0]}{more}.");
    }

    protected override string DescribeChange(string summary, InventoryHost? before, InventoryHost after) =>
        base.DescribeChange(AppendKeyFingerprints(before, after, summary), before, after);

    protected override string DescribeRemoval(InventoryHost target) => TargetAuditFormatter.FormatChange(Schema, target.Address, target, null);

    private static HostImportPlan WithoutHeldHosts(HostImportPlan plan, HashSet<string> held) => plan with
    {
        Added = plan.Added.RemoveAll(host => held.Contains(host.Name)),
        Changed = plan.Changed.RemoveAll(change => held.Contains(change.Host.Name)),
    };

    private static string AppendKeyFingerprints(InventoryHost? before, InventoryHost host, string detail) =>
        before is null || !before.HostKeys.SequenceEqual(host.HostKeys)
            ? detail + string.Concat(host.HostKeyFingerprints.Select(f => " " + f))
            : detail;
}
