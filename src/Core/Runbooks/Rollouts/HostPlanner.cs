using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>
/// Resolves the hosts of each step and pins them in the plan, so that the plan, its approvals and their digests name every host explicitly.
/// </summary>
internal sealed class HostPlanner(IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment)
{
    private const int MostKnown = 10_000;
    private int _known;

    /// <summary>The host resolution errors, by step number.</summary>
    public SortedDictionary<int, string> Problems { get; } = [];

    /// <summary>Returns the distinct hosts of a step. Returns a default array if the step has no hosts or they cannot be resolved.</summary>
    public ImmutableArray<PlannedHost> Find(int step, RunbookStep written, IReadOnlyDictionary<string, string> inputs)
    {
        if (written.Hosts.IsEmpty)
            return default;
        var selection = HostSelector.Select(string.Join(", ", InputSubstitution.Fill(written.Hosts, inputs)), inventory, environment);
        var (problem, connector) = (selection.Problem, StepConnectorTable.Find(written.Connector)!);
        var hosts = ImmutableArray.CreateBuilder<PlannedHost>(selection.Hosts.Length);
        foreach (var host in selection.Hosts)
        {
            if (Freeze(host, ref problem) is not { } frozen)
                continue;
            if (connector.AccountOf(written.Become ?? written.Rollback?.Become) is not null)
                frozen = frozen with { BecomeMethod = host.BecomeMethod, BecomeCredential = host.BecomeCredential };
            hosts.Add(connector.TakesAllHosts ? frozen with { Labels = host.Labels } : frozen);
        }

        var longest = written.Rollback is { } undo && undo.Timeout > written.Timeout ? undo.Timeout : written.Timeout;
        var open = connector.TakesAllHosts ? hosts.SelectMany(h => h.Way).FirstOrDefault(h => h.Certificate) : null;
        if (open is not null && longest > AnsibleConnector.MostByCertificate)
            problem ??= $"{open.Name} uses SSH certificates, and a playbook's certificate is valid for the whole step. Set the step's timeout to at "
                + $"most {DurationText.Format(AnsibleConnector.MostByCertificate)}, or use a stored key for {open.Name}.";
        if (problem is null && hosts.Count > 0)
            return hosts.DrainToImmutable();
        Problems[step] = problem ?? "No hosts are selected.";
        return default;
    }

    /// <summary>
    /// Returns the additional inventory hosts that a step can see but does not run on. Returns a default array if there are none or they
    /// cannot be resolved.
    /// </summary>
    public ImmutableArray<KnownHost> FindKnown(
        int step, RunbookStep written, IReadOnlyDictionary<string, string> inputs, ImmutableArray<PlannedHost> own)
    {
        // Include all hosts of a rolling update. A playbook runs on one wave but its preview runs on all hosts, and templates must see the
        // same inventory in both.
        var group = written.Wave is { } wave && StepConnectorTable.Find(written.Connector)!.TakesAllHosts ? wave.Hosts : [];
        if (own.IsDefault || (written.Inventory.IsEmpty && group.IsEmpty))
            return default;
        var selection = HostSelector.Select(string.Join(", ", InputSubstitution.Fill([.. written.Inventory, .. group], inputs)), inventory, environment);
        var names = own.Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
        var known = selection.Hosts.Where(h => !names.Contains(h.Name)).Select(h => new KnownHost(h.Name, h.Address, h.Labels)).ToImmutableArray();
        // The rolling update's hosts were added implicitly, so omit them rather than fail when they exceed the limit.
        if (written.Inventory.IsEmpty && _known + known.Length > MostKnown)
            return default;
        _known += known.Length;
        // The total can grow quickly, because the steps of a rolling update appear in the plan once per wave.
        var problem = selection.Problem
            ?? (_known > MostKnown ? $"the steps in this run would refer to more than {MostKnown} hosts. Select fewer hosts, or increase at_once."
                : null);
        if (problem is not null)
            Problems.TryAdd(step, "inventory: " + problem);
        return known.IsEmpty ? default : known;
    }

    /// <summary>Converts a rollout rule to absolute host counts. Returns null if there are no hosts.</summary>
    public static Rollout? Plan(RolloutRule rule, ImmutableArray<PlannedHost> hosts) =>
        hosts.IsDefaultOrEmpty
            ? null
            : new Rollout(rule.AtOnce.Of(hosts.Length), rule.StopAfter.Of(hosts.Length), Math.Min(rule.Canary, hosts.Length));

    /// <summary>
    /// Converts an inventory host and its jump hosts to a planned host. Host selection has already verified that every jump host exists and
    /// that there are no cycles.
    /// </summary>
    private PlannedHost? Freeze(InventoryHost host, ref string? problem)
    {
        var jump = host.JumpHost is { } name ? Freeze(inventory[name], ref problem) : null;
        if (host is { KeyCredential: null, Certificate: false })
            problem ??= $"{host.Name} has no SSH key. Assign a key credential with 'cavra host add {host.Name} --key CREDENTIAL'.";
        if (host.HostKeys.IsDefaultOrEmpty)
            problem ??= $"The host key of {host.Name} is unknown. Save it with 'cavra host scan {host.Name}', or pass --host-key.";
        return problem is not null ? null : new PlannedHost
        {
            Name = host.Name,
            Address = host.Address,
            Port = host.Port,
            User = host.User,
            KeyCredential = host.Certificate ? "" : host.KeyCredential!,
            Certificate = host.Certificate,
            LoginFrom = host.LoginFrom,
            HostKeys = host.HostKeys,
            Jump = jump,
        };
    }
}
