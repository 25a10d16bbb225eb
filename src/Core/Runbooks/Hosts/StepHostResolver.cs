using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>
/// Resolves the hosts of each step and pins them in the plan, so that the plan, its approvals and their digests name every host explicitly.
/// </summary>
internal sealed class StepHostResolver(IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment)
{
    private const int MaxKnownHosts = 10_000;
    private int _knownHostCount;

    /// <summary>The host resolution errors, by step number.</summary>
    public TargetProblems Problems { get; } = new(ApiError.HostsInvalid, "hosts");

    /// <inheritdoc cref="PlanRequest.SkippedHosts"/>
    public ImmutableArray<string> SkippedHosts { get; init; }

    /// <summary>Adds the step's hosts, with their keys and passwords.</summary>
    public PlannedStep AddHosts(PlannedStep planned, RunbookStep step, IReadOnlyDictionary<string, string> inputs)
    {
        if (planned.Omitted is not null || ResolveHosts(planned.Number, step, inputs) is not { IsDefault: false } hosts)
            return planned;
        var rule = step.Rollout;
        var count = hosts.Length;
        return planned with
        {
            Hosts = hosts,
            Credentials = [.. planned.Credentials, .. ListCredentials(hosts).ExceptBy(planned.Credentials.Select(use => use.Id), use => use.Id)],
            Inventory = ResolveKnownHosts(planned.Number, step, inputs, hosts),
            Rollout = new(rule.AtOnce.ToAbsoluteCount(count), rule.StopAfter.ToAbsoluteCount(count), Math.Min(rule.Canary, count)),
        };
    }

    /// <summary>Returns the distinct hosts of a step. Returns a default array if the step has no hosts or they cannot be resolved.</summary>
    private ImmutableArray<PlannedHost> ResolveHosts(int stepNumber, RunbookStep runbookStep, IReadOnlyDictionary<string, string> inputs)
    {
        if (runbookStep.Hosts.IsEmpty)
            return default;
        var selection = HostSelector.SelectHosts(
            string.Join(", ", InputSubstitution.SubstituteInputs(runbookStep.Hosts, inputs)), inventory, environment);
        var (problem, connector) = (selection.Problem, StepConnectorRegistry.FindByName(runbookStep.Connector)!);
        var hosts = ImmutableArray.CreateBuilder<PlannedHost>(selection.Hosts.Length);
        foreach (var host in selection.Skip(SkippedHosts))
        {
            if (ToPlannedHost(host, ref problem) is not { } plannedHost)
                continue;
            if (connector.GetEffectiveUser(runbookStep.Become ?? runbookStep.Rollback?.Become) is not null
                || HostChangeSteps.MaySwitchUser(runbookStep))
                plannedHost = plannedHost with { BecomeMethod = host.BecomeMethod, BecomeCredential = host.BecomeCredential };
            // Ansible starts its own shells, which load no profile.
            hosts.Add(connector.HandlesMultipleHosts
                ? plannedHost with { Labels = host.Labels }
                : plannedHost with { LoginProfile = host.LoginProfile });
        }

        var maxTimeout = runbookStep.Rollback is { } rollback && rollback.Timeout > runbookStep.Timeout ? rollback.Timeout : runbookStep.Timeout;
        if (connector.MaxCertificateStepTimeout is { } limit && maxTimeout > limit
            && hosts.SelectMany(h => h.ConnectionChain).FirstOrDefault(h => h.Certificate) is { } certificateHost)
            problem ??= $"{certificateHost.Name} uses SSH certificates, and the certificate issued for a playbook must stay valid for the whole step. Set the step's timeout to at "
                + $"most {DurationFormat.Format(limit)}, or use a stored key for {certificateHost.Name}.";
        if (problem is null && hosts.Count > 0)
            return hosts.DrainToImmutable();
        Problems.Set(stepNumber, problem ?? "No hosts are selected.", selection.Cause);
        return default;
    }

