using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>Finds the hosts of a step and freezes them: from here on the plan, its approvals and their digests name every host.</summary>
internal sealed class HostPlanner(IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment)
{
    private const int MostKnown = 10_000;
    private int _known;

    /// <summary>Why hosts of a step cannot be had, by its number.</summary>
    public SortedDictionary<int, string> Problems { get; } = [];

    /// <summary>The hosts of a step, each once; default when it names none or they cannot be had.</summary>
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

    /// <summary>Hosts that a step knows of beside its own; default when it names none or they cannot be had.</summary>
    public ImmutableArray<KnownHost> FindKnown(
        int step, RunbookStep written, IReadOnlyDictionary<string, string> inputs, ImmutableArray<PlannedHost> own)
    {
        // In a group a playbook runs for some hosts, and its preview for all: what a template says of the others must be the same.
        var group = written.Wave is { } wave && StepConnectorTable.Find(written.Connector)!.TakesAllHosts ? wave.Hosts : [];
        if (own.IsDefault || (written.Inventory.IsEmpty && group.IsEmpty))
            return default;
        var selection = HostSelector.Select(string.Join(", ", InputSubstitution.Fill([.. written.Inventory, .. group], inputs)), inventory, environment);
        var names = own.Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
        var known = selection.Hosts.Where(h => !names.Contains(h.Name)).Select(h => new KnownHost(h.Name, h.Address, h.Labels)).ToImmutableArray();
        // Nobody asked for those of the group, so they are no reason to refuse it.
        if (written.Inventory.IsEmpty && _known + known.Length > MostKnown)
            return default;
        _known += known.Length;
        // Steps of a group stand in the plan once for each of its rounds.
        var problem = selection.Problem
            ?? (_known > MostKnown ? $"the steps in this run would refer to more than {MostKnown} hosts. Select fewer hosts, or increase at_once."
                : null);
        if (problem is not null)
            Problems.TryAdd(step, "inventory: " + problem);
        return known.IsEmpty ? default : known;
    }

    /// <summary>What a step does with its hosts; null without any.</summary>
    public static Rollout? Plan(RolloutRule rule, ImmutableArray<PlannedHost> hosts) =>
        hosts.IsDefaultOrEmpty
            ? null
            : new Rollout(rule.AtOnce.Of(hosts.Length), rule.StopAfter.Of(hosts.Length), Math.Min(rule.Canary, hosts.Length));

    /// <summary>The selector has looked at the way to each host: every jump host is there, and none leads back.</summary>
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
