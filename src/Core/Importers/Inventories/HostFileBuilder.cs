using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Collects the hosts, errors and warnings that a reader finds in a host file.</summary>
/// <param name="environments">Maps the file's environment names to Cavra environments.</param>
internal sealed class HostFileBuilder(EnvironmentWords environments)
{
    private const int MostMessages = 20;
    private readonly Dictionary<string, ListedHost> _hosts = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [];
    private readonly List<string> _warnings = [];
    private readonly SortedSet<string> _noLabels = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _tooMany = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unknownEnvironments = new(StringComparer.OrdinalIgnoreCase);
    private readonly SortedSet<string> _passwords = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SortedSet<string>> _accounts = new(StringComparer.Ordinal);
    private readonly List<string> _leftOut = [];
    private int _leftOutCount;

    /// <summary>Adds a host, or records an error if its name is invalid or a duplicate.</summary>
    public void Add(ListedHost host)
    {
        if (!InventoryHost.IsName(host.Name))
            Problem(host.Line,
                $"'{HostSelector.Shown(host.Name)}' is not a valid host name. Use letters, digits, dots, underscores or dashes, starting with a "
                    + "letter or digit.");
        else if (_hosts.Count >= InventoryHost.MaxHosts)
            throw new HostFileException(host.Line, $"The file lists more than {InventoryHost.MaxHosts} hosts.");
        else if (!_hosts.TryAdd(host.Name, host)) Problem(host.Line, $"Host {host.Name} is listed twice, first on line {_hosts[host.Name].Line}.");
    }

    /// <summary>Records that a host is not imported, and why.</summary>
    public void LeaveOut(string host, string reason)
    {
        _leftOutCount++;
        var message = $"Host {HostSelector.Shown(host)} was skipped: {reason}.";
        if (_leftOut.Count < MostMessages) _leftOut.Add(message);
        Warn(message);
    }

    /// <summary>Records an error that prevents the import.</summary>
    public void Problem(int line, string message)
    {
        if (_problems.Count < MostMessages) _problems.Add(line > 0 ? $"Line {line.ToString(CultureInfo.InvariantCulture)}: {message}" : message);
        else if (_problems.Count == MostMessages) _problems.Add("More problems were found but are not shown.");
    }

    /// <summary>Records a warning, ignoring duplicates.</summary>
    public void Warn(string message)
    {
        if (_warnings.Count < MostMessages && !_warnings.Contains(message, StringComparer.Ordinal)) _warnings.Add(message);
    }

    /// <summary>Warns that a jump host could not be parsed from an ssh proxy option.</summary>
    public void WarnOfProxy(string host, string option) =>
        Warn($"The {option} of {HostSelector.Shown(host)} was not imported; set its jump host manually.");