    /// <summary>
    /// Returns the additional inventory hosts that a step can see but does not run on. Returns a default array if there are none or they
    /// cannot be resolved.
    /// </summary>
    private ImmutableArray<KnownHost> ResolveKnownHosts(
        int stepNumber, RunbookStep runbookStep, IReadOnlyDictionary<string, string> inputs, ImmutableArray<PlannedHost> stepHosts)
    {
        // Include all hosts of a rolling update. A playbook runs on one wave but its preview runs on all hosts, and templates must see the
        // same inventory in both.
        var waveHosts = runbookStep.Wave is { } wave && StepConnectorRegistry.FindByName(runbookStep.Connector)!.HandlesMultipleHosts
            ? wave.Hosts
            : [];
        if (runbookStep.Inventory.IsEmpty && waveHosts.IsEmpty)
            return default;
        // Select the two sets separately, because one selector cannot combine them.
        var selections = new[] { runbookStep.Inventory, waveHosts }.Where(terms => !terms.IsEmpty)
            .Select(terms => HostSelector.SelectHosts(string.Join(", ", InputSubstitution.SubstituteInputs(terms, inputs)), inventory, environment))
            .ToList();
        var names = stepHosts.Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
        var runsOnWave = !waveHosts.IsEmpty && runbookStep.Hosts.SequenceEqual(runbookStep.Wave!.TargetHosts);
        var rollingHosts = (runsOnWave ? selections[^1].Hosts : []).Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
        var known = selections.SelectMany(s => s.Hosts).DistinctBy(h => h.Name, StringComparer.Ordinal).Where(h => !names.Contains(h.Name))
            .Select(h => new KnownHost(h.Name, h.Address, h.Labels) { IsInOtherWave = rollingHosts.Contains(h.Name) }).ToImmutableArray();
        // The rolling update's hosts were added implicitly, so omit them rather than fail when they exceed the limit.
        if (runbookStep.Inventory.IsEmpty && _knownHostCount + known.Length > MaxKnownHosts)
            return default;
        _knownHostCount += known.Length;
        // The total can grow quickly, because the steps of a rolling update appear in the plan once per wave.
        var problem = selections.Select(s => s.Problem).FirstOrDefault(p => p is not null)
            ?? (_knownHostCount > MaxKnownHosts
                ? $"the steps in this run would refer to more than {MaxKnownHosts} hosts. Select fewer hosts, or increase rollout.at_once."
                : null);
        if (problem is not null)
            Problems.TryAdd(stepNumber, "inventory: " + problem);
        return known.IsEmpty ? default : known;
    }

    /// <summary>Returns the keys and passwords of the hosts, which are leased like any other credential.</summary>
    public static IEnumerable<CredentialUse> ListCredentials(ImmutableArray<PlannedHost> hosts) => hosts
        .SelectMany(host => host.ConnectionChain)
        .SelectMany(host => new[] { host.KeyCredential, host.BecomeCredential })
        .Where(id => id is { Length: > 0 })
        .Distinct(StringComparer.Ordinal)
        .Select(id => new CredentialUse(id!, null, (int)StepCredential.MaxTtl.TotalSeconds));

    /// <summary>Gives the hosts of a step without <c>become</c> their settings and passwords for switching users.</summary>
    public static PlannedStep AddEscalation(PlannedStep step, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        var hosts = step.Hosts.Select(host => host with
        {
            BecomeMethod = inventory[host.Name].BecomeMethod,
            BecomeCredential = inventory[host.Name].BecomeCredential,
        }).ToImmutableArray();
        return step with { Hosts = hosts, Credentials = [.. ListCredentials(hosts).UnionBy(step.Credentials, use => use.Id)] };
    }

    /// <summary>
    /// Converts an inventory host and its jump hosts to a planned host. Host selection has already verified that every jump host exists and
    /// that there are no cycles.
    /// </summary>
    internal PlannedHost? ToPlannedHost(InventoryHost host, ref string? problem)
    {
        var jump = host.JumpHost is { } name ? ToPlannedHost(inventory[name], ref problem) : null;
        if (host is { KeyCredential: null, Certificate: false })
            problem ??= $"{host.Name} has no SSH key. Assign a key credential with 'cavra host add {host.Name} --key CREDENTIAL'.";
        if (host.HostKeys.IsDefaultOrEmpty)
            problem ??= $"The host key of {host.Name} is unknown. Save it with 'cavra host scan {host.Name}', or pass --host-key.";
        if (problem is not null)
            return null;
        var planned = new PlannedHost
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
            NetworkSegment = host.NetworkSegment,
        };
        return HostFieldDefinitions.SshOptions.Aggregate(planned, (pinned, option) => option.Pin(pinned, host));
    }
}
