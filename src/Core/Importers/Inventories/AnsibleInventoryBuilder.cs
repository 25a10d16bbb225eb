using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Collects the hosts, groups and variables of an Ansible inventory, independent of its file format.</summary>
internal sealed class AnsibleInventoryBuilder(HostFileBuilder builder)
{
    private const string AllGroup = "all", UngroupedGroup = "ungrouped";
    private const int MaxGroups = 10_000, MaxMemberships = 200_000;

    // Limits the total of inherited groups and variables. Hosts with the same set of groups count once.
    private const int MaxInheritedItems = 10_000_000;
    private readonly Dictionary<string, InventoryGroupEntry> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, InventoryHostEntry> _hosts = new(StringComparer.Ordinal);
    private int _memberships;
    private int _inheritedCount;

    /// <summary>Adds hosts to a group. The pattern is a host name that may contain ranges.</summary>
    public void AddHosts(string group, string pattern, IReadOnlyCollection<KeyValuePair<string, string?>> variables, int line)
    {
        var members = GetOrAddGroup(group, line).Hosts;
        foreach (var name in HostRangeExpander.ExpandPattern(pattern, line))
        {
            if (!_hosts.TryGetValue(name, out var host))
            {
                if (_hosts.Count >= InventoryHost.MaxHostsPerTenant)
                    throw new HostFileException(line, $"The file lists more than {InventoryHost.MaxHostsPerTenant} hosts.");
                _hosts.Add(name, host = new InventoryHostEntry(line));
            }

            if (++_memberships > MaxMemberships) throw new HostFileException(line, "The file defines too many group memberships.");
            members.Add(name);
            foreach (var (key, value) in variables) host.Variables[key] = value;
        }
    }

    public void SetGroupVariable(string group, string key, string? value, int line) => GetOrAddGroup(group, line).Variables[key] = value;

    public void AddChildGroup(string group, string child, int line)
    {
        GetOrAddGroup(child, line);
        GetOrAddGroup(group, line).Children.Add(child);
    }

    /// <summary>Declares a group, which may remain empty.</summary>
    public void AddGroup(string group, int line) => GetOrAddGroup(group, line);

    /// <summary>Resolves each host's inherited variables and adds the hosts to the host file builder.</summary>
    public void ResolveAndAddHosts(AnsibleInventoryFiles files)
    {
        AssignUngroupedHosts();
        AddVariableFiles(files);
        var depths = ComputeGroupDepths();
        var parents = BuildMemberToGroupLookup(g => g.Children);
        var directGroups = BuildMemberToGroupLookup(g => g.Hosts);
        var order = new LabelRanker(
            _groups.Where(g => g.Key != AllGroup).SelectMany(g => new[] { g.Value.Variables, g.Value.FileVariables }),
            _hosts.Values.Select(h => h.Variables));
        // Check the limit for all hosts first, because merging that many variables takes seconds.
        foreach (var (name, host) in _hosts.DistinctBy(pair => GetScopeKey(pair.Key), StringComparer.Ordinal))
            CountInheritedOrThrow(FindInheritedGroups(directGroups[name], parents).Sum(group => _groups[group].Size), host);

        var scopes = new Dictionary<string, AnsibleGroupScope>(StringComparer.Ordinal);
        foreach (var (name, host) in _hosts)
        {
            var scopeKey = GetScopeKey(name);
            if (!scopes.TryGetValue(scopeKey, out var scope))
                scopes[scopeKey] = scope = BuildScope(FindInheritedGroups(directGroups[name], parents), depths, order);
            AnsibleHostConverter.AddHost(builder, name, files.IsDirectory ? 0 : host.Line, host.Variables, scope, order);
        }

        string GetScopeKey(string hostName) => string.Join('\n', directGroups[hostName].Order(StringComparer.Ordinal));
    }

    private void AssignUngroupedHosts()
    {
        GetOrAddGroup(AllGroup, 0);
        var ungrouped = GetOrAddGroup(UngroupedGroup, 0).Hosts;
        ungrouped.UnionWith(_hosts.Keys);
        ungrouped.ExceptWith(_groups.Where(g => g.Key is not (AllGroup or UngroupedGroup)).SelectMany(g => g.Value.Hosts));
    }

    private void AddVariableFiles(AnsibleInventoryFiles files)
    {
        var names = _groups.Values.SelectMany(g => g.Variables.Keys).Concat(_hosts.Values.SelectMany(h => h.Variables.Keys));
        var reader = new AnsibleVariableReader(files, names.ToHashSet(StringComparer.Ordinal), builder);
        foreach (var (name, group) in _groups) group.FileVariables = reader.Read(AnsibleInventoryFiles.GroupDirectory, name);
        foreach (var (name, host) in _hosts)
        {
            foreach (var (key, value) in reader.Read(AnsibleInventoryFiles.HostDirectory, name)) host.Variables[key] = value;
        }
    }

