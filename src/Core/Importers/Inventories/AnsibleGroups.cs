using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Collects the hosts, groups and variables of an Ansible inventory, independent of its file format.</summary>
internal sealed class AnsibleGroups(HostFileBuilder found)
{
    private const string Top = "all", Ungrouped = "ungrouped";
    private const int MostGroups = 10_000, MostMemberships = 200_000;

    // Limits the total of inherited groups and variables. Hosts with the same set of groups count once.
    private const int MostInherited = 10_000_000;
    private readonly Dictionary<string, Group> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Host> _hosts = new(StringComparer.Ordinal);
    private int _memberships;
    private int _inherited;

    /// <summary>Adds hosts to a group. The pattern is a host name that may contain ranges.</summary>
    public void AddHosts(string group, string pattern, IReadOnlyCollection<KeyValuePair<string, string?>> variables, int line)
    {
        var members = Of(group, line).Hosts;
        foreach (var name in HostRange.Expand(pattern, line))
        {
            if (!_hosts.TryGetValue(name, out var host))
            {
                if (_hosts.Count >= InventoryHost.MaxHosts)
                    throw new HostFileException(line, $"The file lists more than {InventoryHost.MaxHosts} hosts.");
                _hosts.Add(name, host = new Host(line));
            }

            if (++_memberships > MostMemberships) throw new HostFileException(line, "The file defines too many group memberships.");
            members.Add(name);
            foreach (var (key, value) in variables) host.Variables[key] = value;
        }
    }

    public void SetVariable(string group, string key, string? value, int line) => Of(group, line).Variables[key] = value;

    public void AddChild(string group, string child, int line)
    {
        Of(child, line);
        Of(group, line).Children.Add(child);
    }

    /// <summary>Declares a group, which may remain empty.</summary>
    public void AddGroup(string group, int line) => Of(group, line);

    /// <summary>Resolves each host's inherited variables and adds the hosts to the host file builder.</summary>
    public void Finish()
    {
        var depths = Depths();
        var parents = Containers(g => g.Children);
        var direct = Containers(g => g.Hosts);
        var order = new LabelOrder(_groups.Where(g => g.Key != Top).Select(g => g.Value.Variables), _hosts.Values.Select(h => h.Variables));
        var scopes = new Dictionary<string, AnsibleScope>(StringComparer.Ordinal);
        foreach (var (name, host) in _hosts)
        {
            var own = string.Join('\n', direct[name].Order(StringComparer.Ordinal));
            if (!scopes.TryGetValue(own, out var scope)) scopes[own] = scope = Scope(direct[name], parents, depths, order, host);
            AnsibleHost.Add(found, name, host.Line, host.Variables, scope, order);
        }
    }

    private AnsibleScope Scope(
        IEnumerable<string> direct, ILookup<string, string> parents, Dictionary<string, int> depths, LabelOrder order, Host host)
    {
        var groups = new HashSet<string>(StringComparer.Ordinal);
        var open = new Stack<string>(direct.Append(Top));
        while (open.TryPop(out var group))
        {
            if (!_groups.TryGetValue(group, out var known) || !groups.Add(group)) continue;
            Inherit(1 + known.Variables.Count, host);
            foreach (var parent in parents[group]) open.Push(parent);
        }

        // Use Ansible's precedence: a child group overrides its parent, the later name wins at equal depth, and host variables override all
        // groups.
        var ordered = groups.OrderBy(g => depths[g]).ThenBy(g => g, StringComparer.Ordinal).Select(g => _groups[g].Variables).ToList();
        return new AnsibleScope(found, groups.Except([Top, Ungrouped]), ordered, order);
    }

    private void Inherit(int count, Host host)
    {
        _inherited += count;
        if (_inherited <= MostInherited) return;
        throw new HostFileException(
            host.Line, $"The hosts inherit more than {MostInherited} groups and variables in total. Remove variables that you do not need for "
                + "selecting hosts.");
    }

    private ILookup<string, string> Containers(Func<Group, IEnumerable<string>> members) =>
        _groups.SelectMany(g => members(g.Value).Select(m => (Member: m, Group: g.Key)))
            .ToLookup(p => p.Member, p => p.Group, StringComparer.Ordinal);

    private Group Of(string name, int line)
    {
        if (_groups.TryGetValue(name, out var group)) return group;
        if (_groups.Count >= MostGroups) throw new HostFileException(line, $"The file has more than {MostGroups} groups.");
        return _groups[name] = new Group(line);
    }

    /// <summary>Returns each group's depth, which is its longest path from the <c>all</c> group. Throws if the groups form a cycle.</summary>
    private Dictionary<string, int> Depths()
    {
        var depths = _groups.Keys.ToDictionary(g => g, g => g == Top ? 0 : 1, StringComparer.Ordinal);
        var waiting = _groups.Keys.ToDictionary(g => g, _ => 0, StringComparer.Ordinal);
        foreach (var child in _groups.Values.SelectMany(g => g.Children)) waiting[child]++;
        var ready = new Queue<string>(waiting.Where(w => w.Value == 0).Select(w => w.Key));
        var done = 0;
        while (ready.TryDequeue(out var group))
        {
            done++;
            foreach (var child in _groups[group].Children)
            {
                depths[child] = Math.Max(depths[child], depths[group] + 1);
                if (--waiting[child] == 0) ready.Enqueue(child);
            }
        }

        if (done == _groups.Count) return depths;
        var cyclic = waiting.First(w => w.Value > 0).Key;
        throw new HostFileException(_groups[cyclic].Line, $"The group {HostSelector.Shown(cyclic)} contains itself.");
    }

    private sealed class Group(int line)
    {
        public int Line { get; } = line;

        public HashSet<string> Hosts { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Children { get; } = new(StringComparer.Ordinal);

        public Dictionary<string, string?> Variables { get; } = new(StringComparer.Ordinal);
    }

    private sealed class Host(int line)
    {
        public int Line { get; } = line;

        public Dictionary<string, string?> Variables { get; } = new(StringComparer.Ordinal);
    }
}
