using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Plans an import by comparing a host file with the inventory. The file determines address, port, user, environment and labels. Existing
/// host keys, credentials and jump hosts are kept unless the file specifies them.
/// </summary>
public sealed class HostImportPlanner
{
    private const int MaxProblems = 20;

    // Up to this many hosts may go missing without confirmation, because a small inventory often changes by a large fraction.
    private const int MaxUnconfirmedMissing = 10;

    private readonly IReadOnlyDictionary<string, InventoryHost> _before;
    private readonly HostImportOptions _options;
    private readonly Dictionary<string, InventoryHost> _after;
    private readonly List<string> _problems = [];
    private readonly List<InventoryHost> _added = [];
    private readonly List<ChangedHost> _changed = [];
    private int _unchangedCount;

    private HostImportPlanner(IReadOnlyDictionary<string, InventoryHost> inventory, HostImportOptions options)
        => (_before, _options, _after) = (inventory, options, inventory.ToDictionary(StringComparer.Ordinal));

    /// <summary>Returns the inventory changes that importing the file would make.</summary>
    public static HostImportPlan CreatePlan(
        IReadOnlyDictionary<string, InventoryHost> inventory, HostFile file, HostImportOptions options, DateTimeOffset now)
        => file.Problems.IsEmpty ? new HostImportPlanner(inventory, options).BuildPlan(file, now) : new() { Problems = file.Problems };

    private HostImportPlan BuildPlan(HostFile file, DateTimeOffset now)
    {
        if (file.Hosts.IsEmpty && !_options.CanSkipAllHosts)
            return new() { Problems = ["The file has no hosts that can be imported.", .. file.SkipMessages.Take(MaxProblems)] };
        foreach (var listed in file.Hosts) PlanHostChange(listed);
        var names = file.Hosts.Select(h => h.Name).Concat(file.SkippedHosts.SelectMany(ListRoute)).ToHashSet(StringComparer.Ordinal);
        var sourceHosts = _before.Values.Where(h => h.Source == _options.Source && h.MissingSince is null).ToList();
        var missing = sourceHosts.Where(h => !names.Contains(h.Name)).Select(h => h with { MissingSince = now }).ToList();
        foreach (var host in missing) _after[host.Name] = host;
        // Do not count a host as missing if the file lists its name as an alias of another host.
        var aliases = file.Hosts.SelectMany(h => h.Labels.GetValueOrDefault(LabelSelectorTerm.AliasKey, "").Split(' '))
            .ToHashSet(StringComparer.Ordinal);
        if (_problems.Count == 0) ValidateResultingInventory(missing.Count(h => !aliases.Contains(h.Name)), sourceHosts.Count);
        if (_problems.Count > 0) return new() { Problems = [.. _problems.Take(MaxProblems)] };
        return new()
        {
            Added = [.. _added.OrderBy(h => h.Name, NaturalStringComparer.Instance)],
            Changed = [.. _changed.OrderBy(c => c.Host.Name, NaturalStringComparer.Instance)],
            Missing = [.. missing.OrderBy(h => h.Name, NaturalStringComparer.Instance)],
            UnchangedCount = _unchangedCount,
        };
    }

    /// <summary>A skipped host keeps working only if its jump hosts stay too.</summary>
    private IEnumerable<string> ListRoute(string name)
    {
        var host = _before.GetValueOrDefault(name);
        for (var length = 0; host is not null && length <= JumpHostValidator.MaxChainLength; length++)
        {
            yield return host.Name;
            host = _before.GetValueOrDefault(host.JumpHost ?? "");
        }
    }

    private void PlanHostChange(ListedHost listed)
    {
        var existing = _before.GetValueOrDefault(listed.Name);
        if (listed.IsImplied && existing is not null && existing.Source != _options.Source)
        {
            ValidateReusedJumpHost(listed, existing);
            return;
        }

        if (existing is not null && existing.Source != _options.Source && !_options.Adopt)
        {
            var owner = existing.Source is { } source ? $"belongs to the source {source}" : "was added manually";
            AddProblem(listed, $"{owner}. Let this import take over existing hosts, or remove the host from the file.");
            return;
        }

        var host = MergeHost(existing, listed);
        if (host is null) return;
        var problems = HostFieldDefinitions.Schema.Validate(host).ToList();
        foreach (var (field, message) in problems) AddProblem(listed, $"{field} {message}.");
        if (problems.Count > 0) return;
        _after[host.Name] = host;
        if (existing is null) _added.Add(host);
        else if (HostFieldDefinitions.Schema.ListChangedFields(existing, host) is { IsEmpty: false } fields) _changed.Add(new(host, fields));
        else _unchangedCount++;
    }

