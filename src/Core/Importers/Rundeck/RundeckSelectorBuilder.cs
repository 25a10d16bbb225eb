using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>
/// Combines Rundeck node filters into one host selector. A node matches a filter if it has one of the listed values for every attribute. An
/// exclude filter removes the nodes that it matches.
/// </summary>
internal sealed partial class RundeckSelectorBuilder(RundeckOptionImporter options, RunbookDraft draft)
{
    private readonly List<string> _names = [];
    private readonly List<string> _labels = [];
    private readonly List<DraftInput> _inputs = [];

    /// <summary>Adds a filter for the nodes that the job runs on. Returns false if a selector cannot express it.</summary>
    internal bool TryAddIncludeFilter(string filter) =>
        ParseFilter(filter) is var (positive, negated) && positive.All(t => TryAddTerm(t.Key, t.Value, isNegated: false)) && TryAddExclusion(negated);

    /// <summary>Adds a filter for the nodes that the job excludes. Returns false if a selector cannot express it.</summary>
    internal bool TryAddExcludeFilter(string filter) => ParseFilter(filter) switch
    {
        var (positive, negated) when negated.Count == 0 => TryAddExclusion(positive),
        // Excluding the nodes that do not match is the same as including the nodes that do.
        var (positive, negated) when positive.Count == 0 => negated.All(t => TryAddTerm(t.Key, t.Value, isNegated: false)),
        _ => false,
    };

    /// <summary>Returns the selector, or null if no terms were added.</summary>
    internal string? BuildSelector()
    {
        if (_names.Count + _labels.Count == 0) return null;
        if (_names is ["all"] && _labels.Count > 0) return string.Join(", ", _labels);
        // A selector cannot mix host names and labels, so express the names with the built-in `name` label.
        if (_labels.Count > 0) return string.Join(", ", _names.Count == 0 ? _labels : [$"name={string.Join('|', _names)}", .. _labels]);
        // An input that names hosts accepts a selector, so change its type to `hosts` and drop its pattern.
        foreach (var input in _inputs) (input.Type, input.Pattern) = ("hosts", null);
        return string.Join(", ", _names);
    }

    /// <summary>
    /// Parses a filter into positive and negated terms, merging the values of repeated attributes. Returns null if the filter is invalid.
    /// </summary>
    private static (List<(string Key, string Value)> Fitting, List<(string Key, string Value)> Others)? ParseFilter(string filter)
    {
        var (positive, negated) = (new List<(string Key, string Value)>(), new List<(string Key, string Value)>());
        var text = filter.Trim();
        var end = 0;
        foreach (Match term in FilterTermRegex.Matches(text))
        {
            if (term.Index != end) return null;
            end = term.Index + term.Length;
            var key = term.Groups["key"].Value is "" or "nodename" or "hostname" ? "name" : term.Groups["key"].Value;
            var list = term.Groups["not"].Length > 0 ? negated : positive;
            var value = term.Groups["value"].Value.Trim('"', '\'');
            var index = list.FindIndex(t => t.Key == key);
            if (index < 0) list.Add((key, value));
            else list[index] = (key, $"{list[index].Value},{value}");
        }

        return end == text.Length ? (positive, negated) : null;
    }

    // A node is excluded only if it matches all the terms. A selector can express that negation only for a single term.
    private bool TryAddExclusion(List<(string Key, string Value)> terms) => terms switch
    {
        [] => true,
        [var (key, value)] => TryAddTerm(key, value, isNegated: true),
        _ => false,
    };

    private bool TryAddTerm(string key, string value, bool isNegated)
    {
        var isName = key == "name";
        if (OptionReferenceRegex().Match(value) is { Success: true } option)
        {
            if (options.ResolveReference(option) is not InputReference input)
                return false;
            if (isName && !isNegated && draft.Inputs.Find(i => i.Name == input.Name) is { } declared) _inputs.Add(declared);
            value = $"{{{{inputs.{input.Name}}}}}";
        }
        else
        {
            if (value is ['/', .. var pattern, '/']) value = pattern;
            // Rundeck supports patterns inside a list only for tags.
            if (!ValueListRegex.IsMatch(value) || (key != "tags" && value.Contains(',') && value.Contains(".*", StringComparison.Ordinal)))
                return false;
        }

        var values = value.Replace(".*", "*", StringComparison.Ordinal).Split(',', StringSplitOptions.RemoveEmptyEntries);
        if (isName && !isNegated)
        {
            _names.AddRange(values.Select(v => v == "*" ? "all" : v));
            return true;
        }

        var (label, comparison) = (key == "tags" ? "group" : key, isNegated ? "!=" : "=");
        if (key != "tags" || !value.Contains('+', StringComparison.Ordinal)) _labels.Add($"{label}{comparison}{string.Join('|', values)}");
        // `a+b` requires both tags.
        else if (values.Length == 1 && !isNegated) _labels.AddRange(values[0].Split('+').Select(v => $"{label}{comparison}{v}"));
        else return false;
        return true;
    }

    private static BoundedRegex FilterTermRegex => field ??= new(
        """\G\s*(?<not>!)?((?<key>[A-Za-z][A-Za-z0-9_.-]*):\s*)?(?<value>"[^"]*"|'[^']*'|[^\s:!]+)(?=\s|\z)""",
        RegexOptions.ExplicitCapture, limitMs: 30_000);

    [GeneratedRegex(@"\A\$\{option\.(?<option>[^}\s]+)\}\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex OptionReferenceRegex();

    /// <summary>Matches a comma-separated list of plain names, each optionally ending in <c>.*</c>.</summary>
    private static BoundedRegex ValueListRegex => field ??= new(
        @"\A[A-Za-z0-9_.+-]*[A-Za-z0-9_-](\.\*)?(,[A-Za-z0-9_.+-]*[A-Za-z0-9_-](\.\*)?)*\z|\A\.\*\z",
        RegexOptions.ExplicitCapture, limitMs: 30_000);
}
