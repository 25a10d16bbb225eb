namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>What a host reports about a Compose project. <c>containers.sh</c> and <c>compose-probe.sh</c> define the facts.</summary>
internal sealed class ComposeProject
{
    private readonly ILookup<string, string[]> _byKind;
    private readonly ILookup<(string Kind, string Subject), string> _values;

    internal ComposeProject(IEnumerable<string> facts)
    {
        var lines = facts.Select(fact => fact.Split(' ', 3)).Where(fields => fields.Length == 3).ToList();
        _byKind = lines.ToLookup(fields => fields[0], fields => $"{fields[1]} {fields[2]}".Split(' '), StringComparer.Ordinal);
        _values = lines.ToLookup(fields => (fields[0], fields[1]), fields => fields[2]);
    }

    /// <summary>Why Compose rejects the project, or null.</summary>
    internal string? Error => Find("invalid", "-");

    /// <summary>The major and minor version of Compose, or null. The host reports it only if a service has dependencies.</summary>
    internal Version? Version =>
        Version.TryParse(string.Join('.', (Find("version", "-") ?? "").TrimStart('v').Split('.').Take(2)), out var version) ? version : null;

    internal IEnumerable<string> Services => ListSubjects("service");

    internal IEnumerable<ComposeContainer> Containers => _byKind["container"]
        .Where(fields => fields.Length == ComposeContainer.FieldCount)
        .Select(ComposeContainer.FromFields);

    internal IEnumerable<string[]> GetLines(string kind) => _byKind[kind];

    internal IEnumerable<string> ListSubjects(string kind) => _byKind[kind].Select(fields => fields[0]);

    internal IEnumerable<string> List(string kind, string subject) => _values[(kind, subject)];

    internal string? Find(string kind, string subject) => List(kind, subject).FirstOrDefault();

    internal bool Has(string kind, string subject) => _values.Contains((kind, subject));

    internal string GetImage(string service) => Find("image", service) ?? "";

    internal int GetScale(string service) => int.TryParse(Find("scale", service), CultureInfo.InvariantCulture, out var scale) ? scale : 1;

    /// <summary>Returns the names that Docker has for the service's volumes or networks.</summary>
    /// <param name="kind"><c>volume</c> or <c>network</c>.</param>
    internal string[] ListNames(string kind, string service) => [.. List(kind, service).Select(key => Find($"{kind}s.name", key) ?? key)];

    /// <summary>Returns the services and all that they need, each after its dependencies.</summary>
    internal List<string> AddDependencies(IEnumerable<string> services) => Follow(services, service => List("needs", service));

    /// <param name="relation"><c>needs</c>, or <c>follows</c> for those that restart with their dependency.</param>
    internal List<string> AddDependents(IEnumerable<string> services, string relation) =>
        Follow(services, service => ListSubjects("active").Where(other => List(relation, other).Contains(service)));

    private List<string> Follow(IEnumerable<string> services, Func<string, IEnumerable<string>> listNext)
    {
        var unvisited = Services.ToHashSet(StringComparer.Ordinal);
        var ordered = new List<string>();
        Visit(services);
        return ordered;

        void Visit(IEnumerable<string> names)
        {
            foreach (var name in names.Where(unvisited.Remove))
            {
                Visit(listNext(name));
                ordered.Add(name);
            }
        }
    }
}
