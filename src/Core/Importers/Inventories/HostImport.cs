using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Plans an import by comparing a host file with the inventory. The file determines address, port, user, environment and labels. Existing
/// host keys, credentials and jump hosts are kept unless the file specifies them.
/// </summary>
public sealed class HostImport
{
    private const int MostProblems = 20;

    // Up to this many hosts may go missing without confirmation, because a small inventory often changes by a large fraction.
    private const int FewMissing = 10;

    private readonly IReadOnlyDictionary<string, InventoryHost> _before;
    private readonly HostImportOptions _options;
    private readonly Dictionary<string, InventoryHost> _after;
    private readonly List<string> _problems = [];
    private readonly List<InventoryHost> _added = [];
    private readonly List<ChangedHost> _changed = [];
    private int _unchanged;

    private HostImport(IReadOnlyDictionary<string, InventoryHost> inventory, HostImportOptions options)
        => (_before, _options, _after) = (inventory, options, inventory.ToDictionary(StringComparer.Ordinal));

    /// <summary>Returns the inventory changes that importing the file would make.</summary>
    public static HostImportPlan Plan(
        IReadOnlyDictionary<string, InventoryHost> inventory, HostFile file, HostImportOptions options, DateTimeOffset now)
        => file.Problems.IsEmpty ? new HostImport(inventory, options).Plan(file, now) : new() { Problems = file.Problems };

    private HostImportPlan Plan(HostFile file, DateTimeOffset now)
    {
        foreach (var listed in file.Hosts) Take(listed);
        var names = file.Hosts.Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
        var own = _before.Values.Where(h => h.Source == _options.Source && h.MissingSince is null).ToList();
        var missing = own.Where(h => !names.Contains(h.Name)).Select(h => h with { MissingSince = now }).ToList();
        foreach (var host in missing) _after[host.Name] = host;
        // Do not count a host as missing if the file lists its name as an alias of another host.
        var aliases = file.Hosts.SelectMany(h => h.Labels.GetValueOrDefault(LabelTerm.AliasKey, "").Split(' ')).ToHashSet(StringComparer.Ordinal);
        if (_problems.Count == 0) CheckWhole(missing.Count(h => !aliases.Contains(h.Name)), own.Count);
        if (_problems.Count > 0) return new() { Problems = [.. _problems.Take(MostProblems)] };
        return new()
        {
            Added = [.. _added.OrderBy(h => h.Name, NaturalOrder.Instance)],
            Changed = [.. _changed.OrderBy(c => c.Host.Name, NaturalOrder.Instance)],
            Missing = [.. missing.OrderBy(h => h.Name, NaturalOrder.Instance)],
            Unchanged = _unchanged,
        };
    }

    private void Take(ListedHost listed)
    {
        var before = _before.GetValueOrDefault(listed.Name);
        if (listed.IsImplied && before is not null && before.Source != _options.Source) return;
        if (before is not null && before.Source != _options.Source && !_options.Adopt)
        {
            var owner = before.Source is { } source ? $"belongs to the source {source}" : "was added manually";
            Problem(listed, $"{owner}. Allow the import to adopt it (--adopt), or remove it from the file.");
            return;
        }

        if (Merge(before, listed) is not { } host) return;
        var wrong = HostRules.Problems(host).ToList();
        foreach (var (field, message) in wrong) Problem(listed, $"{field} {message}.");
        if (wrong.Count > 0) return;
        _after[host.Name] = host;
        if (before is null) _added.Add(host);
        else if (HostDifference.Of(before, host) is { IsEmpty: false } fields) _changed.Add(new(host, fields));
        else _unchanged++;
    }

    private InventoryHost? Merge(InventoryHost? before, ListedHost listed)
    {
        var environment = listed.Environment ?? _options.Environment ?? before?.Environment;
        var user = listed.User ?? _options.User ?? before?.User ?? listed.OtherUser;
        if (environment is null) Problem(listed, "has no environment, and the import has no default environment.");
        if (user is null) Problem(listed, "has no user, and the import has no default user.");
        if (environment is null || user is null) return null;
        return new()
        {
            Name = listed.Name,
            Address = listed.Address ?? listed.Name,
            Port = listed.Port ?? 22,
            User = user,
            Environment = environment.Value,
            JumpHost = listed.JumpHost is null ? before?.JumpHost : listed.JumpHost.Length > 0 ? listed.JumpHost : null,
            KeyCredential = listed.KeyCredential ?? before?.KeyCredential ?? _options.KeyCredential,
            Certificate = listed.Certificate ?? before?.Certificate ?? false,
            LoginFrom = listed.Certificate == false ? null : listed.LoginFrom ?? before?.LoginFrom,
            BecomeMethod = listed.BecomeMethod ?? before?.BecomeMethod ?? BecomeMethod.Sudo,
            BecomeCredential = listed.BecomeCredential ?? before?.BecomeCredential,
            HostKeys = !listed.HostKeys.IsDefaultOrEmpty ? listed.HostKeys : before?.HostKeys ?? [],
            Labels = listed.Labels,
            Source = _options.Source,
        };
    }

    private void CheckWhole(int missing, int known)
    {
        if (_after.Count > InventoryHost.MaxHosts)
            _problems.Add($"The inventory would have {_after.Count} hosts; the limit is {InventoryHost.MaxHosts}.");
        if (!_options.AllowMissing && missing > FewMissing && missing * 2 > known)
            _problems.Add($"{missing} of the {known} hosts from {_options.Source} are not in the file. If this is intended, allow missing hosts "
                + "(--allow-missing).");
        var touched = _added.Concat(_changed.Select(c => c.Host));
        _problems.AddRange(touched.Select(h => JumpHosts.Problem(h, _after)).OfType<string>().Distinct(StringComparer.Ordinal).Take(MostProblems));
    }

    private void Problem(ListedHost host, string message)
    {
        // Keep only as many problems as are displayed.
        if (_problems.Count < MostProblems) _problems.Add($"{(host.Line > 0 ? $"Line {host.Line}: " : "")}Host {host.Name} {message}");
    }
}
