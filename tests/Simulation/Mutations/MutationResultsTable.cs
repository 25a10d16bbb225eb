using System.Text.RegularExpressions;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The results table in <c>tests/Simulation.Tests/Mutations/README.md</c>: for each mutation, the check that detected it, the number of
/// seeds needed and the commit measured. A partial run updates only its own rows. Rows of deleted mutations are removed.
/// </summary>
internal sealed partial class MutationResultsTable
{
    private const string StartMarker = "<!-- mutations: written by CAVRA_WRITE_DOCS=1 ./cavra simulate --mutations -->";
    private const string EndMarker = "<!-- end of mutations -->";
    private readonly Dictionary<string, (string Check, string Seeds, string Commit)> _rows = new(StringComparer.Ordinal);
    private readonly string _before, _after;

    private MutationResultsTable(string before, string after) => (_before, _after) = (before, after);

    /// <summary>Parses the table from the Markdown document.</summary>
    /// <exception cref="MutationException">The document does not contain the table markers.</exception>
    public static MutationResultsTable Parse(string document)
    {
        var (start, end) = (document.IndexOf(StartMarker, StringComparison.Ordinal), document.IndexOf(EndMarker, StringComparison.Ordinal));
        if (start < 0 || end < start) throw new MutationException("tests/Simulation.Tests/Mutations/README.md has no place for the table");
        var table = new MutationResultsTable(document[..(start + StartMarker.Length)], document[end..]);
        foreach (Match row in CreateRowRegex().Matches(document[start..end]))
            if (row.Groups["seeds"].Value != NotMeasured)
                table._rows[row.Groups["name"].Value] = (row.Groups["check"].Value, row.Groups["seeds"].Value, row.Groups["commit"].Value);
        return table;
    }

    private const string NotMeasured = "not measured yet";

    /// <summary>Records a mutation's result.</summary>
    /// <param name="seed">The seed that violated <paramref name="check"/>, or null if none of the <paramref name="seedsTried"/> seeds did.</param>
    public void SetResult(string name, string check, int? seed, int seedsTried, string commit) =>
        _rows[name] = (
            seed is null ? "" : check,
            seed is { } s ? s.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"not found ({seedsTried})"),
            commit
        );

    /// <summary>Returns the document with exactly one table row for each of <paramref name="mutations"/>.</summary>
    public string RenderDocument(IEnumerable<MutationPatch> mutations)
    {
        var table = new StringBuilder("| Deliberate bug | Found by | Seeds | Measured at |\n|---|---|---|---|\n");
        foreach (var mutation in mutations)
        {
            var (check, seeds, commit) = _rows.GetValueOrDefault(mutation.Name, ("", NotMeasured, ""));
            table.Append(CultureInfo.InvariantCulture, $"| {mutation.Description} (`{mutation.Name}`) | {check} | {seeds} | {commit} |\n");
        }

        return $"{_before}\n\n{table}\n{_after}";
    }

    [GeneratedRegex(
        @"\(`(?<name>[a-z0-9-]+)`\) \| ?(?<check>[^|\n]*?) ?\| (?<seeds>[^|\n]*?) \|(?: ?(?<commit>[^|\n]*?) ?\|)?$",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex CreateRowRegex();
}
