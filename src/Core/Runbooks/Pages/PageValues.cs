using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Resolves the values in a Markdown runbook's commands. A placeholder in angle brackets comes from an input, or from a question asked
/// before the first step that needs it. A <c>$NAME</c> variable comes from an earlier block.
/// </summary>
/// <param name="runbook">The runbook fields from the front matter.</param>
internal sealed partial class PageValues(RawMap runbook)
{
    // Variables that every shell provides.
    private static readonly HashSet<string> OfTheShell =
        new(StringComparer.Ordinal) { "HOME", "PATH", "PWD", "OLDPWD", "USER", "LOGNAME", "LANG", "TERM", "SHELL", "IFS", "PS1", "PPID", "RANDOM", "HOSTNAME", "UID" };

    private readonly HashSet<string> _inputs =
        [.. ((runbook["inputs"] as RawList)?.Items ?? []).OfType<RawMap>().Select(i => new RawReader(i).Text("name")).OfType<string>()];

    /// <summary>Inputs that the runbook needs but does not declare.</summary>
    private readonly List<RawNode> _declared = [];

    /// <summary>Returns the declared inputs, plus those inferred for values that must be known before the run starts.</summary>
    public RawList? Inputs(Mark mark) =>
        _declared.Count == 0 ? runbook["inputs"] as RawList : Raw.List(mark, [.. (runbook["inputs"] as RawList)?.Items ?? [], .. _declared]);

    /// <summary>
    /// Declares an input for each placeholder in a step field. These fields determine a step's targets, which are locked and approved
    /// before the run starts.
    /// </summary>
    public void Declare(RawField field)
    {
        var texts = field.Value is RawList list ? list.Items.OfType<RawScalar>().Select(i => i.Text) : [(field.Value as RawScalar)?.Text ?? ""];
        foreach (var name in texts.SelectMany(t => Gap().Matches(t)).Select(NameOf))
        {
            if (_inputs.Add(name))
                _declared.Add(Raw.Map(
                    field.Mark,
                    ("name", Raw.Text(field.Mark, name)),
                    ("type", field.Name == "hosts" ? Raw.Text(field.Mark, "hosts") : null),
                    ("required", Raw.Yes(field.Mark))));
        }
    }

    /// <summary>For each placeholder name, the step that prompts for it and the condition under which that step runs.</summary>
    private readonly Dictionary<string, (string Step, string When)> _asked = new(StringComparer.Ordinal);

    /// <summary>For each variable name, the ID of the step that sets it.</summary>
    private readonly Dictionary<string, string> _set = new(StringComparer.Ordinal);
    private int _questions;

    /// <summary>Returns the placeholder names that are not inputs and have not yet been prompted for under this condition.</summary>
    public IReadOnlyList<string> Missing(IEnumerable<string> texts, string when) =>
    [
        .. texts.SelectMany(t => Gap().Matches(t)).Select(m => NameOf(m)).Distinct(StringComparer.Ordinal)
            .Where(n => !_inputs.Contains(n) && !(_asked.TryGetValue(n, out var known) && when.StartsWith(known.When, StringComparison.Ordinal))),
    ];

    /// <summary>Creates a manual step that prompts for the given values.</summary>
    public RawMap Ask(Mark mark, IReadOnlyList<string> names, string when)
    {
        var id = string.Create(CultureInfo.InvariantCulture, $"values{++_questions}");
        foreach (var name in names)
            _asked[name] = (id, when);
        var asked = string.Join(", ", names.Select(n => $"`{n}`"));
        return Raw.Map(
            mark,
            ("name", Raw.Text(mark, $"Values for the next step: {string.Join(", ", names)}")),
            ("id", Raw.Text(mark, id)),
            ("ask", Raw.Text(mark, $"The next step needs {asked}.")),
            ("outputs", Raw.List(mark, names.Select(n => Raw.Map(mark, ("name", Raw.Text(mark, n)), ("required", Raw.Yes(mark)))))),
            ("when", when.Length == 0 ? null : Raw.Text(mark, when)));
    }

