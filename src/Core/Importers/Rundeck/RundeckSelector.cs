using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>
/// Combines Rundeck node filters into one host selector. A node matches a filter if it has one of the listed values for every attribute. An
/// exclude filter removes the nodes that it matches.
/// </summary>
internal sealed partial class RundeckSelector(RundeckOptions options, RunbookDraft draft)
{
    private readonly List<string> _names = [];
    private readonly List<string> _labels = [];
    private readonly List<DraftInput> _inputs = [];

    /// <summary>Adds a filter for the nodes that the job runs on. Returns false if a selector cannot express it.</summary>
    internal bool Include(string filter) =>
        Read(filter) is var (fitting, others) && fitting.All(t => Add(t.Key, t.Value, isNegated: false)) && AddAllBut(others);

    /// <summary>Adds a filter for the nodes that the job excludes. Returns false if a selector cannot express it.</summary>
    internal bool Exclude(string filter) => Read(filter) switch
    {
        var (fitting, others) when others.Count == 0 => AddAllBut(fitting),
        // Excluding the nodes that do not match is the same as including the nodes that do.
        var (fitting, others) when fitting.Count == 0 => others.All(t => Add(t.Key, t.Value, isNegated: false)),
        _ => false,
    };

    /// <summary>Returns the selector, or null if no terms were added.</summary>
    internal string? Write()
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
    private static (List<(string Key, string Value)> Fitting, List<(string Key, string Value)> Others)? Read(string filter)
    {
        var (fitting, others) = (new List<(string Key, string Value)>(), new List<(string Key, string Value)>());
        var text = filter.Trim();
        var end = 0;
        foreach (Match term in Term().Matches(text))
        {
            if (term.Index != end) return null;
            end = term.Index + term.Length;
            var key = term.Groups["key"].Value is "" or "nodename" or "hostname" ? "name" : term.Groups["key"].Value;
            var list = term.Groups["not"].Length > 0 ? others : fitting;
            var value = term.Groups["value"].Value.Trim('"', '\'');
            var at = list.FindIndex(t => t.Key == key);
            if (at < 0) list.Add((key, value));
            else list[at] = (key, $"{list[at].Value},{value}");
        }

        return end == text.Length ? (fitting, others) : null;
    }

    // A node is excluded only if it matches all the terms. A selector can express that negation only for a single term.
    private bool AddAllBut(List<(string Key, string Value)> terms) => terms switch
    {
        [] => true,
        [var (key, value)] => Add(key, value, isNegated: true),
        _ => false,
    };

    private bool Add(string key, string value, bool isNegated)
    {
        var isName = key == "name";
        if (Option().Match(value) is { Success: true } option)
        {
            if (options.Resolve(option) is not InputReference input) return false;
            if (isName && !isNegated && draft.Inputs.Find(i => i.Name == input.Name) is { } declared) _inputs.Add(declared);
            value = $"{{{{inputs.{input.Name}}}}}";
        }
        else
        {
            if (value is ['/', .. var pattern, '/']) value = pattern;
            // Rundeck supports patterns inside a list only for tags.
            if (!Values().IsMatch(value) || (key != "tags" && value.Contains(',') && value.Contains(".*", StringComparison.Ordinal))) return false;
        }

        var values = value.Replace(".*", "*", StringComparison.Ordinal).Split(',', StringSplitOptions.RemoveEmptyEntries);
        if (isName && !isNegated)
        {
            _names.AddRange(values.Select(v => v == "*" ? "all" : v));
            return true;
        }

        var (label, sign) = (key == "tags" ? "group" : key, isNegated ? "!=" : "=");
        if (key != "tags" || !value.Contains('+', StringComparison.Ordinal)) _labels.Add($"{label}{sign}{string.Join('|', values)}");
        // `a+b` requires both tags.
        else if (values.Length == 1 && !isNegated) _labels.AddRange(values[0].Split('+').Select(v => $"{label}{sign}{v}"));
        else return false;
        return true;
    }

    [GeneratedRegex(
        """\G\s*(?<not>!)?((?<key>[A-Za-z][A-Za-z0-9_.-]*):\s*)?(?<value>"[^"]*"|'[^']*'|[^\s:!]+)(?=\s|\z)""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 30_000
    )]
    private static partial Regex Term();

    [GeneratedRegex(@"\A\$\{option\.(?<option>[^}\s]+)\}\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Option();

    /// <summary>Matches a comma-separated list of plain names, each optionally ending in <c>.*</c>.</summary>
    [GeneratedRegex(
        @"\A[A-Za-z0-9_.+-]*[A-Za-z0-9_-](\.\*)?(,[A-Za-z0-9_.+-]*[A-Za-z0-9_-](\.\*)?)*\z|\A\.\*\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 30_000
    )]
    private static partial Regex Values();
}
