using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// The arguments of an Ansible module call. Reading an argument consumes it. Any argument left over is unsupported, so the task is not
/// imported.
/// </summary>
internal sealed class ModuleArguments
{
    private readonly Dictionary<string, RawNode> _values = new(StringComparer.Ordinal);

    /// <summary>Parses the arguments of a module call.</summary>
    /// <param name="value">A mapping, or a string such as <c>name=nginx state=restarted</c>.</param>
    /// <param name="taskArgs">The task's <c>args</c> mapping.</param>
    /// <param name="isCommand">Whether the string is a command line, in which only a few names such as <c>chdir</c> are arguments.</param>
    internal ModuleArguments(RawNode value, RawNode? taskArgs, bool isCommand)
    {
        foreach (var field in GetFields(value).Concat(GetFields(taskArgs))) _values.TryAdd(field.Name, field.Value);
        if (value is not RawScalar { Text: var text })
            return;
        if (isCommand)
        {
            foreach (Match option in CommandOptionRegex.Matches(text))
                _values.TryAdd(option.Groups["name"].Value, new RawScalar(value.Line, option.Groups["value"].Value));
            FreeForm = CommandOptionRegex.Replace(text, "").Trim();
            return;
        }

        foreach (var word in AnsibleCommandTokenizer.Tokenize(text) ?? [text])
        {
            var equalsIndex = word.IndexOf('=', StringComparison.Ordinal);
            if (equalsIndex > 0) _values.TryAdd(word[..equalsIndex], new RawScalar(value.Line, word[(equalsIndex + 1)..]));
            else FreeForm = $"{FreeForm} {word}".Trim();
        }
    }

    /// <summary>The free-form text that remains after the <c>name=value</c> pairs are removed.</summary>
    internal string FreeForm { get; private set; } = "";

    /// <summary>The name of the first argument that has not been consumed, or null.</summary>
    internal string? FirstUnusedName => _values.Count > 0 ? _values.Keys.First() : null;

    /// <summary>Removes and returns the first scalar argument with one of these names, or returns null.</summary>
    internal string? ConsumeString(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (_values.TryGetValue(name, out var value) && value is RawScalar text && _values.Remove(name))
                return text.Text;
        }

        return null;
    }

    /// <summary>Removes and returns an argument given as either a list or a comma-separated string.</summary>
    internal IReadOnlyList<string> ConsumeList(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (_values.GetValueOrDefault(name) is not RawList list || !list.Items.All(i => i is RawScalar))
                continue;
            _values.Remove(name);
            return [.. list.Items.Cast<RawScalar>().Select(i => i.Text)];
        }

        return ConsumeString(names) is { Length: > 0 } text
            ? text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            : [];
    }

    /// <summary>Removes a mapping argument and returns its names and values.</summary>
    internal IReadOnlyList<(string Name, string Value)> ConsumeMap(string name)
    {
        if (_values.GetValueOrDefault(name) is not RawMap map || !map.Fields.All(f => f.Value is RawScalar))
            return [];
        _values.Remove(name);
        return [.. map.Fields.Select(f => (f.Name, ((RawScalar)f.Value).Text))];
    }

    /// <summary>Removes and returns a Boolean argument, or returns null if it is absent.</summary>
    internal bool? ConsumeBoolean(params ReadOnlySpan<string> names) => ConsumeString(names) is { } text ? new RawScalar(0, text).IsTruthy : null;

    private static IEnumerable<RawField> GetFields(RawNode? node) => node is RawMap map ? map.Fields : [];

    private static BoundedRegex CommandOptionRegex => field ??= new(
        """(?<=^|\s)(?<name>chdir|creates|removes|executable|warn|stdin)=("(?<value>[^"]*)"|'(?<value>[^']*)'|(?<value>\S+))(\s+|$)""",
        RegexOptions.ExplicitCapture, limitMs: 30_000);
}