    /// <summary>Parses a port number. Records an error and returns null if it is invalid.</summary>
    public int? Port(string? text, int line)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        // Spreadsheets may write integers as `22.0`.
        var number = text.Trim();
        if (number.EndsWith(".0", StringComparison.Ordinal)) number = number[..^2];
        if (int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and < 65536) return port;
        Problem(line, $"'{HostSelector.Shown(text)}' is not a valid port. Use an integer from 1 to 65535.");
        return null;
    }

    /// <summary>Parses a privilege escalation method. Records a warning and returns null if it is unsupported.</summary>
    public BecomeMethod? BecomeMethod(string? text)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        var name = text.Trim();
        if (WireNames<BecomeMethod>.TryParse(name[(name.LastIndexOf('.') + 1)..], out var method)) return method;
        Warn($"The privilege escalation method {HostSelector.Shown(name)} is not supported (only sudo and doas are); using sudo.");
        return null;
    }

    /// <summary>Parses an environment name. Each unknown name is reported only once, because many hosts usually share it.</summary>
    public TargetEnvironment? Environment(string? text, int line)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        if (environments.Find(text.Trim()) is { } known) return known;
        if (_unknownEnvironments.Add(text.Trim()))
            Problem(line, $"'{HostSelector.Shown(text)}' is not a valid environment (dev, staging or prod). {EnvironmentWords.Advice(text.Trim())}");
        return null;
    }

    /// <summary>
    /// Converts fields to labels in order, up to the per-host limit. Invalid labels and possible secrets are skipped with a warning.
    /// </summary>
    public ImmutableSortedDictionary<string, string> Labels(IEnumerable<KeyValuePair<string, string?>> fields)
    {
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in fields)
        {
            if (string.IsNullOrWhiteSpace(value)) continue;
            if (value.Contains("{{", StringComparison.Ordinal) || HostRules.LabelProblem(key, value.Trim()) is not null
                || SecretNames.IsLikely(key, value)) _noLabels.Add(key);
            else if (labels.Count < HostRules.MaxLabels || labels.ContainsKey(key)) labels[key] = value.Trim();
            else _tooMany.Add(key);
        }

        return labels.ToImmutable();
    }

    /// <summary>
    /// Joins values into one multi-valued label, such as a host's groups. Values that a selector cannot match are skipped with a warning.
    /// </summary>
    public string? Words(string key, IEnumerable<string> words)
    {
        var taken = new List<string>();
        var length = 0;
        foreach (var word in words.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            var isTaken = !word.Contains(' ', StringComparison.Ordinal) && HostRules.LabelProblem(key, word) is null
                && length + word.Length < HostRules.MaxLabelWords;
            if (isTaken) taken.Add(word);
            else Warn($"Value not imported for the label {key}: {HostSelector.Shown(word)}.");
            length += isTaken ? word.Length + 1 : 0;
        }

        return taken.Count == 0 ? null : string.Join(' ', taken);
    }

    /// <summary>Records that a host has a sudo password, which is not imported.</summary>
    public void LeaveOutPassword(string host) => _passwords.Add(host);

    /// <summary>Records that Ansible runs all tasks on a host as another user. In Cavra, each step sets that user.</summary>
    public void NoteAccount(string host, string account)
    {
        if (!_accounts.TryGetValue(account, out var hosts)) _accounts[account] = hosts = new(StringComparer.Ordinal);
        hosts.Add(host);
    }

    /// <summary>Records a field that cannot be a label because its value is a list or a mapping.</summary>
    public void NoLabel(string key) => _noLabels.Add(key);

    /// <summary>Resolves jump hosts and returns the collected hosts, errors and warnings.</summary>
    public HostFile Build()
    {
        if (_problems.Count == 0) Connect();
        Name("Not imported as labels (lists, templates, long values or possible secrets)", _noLabels);
        Name($"Not imported because a host can have at most {HostRules.MaxLabels} labels", _tooMany);
        Name("Sudo passwords are not imported. Save them with cavra credential put and assign them with --become-credential. Affected "
            + "hosts", _passwords);
        foreach (var (account, hosts) in _accounts.Take(MostMessages))
            Name($"Ansible runs tasks as {HostSelector.Shown(account)}; set become: {HostSelector.Shown(account)} on the steps. Affected "
                + "hosts", hosts);
        if (_hosts.Count == 0 && _problems.Count == 0)
        {
            Problem(0, _leftOutCount == 0 ? "The file lists no hosts."
                : $"The file has no hosts that can be imported: all {_leftOutCount} were skipped.");
            foreach (var message in _leftOut) Problem(0, message);
        }

        return new(_problems.Count > 0 ? [] : [.. _hosts.Values], [.. _problems], [.. _warnings]);
    }

    private void Name(string what, SortedSet<string> keys)
    {
        if (keys.Count > 0) Warn($"{what}: {string.Join(", ", keys.Take(10).Select(HostSelector.Shown))}{(keys.Count > 10 ? ", ..." : "")}.");
    }

    private void Connect()
    {
        try
        {
            ListedWays.Resolve(_hosts);
        }
        catch (HostFileException e)
        {
            Problem(e.Line, e.Message);
        }

        var machines = _hosts.Values.Where(h => h.Address is not (null or "localhost" or "127.0.0.1" or "::1"))
            .GroupBy(h => (h.Address!.ToLowerInvariant(), h.Port ?? 22, h.JumpHost ?? ""));
        foreach (var same in machines.Where(m => m.Skip(1).Any()).Take(MostMessages))
        {
            var names = string.Join(", ", same.Select(h => h.Name).Take(5)) + (same.Skip(5).Any() ? ", ..." : "");
            Warn($"Multiple hosts share one address: {names}. A step that selects all of them runs on that machine more than once.");
        }
    }
}

/// <summary>Thrown when an error in a host file stops parsing.</summary>
internal sealed class HostFileException(int line, string message) : Exception(message)
{
    /// <summary>The line of the error, or 0 if unknown.</summary>
    public int Line { get; } = line;
}