    private HashSet<string> FindInheritedGroups(IEnumerable<string> directGroups, ILookup<string, string> parents)
    {
        var groups = new HashSet<string>(StringComparer.Ordinal);
        var pending = new Stack<string>(directGroups.Append(AllGroup));
        while (pending.TryPop(out var group))
        {
            if (!_groups.ContainsKey(group) || !groups.Add(group))
                continue;
            foreach (var parent in parents[group]) pending.Push(parent);
        }

        return groups;
    }

    private AnsibleGroupScope BuildScope(HashSet<string> groups, Dictionary<string, int> depths, LabelRanker order)
    {
        // Use Ansible's precedence: a child group overrides its parent, and the higher priority or later name wins at equal depth. Any file in
        // group_vars overrides every group's variables in the inventory.
        var ordered = groups.OrderBy(g => depths[g]).ThenBy(g => _groups[g].Priority).ThenBy(g => g, StringComparer.Ordinal)
            .Select(g => _groups[g]).ToList();
        var variables = ordered.Select(g => g.Variables).Concat(ordered.Select(g => g.FileVariables)).ToList();
        return new AnsibleGroupScope(builder, groups.Except([AllGroup, UngroupedGroup]), variables, order);
    }

    private void CountInheritedOrThrow(int count, InventoryHostEntry host)
    {
        _inheritedCount += count;
        if (_inheritedCount <= MaxInheritedItems) return;
        throw new HostFileException(
            host.Line, $"The hosts inherit more than {MaxInheritedItems} groups and variables in total. Remove variables that you do not need for "
                + "selecting hosts.");
    }

    private ILookup<string, string> BuildMemberToGroupLookup(Func<InventoryGroupEntry, IEnumerable<string>> members) =>
        _groups.SelectMany(g => members(g.Value).Select(m => (Member: m, Group: g.Key)))
            .ToLookup(p => p.Member, p => p.Group, StringComparer.Ordinal);

    private InventoryGroupEntry GetOrAddGroup(string name, int line)
    {
        if (_groups.TryGetValue(name, out var group))
            return group;
        if (_groups.Count >= MaxGroups && name is not (AllGroup or UngroupedGroup))
            throw new HostFileException(line, $"The file has more than {MaxGroups} groups.");
        return _groups[name] = new InventoryGroupEntry(line);
    }

    /// <summary>Returns each group's depth, which is its longest path from the <c>all</c> group. Throws if the groups form a cycle.</summary>
    private Dictionary<string, int> ComputeGroupDepths()
    {
        var depths = _groups.Keys.ToDictionary(g => g, g => g == AllGroup ? 0 : 1, StringComparer.Ordinal);
        var pendingParents = _groups.Keys.ToDictionary(g => g, _ => 0, StringComparer.Ordinal);
        foreach (var child in _groups.Values.SelectMany(g => g.Children)) pendingParents[child]++;
        var ready = new Queue<string>(pendingParents.Where(w => w.Value == 0).Select(w => w.Key));
        var visitedCount = 0;
        while (ready.TryDequeue(out var group))
        {
            visitedCount++;
            foreach (var child in _groups[group].Children)
            {
                depths[child] = Math.Max(depths[child], depths[group] + 1);
                if (--pendingParents[child] == 0) ready.Enqueue(child);
            }
        }

        if (visitedCount == _groups.Count) return depths;
        var cyclic = pendingParents.First(w => w.Value > 0).Key;
        throw new HostFileException(_groups[cyclic].Line, $"The group {HostSelector.SanitizeForMessage(cyclic)} contains itself. Remove the cycle from its child groups.");
    }

    private sealed class InventoryGroupEntry(int line)
    {
        public int Line { get; } = line;

        public HashSet<string> Hosts { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Children { get; } = new(StringComparer.Ordinal);

        public Dictionary<string, string?> Variables { get; } = new(StringComparer.Ordinal);

        public Dictionary<string, string?> FileVariables { get; set; } = new(StringComparer.Ordinal);

        public int Size => 1 + Variables.Count + FileVariables.Count;

        public int Priority =>
            int.TryParse(Variables.GetValueOrDefault("ansible_group_priority"), CultureInfo.InvariantCulture, out var priority) ? priority : 1;
    }

    private sealed class InventoryHostEntry(int line)
    {
        public int Line { get; } = line;

        public Dictionary<string, string?> Variables { get; } = new(StringComparer.Ordinal);
    }
}