    /// <summary>Replaces each placeholder with a template for an input or a prompted value.</summary>
    public string Fill(string text) => Gap().Replace(text, gap =>
        NameOf(gap) is var name && _asked.TryGetValue(name, out var known) && !_inputs.Contains(name)
        ? $"{{{{steps.{known.Step}.{name}}}}}"
        : $"{{{{inputs.{name}}}}}");

    /// <summary>Returns the names of the variables that a script assigns.</summary>
    public static IReadOnlyList<string> SetBy(string script) =>
        [.. Assignment().Matches(script).Select(m => m.Groups["name"].Value).Distinct(StringComparer.Ordinal)];

    /// <summary>Returns the first variable that the script reads but that neither it nor an earlier block sets, or null.</summary>
    public string? Unset(string script) => UnsetIn(script, _set.Keys);

    /// <summary>Returns the first variable that the script reads but does not set and that is not in <paramref name="set"/>, or null.</summary>
    public static string? UnsetIn(string script, IReadOnlyCollection<string> set) =>
        Variables(script).FirstOrDefault(v => !set.Contains(v) && !OfTheShell.Contains(v) && !SetInside(script, v));

    /// <summary>Records the variables that a step passes to later steps.</summary>
    public void Keep(string step, IEnumerable<string> names)
    {
        foreach (var name in names)
            _set[name] = step;
    }

    /// <summary>Prepends assignments for the variables that the script reads from earlier blocks.</summary>
    public string WithVariables(string script)
    {
        var head = new StringBuilder();
        foreach (var name in Variables(script).Where(v => _set.ContainsKey(v) && !SetInside(script, v)))
            head.Append(CultureInfo.InvariantCulture, $"{name}={{{{steps.{_set[name]}.{name}}}}}\n");
        return head + script;
    }

    /// <summary>Returns the distinct angle-bracket placeholders in the text, including their brackets.</summary>
    public static IReadOnlyList<string> Gaps(string text) => [.. Gap().Matches(text).Select(m => m.Value).Distinct(StringComparer.Ordinal)];

    /// <summary>Returns the position and name of each placeholder. Dashes in names are replaced with underscores.</summary>
    public static IReadOnlyList<(int Index, int Length, string Name)> GapsIn(string text) =>
        [.. Gap().Matches(text).Select(m => (m.Index, m.Length, NameOf(m)))];

    /// <summary>Replaces each placeholder with its bare name, so that the text can be parsed as shell code.</summary>
    public static string WithoutGaps(string text) => Gap().Replace(text, NameOf);

    private static IEnumerable<string> Variables(string script) =>
        Variable().Matches(script).Where(m => m.Groups["name"].Success).Select(m => m.Groups["name"].Value).Distinct(StringComparer.Ordinal);

    private static bool SetInside(string script, string name) => Regex.IsMatch(
        script, $@"(^|[\s;(&|]){name}=|\b(read|for|export|local)\b[^\n;]*\b{name}\b", RegexOptions.Multiline | RegexOptions.NonBacktracking);

    private static string NameOf(Match gap) => gap.Groups["name"].Value.Replace('-', '_');

    /// <summary>
    /// Matches a placeholder in angle brackets. Does not match a here-document, or a redirection, whose operator is followed by a space or
    /// another symbol.
    /// </summary>
    [GeneratedRegex(@"(?<!<)<(?<name>[A-Za-z][A-Za-z0-9_-]{0,63})>", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Gap();

    [GeneratedRegex("^(export )?(?<name>[A-Z][A-Z0-9_]*)=", RegexOptions.ExplicitCapture | RegexOptions.Multiline, 1000)]
    private static partial Regex Assignment();

    // The first alternative skips single-quoted text, where the shell does not expand variables.
    [GeneratedRegex(@"'[^']*'|(?<!\\)\$\{?(?<name>[A-Z][A-Z0-9_]*)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Variable();
}
