namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>The definitions that may have set a variable at a point.</summary>
/// <param name="MayBeInherited">Whether the variable may still have the value with which the script started.</param>
internal sealed record ReachingDefinitions(IReadOnlyList<ShellDefinition> Items, bool MayBeInherited);

/// <summary>Finds the definitions that may have set a variable at a point of a script. Conditions are not evaluated.</summary>
internal sealed class ReachingDefinitionFinder(ParsedScript script, ShellValueBudget budget)
{
    private readonly ILookup<string, ShellDefinition> _definitions = script.Flow.Definitions.ToLookup(d => d.Name, StringComparer.Ordinal);
    private readonly Dictionary<(string Name, int Position), ReachingDefinitions> _cache = [];
    private readonly Dictionary<int, ShellDefinition> _callArguments = [];

    private readonly ILookup<string, ScriptCommand> _calls = script.Commands
        .Where(command => command is { Site: not null, Words: [var program, ..] } && script.Functions.Contains(program.Text))
        .ToLookup(command => command.Words[0].Text, StringComparer.Ordinal);

    // A trap or a computed program name can call any function at any time.
    private readonly bool _hasIndirectCalls = script.Commands.Any(command => command.Words is [{ Dynamic: true } or { Text: "trap" }, ..]);

    private List<ShellDefinition> AssignedReferences => field ??= script.Flow.Definitions.FindAll(
        d => d.Name.StartsWith(ShellDefinition.ReferencePrefix, StringComparison.Ordinal) && _definitions.Contains(GetReferenceName(d)));

    /// <summary>The literal arguments of the script's function calls, and the literal values that it assigns.</summary>
    private HashSet<string> Arguments => field ??= _calls.SelectMany(calls => calls).SelectMany(call => call.Words.Skip(1))
        .Concat(script.Flow.Definitions.SelectMany(d => d.Words)).Select(word => word.Text.Split('=', 2)[^1]).ToHashSet(StringComparer.Ordinal);

    public IEnumerable<ShellDefinition> ListAll(string name) => _definitions[name];

    /// <summary>Returns the references, declared with <c>-n</c>, through which the script may assign a variable.</summary>
    public List<string> ListReferencesTo(string name)
    {
        budget.Spend(AssignedReferences.Count);
        // A function that returns its result through `local -n out=$1` is given the variable's name as an argument.
        bool MayName(ShellWord word) => word.Dynamic ? Arguments.Contains(name) : word.Text.Split('=', 2)[^1] == name;
        return [.. AssignedReferences.Where(d => d.Words is [var word] && MayName(word)).Select(GetReferenceName).Distinct(StringComparer.Ordinal)];
    }

    public ReachingDefinitions Find(string name, ShellSite site)
    {
        if (_cache.TryGetValue((name, site.Position), out var cached))
            return cached;
        var found = new HashSet<ShellDefinition>();
        var visited = new HashSet<string>(StringComparer.Ordinal);
        var pending = new Stack<ShellSite>([site]);
        var mayBeInherited = false;
        while (pending.TryPop(out var next))
        {
            if (CollectInSameFunction(name, next, found))
                continue;
            if (next.Block.Function is not { } function)
                mayBeInherited = true;
            else if (visited.Add(function))
                mayBeInherited |= CollectFromCallers(name, function, found, pending);
        }

        return _cache[(name, site.Position)] = new([.. found.OrderBy(d => d.Site.Position)], mayBeInherited);
    }

    private static string GetReferenceName(ShellDefinition reference) => reference.Name[ShellDefinition.ReferencePrefix.Length..];

    /// <summary>Adds the definitions that reach a point from within its function. Returns whether one of them certainly has run.</summary>
    private bool CollectInSameFunction(string name, ShellSite site, HashSet<ShellDefinition> found)
    {
        var all = _definitions[name].ToList();
        budget.Spend(all.Count + 1);
        // A read-only variable keeps its value when a later assignment fails.
        var frozenAt = all.Find(d => d.Builtin == "readonly" && (!d.IsLocal || d.Site.Block.Function == site.Block.Function))?.Site.Position;
        var last = all.FindLast(d => d.Site.Position < site.Position && site.Position < d.CertainUntil && !(d.Site.Position > frozenAt)
            && d.Site.Block.Function == site.Block.Function && (d.Builtin is null || !script.Functions.Contains(d.Builtin)));
        var from = last?.Site.Position ?? 0;
        var to = site.Position;
        for (var block = site.Block; block is not null && block.Start > from; block = block.Parent)
            to = block.IsLoop ? Math.Max(to, block.End) : to;
        found.UnionWith(all.Where(d => d.Site.Position != site.Position && (script.Flow.IsUnstructured || IsVisible(d, site, from, to))));
        return last is not null && !script.Flow.IsUnstructured;
    }

    /// <summary>Returns whether a definition can run between two positions and still be in effect at the site.</summary>
    private bool IsVisible(ShellDefinition definition, ShellSite site, int from, int to)
    {
        var (position, block) = definition.Site;
        if (definition.OnlyFor is { } command)
            return command == site.Position;
        if (block.Subshell is { } subshell && (site.Position < subshell.Start || site.Position > subshell.End))
            return false;
        if (block.Function == site.Block.Function && position >= from && position <= to)
            return true;
        if (block.Function is not { } function || definition.IsLocal)
            return false;
        budget.Spend(_calls[function].Count());
        var isCalledByFunction = _calls[function].Any(call => call.Site!.Block.Function is not null);
        return _hasIndirectCalls || (isCalledByFunction ? _calls.SelectMany(calls => calls) : _calls[function])
            .Any(call => call.Site!.Position > from && call.Site.Position <= to && call.Site.Position != site.Position);
    }

    /// <summary>Continues the search at the calls of a function. Returns whether the function may also be called from elsewhere.</summary>
    private bool CollectFromCallers(string name, string function, HashSet<ShellDefinition> found, Stack<ShellSite> pending)
    {
        foreach (var call in _calls[function])
        {
            var site = call.Site!;
            if (name != ShellDefinition.Positional)
                pending.Push(site);
            else if (_callArguments.TryGetValue(site.Position, out var arguments))
                found.Add(arguments);
            else
                found.Add(_callArguments[site.Position] = new(name, ShellDefinitionKind.List, [.. call.Words.Skip(1)], site));
        }

        if (!_hasIndirectCalls && _calls.Contains(function))
            return false;
        if (name != ShellDefinition.Positional)
            found.UnionWith(_definitions[name].Where(d => !d.IsLocal && d.OnlyFor is null));
        return true;
    }
}
