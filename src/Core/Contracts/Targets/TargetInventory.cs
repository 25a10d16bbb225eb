namespace Cavra.Actors.Targets;

/// <summary>A snapshot of a tenant's targets of all kinds. A plan or a check reads one snapshot, so that its parts agree.</summary>
public sealed class TargetInventory
{
    private readonly ImmutableArray<ISection> _sections;

    private TargetInventory(ImmutableArray<ISection> sections) => _sections = sections;

    private interface ISection
    {
        IEnumerable<IInventoryTarget> Targets { get; }

        IInventoryTarget? Find(string name);
    }

    public static TargetInventory Empty { get; } = new([]);

    /// <summary>Creates a snapshot with the targets of one kind, by name.</summary>
    public static TargetInventory From<T>(IReadOnlyDictionary<string, T> targets) where T : class, IInventoryTarget => Empty.With(targets);

    /// <summary>Returns a snapshot in which these targets replace all of their kind.</summary>
    public TargetInventory With<T>(IReadOnlyDictionary<string, T> targets) where T : class, IInventoryTarget =>
        new(_sections.RemoveAll(section => section is Section<T>).Add(new Section<T>(targets)));

    /// <summary>Returns the targets of one kind, by name.</summary>
    public IReadOnlyDictionary<string, T> Get<T>() where T : class, IInventoryTarget
    {
        foreach (var section in _sections)
        {
            if (section is Section<T> found)
                return found.ByName;
        }

        return ImmutableDictionary<string, T>.Empty;
    }

    public IInventoryTarget? Find(string kind, string name) =>
        _sections.Select(section => section.Find(name)).FirstOrDefault(target => target?.Kind == kind);

    public IEnumerable<IInventoryTarget> ListAll() => _sections.SelectMany(section => section.Targets);

    private sealed record Section<T>(IReadOnlyDictionary<string, T> ByName) : ISection
        where T : class, IInventoryTarget
    {
        public IEnumerable<IInventoryTarget> Targets => ByName.Values;

        public IInventoryTarget? Find(string name) => ByName.GetValueOrDefault(name);
    }
}
