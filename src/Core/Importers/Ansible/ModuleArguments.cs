using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>What a module is told. Each argument is taken once; what is left over was not understood, and then the step is not taken.</summary>
internal sealed partial class ModuleArguments
{
    private readonly Dictionary<string, RawNode> _values = new(StringComparer.Ordinal);

    /// <param name="value">A mapping, or a text such as <c>name=nginx state=restarted</c>.</param>
    /// <param name="more">The task's <c>args</c>.</param>
    /// <param name="isCommand">Whether the text is a command line in which only some names are arguments.</param>
    internal ModuleArguments(RawNode value, RawNode? more, bool isCommand)
    {
        foreach (var field in Fields(value).Concat(Fields(more))) _values.TryAdd(field.Name, field.Value);
        if (value is not RawScalar { Text: var text }) return;
        if (isCommand)
        {
            foreach (Match option in CommandOption().Matches(text))
                _values.TryAdd(option.Groups["name"].Value, new RawScalar(value.Line, option.Groups["value"].Value));
            Free = CommandOption().Replace(text, "").Trim();
            return;
        }

        foreach (var word in AnsibleWords.Split(text) ?? [text])
        {
            var sign = word.IndexOf('=', StringComparison.Ordinal);
            if (sign > 0) _values.TryAdd(word[..sign], new RawScalar(value.Line, word[(sign + 1)..]));
            else Free = $"{Free} {word}".Trim();
        }
    }

    /// <summary>The text without names.</summary>
    internal string Free { get; private set; } = "";

    /// <summary>An argument that nobody took, or null.</summary>
    internal string? Left => _values.Count > 0 ? _values.Keys.First() : null;

    /// <summary>The first of these arguments that is given.</summary>
    internal string? Take(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (_values.TryGetValue(name, out var value) && value is RawScalar text && _values.Remove(name)) return text.Text;
        }

        return null;
    }

    /// <summary>An argument that may be a list.</summary>
    internal IReadOnlyList<string> TakeAll(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (_values.GetValueOrDefault(name) is not RawList list || !list.Items.All(i => i is RawScalar)) continue;
            _values.Remove(name);
            return [.. list.Items.Cast<RawScalar>().Select(i => i.Text)];
        }

        return Take(names) is { Length: > 0 } one ? one.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) : [];
    }

    /// <summary>Names and values of an argument that is a mapping.</summary>
    internal IReadOnlyList<(string Name, string Value)> TakeMap(string name)
    {
        if (_values.GetValueOrDefault(name) is not RawMap map || !map.Fields.All(f => f.Value is RawScalar)) return [];
        _values.Remove(name);
        return [.. map.Fields.Select(f => (f.Name, ((RawScalar)f.Value).Text))];
    }

    /// <summary>Yes, no, or null when it is not said.</summary>
    internal bool? TakeYes(params ReadOnlySpan<string> names) => Take(names) is { } text ? new RawScalar(0, text).IsYes : null;

    private static IEnumerable<RawField> Fields(RawNode? node) => node is RawMap map ? map.Fields : [];

    [GeneratedRegex("""(?<=^|\s)(?<name>chdir|creates|removes|executable|warn|stdin)=("(?<value>[^"]*)"|'(?<value>[^']*)'|(?<value>\S+))(\s+|$)""",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex CommandOption();
}
