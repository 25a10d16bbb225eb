using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Collects the hosts, errors and warnings that a reader finds in a host file.</summary>
/// <param name="environments">Maps the file's environment names to Cavra environments.</param>
internal sealed class HostFileBuilder(EnvironmentAliasMap environments)
{
    private const int MaxMessages = 20;
    private readonly Dictionary<string, ListedHost> _hosts = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [];
    private readonly List<string> _warnings = [];
    private readonly SortedSet<string> _rejectedLabels = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _excessLabels = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unknownEnvironments = new(StringComparer.OrdinalIgnoreCase);
    private readonly SortedSet<string> _hostsWithPasswords = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SortedSet<string>> _hostsByBecomeUser = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unlabeledVariables = new(StringComparer.Ordinal);
    private readonly SkippedHostList _skipped = new();

    /// <summary>Adds a host, or records an error if its name is invalid or a duplicate.</summary>
    public void AddHost(ListedHost host)
    {
        if (_skipped.Contains(host.Name)) return;
        if (!InventoryHost.IsValidName(host.Name))
            AddProblem(host.Line,
                $"'{HostSelector.SanitizeForMessage(host.Name)}' is not a valid host name. Use letters, digits, dots, underscores or dashes, starting with a "
                    + "letter or digit.");
        else if (_hosts.Count >= InventoryHost.MaxHostsPerTenant)
            throw new HostFileException(host.Line, $"The file lists more than {InventoryHost.MaxHostsPerTenant} hosts.");
        else if (!_hosts.TryAdd(host.Name, host)) AddProblem(host.Line, $"Host {host.Name} is listed twice, first on line {_hosts[host.Name].Line}.");
    }

    /// <summary>Records that a host is not imported, and why.</summary>
    /// <param name="address">The host's address if it is known, under which other hosts may use it as their jump host.</param>
    public void SkipHost(string host, string reason, string? address = null) => _skipped.Add(host, reason, address);

    /// <summary>Records the hosts that an earlier reading has skipped.</summary>
    public void RestoreSkippedHosts(IEnumerable<string> hosts, IEnumerable<string> messages) => _skipped.Restore(hosts, messages);

    /// <summary>Records an error that prevents the import.</summary>
    public void AddProblem(int line, string message)
    {
        if (_problems.Count < MaxMessages) _problems.Add(line > 0 ? $"Line {line.ToString(CultureInfo.InvariantCulture)}: {message}" : message);
        else if (_problems.Count == MaxMessages) _problems.Add("More problems were found but are not shown.");
    }

    /// <summary>Records a warning, ignoring duplicates.</summary>
    public void AddWarning(string message)
    {
        if (_warnings.Count < MaxMessages && !_warnings.Contains(message, StringComparer.Ordinal)) _warnings.Add(message);
    }