    // The import must not change a host that it does not own, and must not silently use it with another login.
    private void ValidateReusedJumpHost(ListedHost listed, InventoryHost existing)
    {
        var (user, port) = (listed.User ?? existing.User, listed.Port ?? existing.Port);
        if (user == existing.User && port == existing.Port) return;
        AddProblem(
            listed,
            $"is a jump host with user {HostSelector.SanitizeForMessage(user)} and port {port} in the file, but has user {existing.User} and port "
            + $"{existing.Port} in the inventory. Make them match, or define the jump host under another name in the file.");
    }

    private InventoryHost? MergeHost(InventoryHost? existing, ListedHost listed)
    {
        var environment = listed.Environment ?? _options.Environment ?? existing?.Environment;
        var user = listed.User ?? _options.User ?? existing?.User ?? listed.FallbackUser;
        if (environment is null) AddProblem(listed, "has no environment, and the import has no default environment.");
        if (user is null) AddProblem(listed, "has no user, and the import has no default user.");
        if (environment is null || user is null) return null;
        var keyExchange = listed.KeyExchange ?? _options.KeyExchange ?? existing?.KeyExchange;
        // A setting that files cannot express keeps its value.
        return (existing ?? HostFieldDefinitions.Schema.CreateDefault(listed.Name)) with
        {
            Address = listed.Address ?? listed.Name,
            Port = listed.Port ?? 22,
            User = user,
            Environment = environment.Value,
            JumpHost = listed.JumpHost is null ? existing?.JumpHost : listed.JumpHost.Length > 0 ? listed.JumpHost : null,
            KeyCredential = listed.KeyCredential ?? existing?.KeyCredential ?? _options.KeyCredential,
            Certificate = listed.Certificate ?? existing?.Certificate ?? false,
            LoginFrom = listed.Certificate == false ? null : listed.LoginFrom ?? existing?.LoginFrom,
            KeyExchange = keyExchange == SshKeyExchange.Default ? null : keyExchange,
            LoginProfile = listed.LoginProfile ?? existing?.LoginProfile ?? false,
            NetworkSegment = listed.NetworkSegment ?? existing?.NetworkSegment,
            BecomeMethod = listed.BecomeMethod ?? existing?.BecomeMethod ?? BecomeMethod.Sudo,
            BecomeCredential = listed.BecomeCredential ?? existing?.BecomeCredential,
            HostKeys = !listed.HostKeys.IsDefaultOrEmpty ? listed.HostKeys : existing?.HostKeys ?? [],
            Labels = listed.Labels,
            Source = _options.Source,
            MissingSince = null,
        };
    }

    private void ValidateResultingInventory(int missingCount, int sourceCount)
    {
        if (_after.Count > InventoryHost.MaxHostsPerTenant)
            _problems.Add($"The inventory would have {_after.Count} hosts; the limit is {InventoryHost.MaxHostsPerTenant}.");
        if (!_options.AllowMissing && missingCount > MaxUnconfirmedMissing && missingCount * 2 > sourceCount)
            _problems.Add(
                $"{missingCount} of the {sourceCount} hosts from {_options.Source} are not in the file. If this is intended, use "
                + "--allow-missing.");
        var touched = _added.Concat(_changed.Select(c => c.Host));
        _problems.AddRange(
            touched.Select(h => JumpHostValidator.ValidateChain(h, _after)).OfType<string>().Distinct(StringComparer.Ordinal).Take(MaxProblems));
    }

    private void AddProblem(ListedHost host, string message)
    {
        // Keep only as many problems as are displayed.
        if (_problems.Count < MaxProblems) _problems.Add($"{(host.Line > 0 ? $"Line {host.Line}: " : "")}Host {host.Name} {message}");
    }
}
