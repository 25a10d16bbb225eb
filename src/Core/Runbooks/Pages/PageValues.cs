using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Where the values of commands come from: <c>&lt;name&gt;</c> from an input, or a question that is put before the first step that needs it;
/// <c>$NAME</c> from an earlier block.
/// </summary>
/// <param name="runbook">The page's own fields.</param>
internal sealed partial class PageValues(RawMap runbook)
{
    // Every shell has them.
    private static readonly HashSet<string> OfTheShell =
        new(StringComparer.Ordinal) { "HOME", "PATH", "PWD", "OLDPWD", "USER", "LOGNAME", "LANG", "TERM", "SHELL", "IFS", "PS1", "PPID", "RANDOM", "HOSTNAME", "UID" };

    private readonly HashSet<string> _inputs =
        [.. ((runbook["inputs"] as RawList)?.Items ?? []).OfType<RawMap>().Select(i => new RawReader(i).Text("name")).OfType<string>()];

    /// <summary>Inputs that the page needs and does not declare.</summary>
    private readonly List<RawNode> _declared = [];

    /// <summary>The runbook's inputs: those of the page, and values that must be known before the start.</summary>
    public RawList? Inputs(Mark mark) =>
        _declared.Count == 0 ? runbook["inputs"] as RawList : Raw.List(mark, [.. (runbook["inputs"] as RawList)?.Items ?? [], .. _declared]);

    /// <summary>What decides where a step acts is locked and approved before the run starts, so it is an input.</summary>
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

    /// <summary>By name: the step that asks for it, and the condition under which it did.</summary>
    private readonly Dictionary<string, (string Step, string When)> _asked = new(StringComparer.Ordinal);

    /// <summary>By name: the block that sets it.</summary>
    private readonly Dictionary<string, string> _set = new(StringComparer.Ordinal);
    private int _questions;

    /// <summary>Names in the blocks' texts that no input has and that were not asked for yet, under this condition.</summary>
    public IReadOnlyList<string> Missing(IEnumerable<string> texts, string when) =>
    [
        .. texts.SelectMany(t => Gap().Matches(t)).Select(m => NameOf(m)).Distinct(StringComparer.Ordinal)
            .Where(n => !_inputs.Contains(n) && !(_asked.TryGetValue(n, out var known) && when.StartsWith(known.When, StringComparison.Ordinal))),
    ];

    /// <summary>The question for some values.</summary>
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

    /// <summary>A text with its values as templates.</summary>
    public string Fill(string text) => Gap().Replace(text, gap =>
        NameOf(gap) is var name && _asked.TryGetValue(name, out var known) && !_inputs.Contains(name)
        ? $"{{{{steps.{known.Step}.{name}}}}}"
        : $"{{{{inputs.{name}}}}}");

    /// <summary>Variables that a block sets itself.</summary>
    public static IReadOnlyList<string> SetBy(string script) =>
        [.. Assignment().Matches(script).Select(m => m.Groups["name"].Value).Distinct(StringComparer.Ordinal)];

    /// <summary>The variable that a script uses although neither it nor an earlier block sets it; null when there is none.</summary>
    public string? Unset(string script) => UnsetIn(script, _set.Keys);

    /// <summary>The same for a page of which only the variables are known that earlier blocks set.</summary>
    public static string? UnsetIn(string script, IReadOnlyCollection<string> set) =>
        Variables(script).FirstOrDefault(v => !set.Contains(v) && !OfTheShell.Contains(v) && !SetInside(script, v));

    /// <summary>Notes what a step hands on.</summary>
    public void Keep(string step, IEnumerable<string> names)
    {
        foreach (var name in names)
            _set[name] = step;
    }

    /// <summary>A script with the variables of earlier blocks that it uses.</summary>
    public string WithVariables(string script)
    {
        var head = new StringBuilder();
        foreach (var name in Variables(script).Where(v => _set.ContainsKey(v) && !SetInside(script, v)))
            head.Append(CultureInfo.InvariantCulture, $"{name}={{{{steps.{_set[name]}.{name}}}}}\n");
        return head + script;
    }

    /// <summary>The values that a text leaves open.</summary>
    public static IReadOnlyList<string> Gaps(string text) => [.. Gap().Matches(text).Select(m => m.Value).Distinct(StringComparer.Ordinal)];

    /// <summary>The same with their places; a name has no dashes there.</summary>
    public static IReadOnlyList<(int Index, int Length, string Name)> GapsIn(string text) =>
        [.. Gap().Matches(text).Select(m => (m.Index, m.Length, NameOf(m)))];

    /// <summary>A text with a word in place of each value, so that a shell would read it.</summary>
    public static string WithoutGaps(string text) => Gap().Replace(text, NameOf);

    private static IEnumerable<string> Variables(string script) =>
        Variable().Matches(script).Where(m => m.Groups["name"].Success).Select(m => m.Groups["name"].Value).Distinct(StringComparer.Ordinal);

    private static bool SetInside(string script, string name) => Regex.IsMatch(
        script, $@"(^|[\s;(&|]){name}=|\b(read|for|export|local)\b[^\n;]*\b{name}\b", RegexOptions.Multiline | RegexOptions.NonBacktracking);

    private static string NameOf(Match gap) => gap.Groups["name"].Value.Replace('-', '_');

    /// <summary>Not a redirection, which has a blank or another sign behind it, nor a here-document.</summary>
    [GeneratedRegex(@"(?<!<)<(?<name>[A-Za-z][A-Za-z0-9_-]{0,63})>", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Gap();

    [GeneratedRegex("^(export )?(?<name>[A-Z][A-Z0-9_]*)=", RegexOptions.ExplicitCapture | RegexOptions.Multiline, 1000)]
    private static partial Regex Assignment();

    // Texts in single quotes are passed over.
    [GeneratedRegex(@"'[^']*'|(?<!\\)\$\{?(?<name>[A-Z][A-Z0-9_]*)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Variable();
}