    /// <summary>Parses a port number. Records an error and returns null if it is invalid.</summary>
    public int? ParsePort(string? text, int line)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        // Spreadsheets may write integers as `22.0`.
        var number = text.Trim();
        if (number.EndsWith(".0", StringComparison.Ordinal)) number = number[..^2];
        if (int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and < 65536)
            return port;
        AddProblem(line, $"'{HostSelector.SanitizeForMessage(text)}' is not a valid port. Use an integer from 1 to 65535.");
        return null;
    }

    /// <summary>Parses a privilege escalation method. Records a warning and returns null if it is unsupported.</summary>
    public BecomeMethod? ParseBecomeMethod(string? text)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        var name = text.Trim();
        if (WireNames<BecomeMethod>.TryParse(name[(name.LastIndexOf('.') + 1)..], out var method))
            return method;
        AddWarning($"The privilege escalation method {HostSelector.SanitizeForMessage(name)} is not supported (only sudo and doas are); using sudo.");
        return null;
    }

    /// <summary>Parses an environment name. Each unknown name is reported only once, because many hosts usually share it.</summary>
    public TargetEnvironment? ParseEnvironment(string? text, int line)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        if (environments.FindEnvironment(text.Trim()) is { } environment)
            return environment;
        if (_unknownEnvironments.Add(text.Trim()))
            AddProblem(line, $"'{HostSelector.SanitizeForMessage(text)}' is not a valid environment (dev, staging or prod). {EnvironmentAliasMap.FormatMappingHint(text.Trim())}");
        return null;
    }

    /// <summary>
    /// Converts fields to labels in order, up to the per-host limit. Invalid labels and possible secrets are skipped with a warning.
    /// </summary>
    /// <param name="arePublic">Whether the fields are already labels in Cavra, so that none is a secret.</param>
    public ImmutableSortedDictionary<string, string> BuildLabels(IEnumerable<KeyValuePair<string, string?>> fields, bool arePublic = false)
    {
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in fields)
        {
            if (string.IsNullOrWhiteSpace(value)) continue;
            var isWithheld = !arePublic && (value.Contains("{{", StringComparison.Ordinal) || SecretFieldDetector.IsLikelySecret(key, value));
            if (isWithheld || TargetLabels.ValidateLabel(key, value.Trim()) is not null) _rejectedLabels.Add(key);
            else if (labels.Count < TargetLabels.MaxCount || labels.ContainsKey(key)) labels[key] = value.Trim();
            else _excessLabels.Add(key);
        }

        return labels.ToImmutable();
    }

    /// <summary>
    /// Joins values into one multi-valued label, such as a host's groups. Values that a selector cannot match are skipped with a warning.
    /// </summary>
    public string? JoinLabelValues(string key, IEnumerable<string> values)
    {
        var accepted = new List<string>();
        var length = 0;
        foreach (var value in values.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            var isAccepted = !value.Contains(' ', StringComparison.Ordinal) && TargetLabels.ValidateLabel(key, value) is null
                && length + value.Length < TargetLabels.MaxListLength;
            if (isAccepted) accepted.Add(value);
            else AddWarning($"The value '{HostSelector.SanitizeForMessage(value)}' of the label {key} is invalid or too long and was not imported.");
            length += isAccepted ? value.Length + 1 : 0;
        }

        return accepted.Count == 0 ? null : string.Join(' ', accepted);
    }

    /// <summary>Records that a host has a sudo password, which is not imported.</summary>
    public void RecordSkippedPassword(string host) => _hostsWithPasswords.Add(host);

    /// <summary>Records that Ansible runs all tasks on a host as another user. In Cavra, each step sets that user.</summary>
    public void RecordBecomeUser(string host, string becomeUser)
    {
        if (!_hostsByBecomeUser.TryGetValue(becomeUser, out var hosts)) _hostsByBecomeUser[becomeUser] = hosts = new(StringComparer.Ordinal);
        hosts.Add(host);
    }

    /// <summary>Records a field that cannot be a label because its value is a list or a mapping.</summary>
    public void RecordRejectedLabel(string key) => _rejectedLabels.Add(key);

    /// <summary>Records a variable of <c>host_vars</c> or <c>group_vars</c> that is not meant to be a label.</summary>
    public void RecordUnlabeledVariable(string key) => _unlabeledVariables.Add(key);

    /// <summary>Resolves jump hosts and returns the collected hosts, errors and warnings.</summary>
    public HostFile Build()
    {
        _skipped.RemoveDependents(_hosts);
        if (_problems.Count == 0) ResolveJumpsAndCheckAddresses();
        AddListWarning("These fields were not imported as labels because they are lists, templates, long values or possible secrets", _rejectedLabels);
        AddListWarning($"These labels were not imported because a host can have at most {TargetLabels.MaxCount} labels", _excessLabels);
        AddListWarning("Sudo passwords are not imported. Save them with cavra credential put and assign them with --become-credential. Affected "
            + "hosts", _hostsWithPasswords);
        foreach (var (account, hosts) in _hostsByBecomeUser.Take(MaxMessages))
            AddListWarning($"Ansible runs tasks as {HostSelector.SanitizeForMessage(account)}. To do the same in Cavra, set become: {HostSelector.SanitizeForMessage(account)} on the steps. Affected "
                + "hosts", hosts);
        AddListWarning("These variables of host_vars and group_vars were not imported as labels", _unlabeledVariables);
        if (_hosts.Count + _skipped.Names.Count + _problems.Count == 0) AddProblem(0, "The file lists no hosts.");
        ImmutableArray<string> skipMessages = [.. _skipped.FormatMessages()];
        return new(_problems.Count > 0 ? [] : [.. _hosts.Values], [.. _problems], [.. skipMessages, .. _warnings])
        {
            SkippedHosts = [.. _skipped.Names],
            SkipMessages = skipMessages,
        };
    }

    private void AddListWarning(string message, SortedSet<string> keys)
    {
        if (keys.Count > 0)
            AddWarning($"{message}: {string.Join(", ", keys.Take(10).Select(HostSelector.SanitizeForMessage))}{(keys.Count > 10 ? ", ..." : "")}.");
    }

    private void ResolveJumpsAndCheckAddresses()
    {
        try
        {
            JumpChainResolver.ResolveAll(_hosts);
        }
        catch (HostFileException e)
        {
            AddProblem(e.Line, e.Message);
        }

        var machines = _hosts.Values.Where(h => h.Address is not (null or "localhost" or "127.0.0.1" or "::1"))
            .GroupBy(h => (h.Address!.ToLowerInvariant(), h.Port ?? 22, h.JumpHost ?? ""));
        foreach (var duplicates in machines.Where(m => m.Skip(1).Any()).Take(MaxMessages))
        {
            var names = string.Join(", ", duplicates.Select(h => h.Name).Take(5)) + (duplicates.Skip(5).Any() ? ", ..." : "");
            AddWarning($"These hosts have the same address: {names}. A step that selects all of them runs on that machine more than once.");
        }
    }
}

/// <summary>Thrown when an error in a host file stops parsing.</summary>
internal sealed class HostFileException(int line, string message) : Exception(message)
{
    /// <summary>The line of the error, or 0 if unknown.</summary>
    public int Line { get; } = line;
}
