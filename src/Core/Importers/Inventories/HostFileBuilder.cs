using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Gathers what a reader finds: hosts, problems, and what was left out.</summary>
/// <param name="environments">What the file's own words for environments mean.</param>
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

    /// <summary>Adds a host; a name may be there once.</summary>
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

    /// <summary>Notes a host that is not imported.</summary>
    public void LeaveOut(string host, string reason)
    {
        _leftOutCount++;
        var message = $"Host {HostSelector.Shown(host)} was skipped: {reason}.";
        if (_leftOut.Count < MostMessages) _leftOut.Add(message);
        Warn(message);
    }

    /// <summary>Notes why the file cannot be imported.</summary>
    public void Problem(int line, string message)
    {
        if (_problems.Count < MostMessages) _problems.Add(line > 0 ? $"Line {line.ToString(CultureInfo.InvariantCulture)}: {message}" : message);
        else if (_problems.Count == MostMessages) _problems.Add("More problems were found but are not shown.");
    }

    /// <summary>Notes what was left out.</summary>
    public void Warn(string message)
    {
        if (_warnings.Count < MostMessages && !_warnings.Contains(message, StringComparer.Ordinal)) _warnings.Add(message);
    }

    /// <summary>Notes a jump host that nobody can read out of an option.</summary>
    public void WarnOfProxy(string host, string option) =>
        Warn($"The {option} of {HostSelector.Shown(host)} was not imported; set its jump host manually.");

    /// <summary>Reads a port.</summary>
    public int? Port(string? text, int line)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        // Spreadsheets also write whole numbers as 22.0.
        var number = text.Trim();
        if (number.EndsWith(".0", StringComparison.Ordinal)) number = number[..^2];
        if (int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and < 65536) return port;
        Problem(line, $"'{HostSelector.Shown(text)}' is not a valid port. Use an integer from 1 to 65535.");
        return null;
    }

    /// <summary>Reads how an account becomes another one.</summary>
    public BecomeMethod? BecomeMethod(string? text)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        var name = text.Trim();
        if (WireNames<BecomeMethod>.TryParse(name[(name.LastIndexOf('.') + 1)..], out var method)) return method;
        Warn($"The privilege escalation method {HostSelector.Shown(name)} is not supported (only sudo and doas are); using sudo.");
        return null;
    }

    /// <summary>Reads an environment. A word that nobody knows is named once: it stands at many hosts.</summary>
    public TargetEnvironment? Environment(string? text, int line)
    {
        if (string.IsNullOrWhiteSpace(text)) return null;
        if (environments.Find(text.Trim()) is { } known) return known;
        if (_unknownEnvironments.Add(text.Trim()))
            Problem(line, $"'{HostSelector.Shown(text)}' is not a valid environment (dev, staging or prod). {EnvironmentWords.Advice(text.Trim())}");
        return null;
    }

    /// <summary>
    /// Labels from a file's other fields, as many as a host may have; those that come first are kept. What cannot be one, or may be a secret, is left
    /// out with a warning.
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

    /// <summary>Words for a label that may hold several, such as a host's groups. What cannot be selected is left out with a warning.</summary>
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

    /// <summary>Notes a host with a password for sudo, which is not imported.</summary>
    public void LeaveOutPassword(string host) => _passwords.Add(host);

    /// <summary>Notes a host on which everything is done as another account; here the steps say that.</summary>
    public void NoteAccount(string host, string account)
    {
        if (!_accounts.TryGetValue(account, out var hosts)) _accounts[account] = hosts = new(StringComparer.Ordinal);
        hosts.Add(host);
    }

    /// <summary>Notes a field whose value is a list or a mapping.</summary>
    public void NoLabel(string key) => _noLabels.Add(key);

    /// <summary>What was gathered.</summary>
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

/// <summary>A file that cannot be read on.</summary>
internal sealed class HostFileException(int line, string message) : Exception(message)
{
    /// <summary>Where; 0 when that is not known.</summary>
    public int Line { get; } = line;
}
