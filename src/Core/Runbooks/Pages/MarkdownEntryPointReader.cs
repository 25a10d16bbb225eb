using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Reads <c>entry_points</c> from the front matter: a list of headings, or a mapping from a name to one or more headings.</summary>
internal static class MarkdownEntryPointReader
{
    public const string Field = "entry_points";

    /// <summary>The input that selects the entry point of a run.</summary>
    public const string InputName = "entry_point";

    private const int MaxEntryPoints = 20;
    private const int MaxSections = 20;

    public static ImmutableArray<MarkdownEntryPoint> Read(RawMap? runbook, List<MarkdownSection> sections, RunbookProblemCollector problems)
    {
        if (runbook?[Field] is not { } node)
            return [];
        var entries = node is RawMap map
            ? map.Fields.Select(f => (f.Name, Headings: GetItems(f.Value))).ToList()
            : [.. GetItems(node).Select(heading => ((heading as RawScalar)?.Text ?? "", (IReadOnlyList<RawNode>)[heading]))];
        if (entries.Count is 0 or > MaxEntryPoints || entries.Exists(e => e.Headings.Count is 0 or > MaxSections))
        {
            problems.Add(node.Mark, Field, $"Specify 1 to {MaxEntryPoints} entry points, each with 1 to {MaxSections} headings.");
            return [];
        }

        ImmutableArray<MarkdownEntryPoint> entryPoints = [.. entries.Select(
            e => new MarkdownEntryPoint(e.Name, [.. e.Headings.Select(h => FindSection(h, sections, problems)).OfType<MarkdownSection>()]))];
        if (entryPoints.GroupBy(e => e.Name, StringComparer.Ordinal).FirstOrDefault(g => g.Skip(1).Any()) is { } duplicate)
            problems.Add(node.Mark, Field, $"The entry point \"{duplicate.Key}\" is listed twice. Remove one of them.");
        var named = entryPoints.SelectMany(e => e.Sections).Distinct().ToList();
        foreach (var inner in named)
        {
            if (named.Find(outer => outer != inner && inner.IsWithin(outer)) is { } outer)
                problems.Add(node.Mark, Field, $"\"{inner.Name}\" is part of \"{outer.Name}\". List the subsections of \"{outer.Name}\" instead.");
        }

        return entryPoints;
    }

    /// <summary>Creates the declaration of the input that selects an entry point.</summary>
    public static RawMap CreateInput(SourcePosition mark, ImmutableArray<MarkdownEntryPoint> entryPoints) => RawNodeFactory.CreateMap(
        mark,
        ("name", RawNodeFactory.CreateString(mark, InputName)),
        ("description", RawNodeFactory.CreateString(mark, "The part of the runbook to run")),
        ("enum", RawNodeFactory.CreateList(mark, entryPoints.Select(e => RawNodeFactory.CreateString(mark, e.Name)))),
        entryPoints is [var only] ? ("default", RawNodeFactory.CreateString(mark, only.Name)) : ("required", RawNodeFactory.CreateTrue(mark)));

    private static IReadOnlyList<RawNode> GetItems(RawNode node) => node is RawList list ? list.Items : [node];

    private static MarkdownSection? FindSection(RawNode heading, List<MarkdownSection> sections, RunbookProblemCollector problems)
    {
        if (heading is not RawScalar { Text: { Length: > 0 } name })
        {
            problems.Add(heading.Mark, Field, $"Expected the text of a heading, but found {heading.KindDescription}.");
            return null;
        }

        var matches = sections.FindAll(s => s.Level > 0 && s.Name.Equals(MarkdownText.ToPlainText(name), StringComparison.OrdinalIgnoreCase));
        if (matches is [var section])
            return section;
        problems.Add(heading.Mark, Field, matches.Count == 0
            ? $"The document has no heading \"{name}\". Use one of: {string.Join(", ", sections.Skip(1).Take(20).Select(s => $"\"{s.Name}\""))}."
            : $"The heading \"{name}\" appears on lines {matches[0].Line} and {matches[1].Line}. Rename one of them.");
        return null;
    }
}
