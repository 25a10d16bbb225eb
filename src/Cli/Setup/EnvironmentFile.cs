namespace Cavra.Actors.Cli.Setup;

/// <summary>Edits a systemd environment file, and keeps its comments and other lines as they are.</summary>
internal sealed class EnvironmentFile(string text)
{
    private readonly List<string> _lines = text.Length == 0 ? [] : [.. text.TrimEnd('\n').Split('\n')];

    /// <summary>The value of a variable, or null if it is missing or empty. As in systemd, the last assignment wins.</summary>
    internal string? this[string name]
    {
        get => _lines.FindLast(line => IsAssignment(line, name))?.Split('=', 2)[1].Trim() switch
        {
            null or "" or "\"\"" or "''" => null,
            ['"', .. var inner, '"'] => inner,
            ['\'', .. var inner, '\''] => inner,
            var plain => plain,
        };
        set
        {
            if (value == this[name]) return;
            if (value is not null && !CanStore(value)) throw new ArgumentException($"{name} contains a character that needs escaping.", nameof(value));
            var index = _lines.FindIndex(line => IsAssignment(line, name));
            _lines.RemoveAll(line => IsAssignment(line, name));
            if (value is not null)
                _lines.Insert(index < 0 ? _lines.Count : index, value.Contains(' ', StringComparison.Ordinal) ? $"{name}=\"{value}\"" : $"{name}={value}");
        }
    }

    /// <summary>The names of the assigned variables.</summary>
    internal IEnumerable<string> Names =>
        _lines.Where(line => line.Contains('=', StringComparison.Ordinal)).Select(line => line.Split('=', 2)[0].Trim())
            .Where(name => name is not ['#', ..]);

    /// <summary>Returns whether systemd reads the value back unchanged, without escaping.</summary>
    internal static bool CanStore(string value) => !value.Any(c => char.IsControl(c) || c is '"' or '\\' or '`') && !value.StartsWith('\'');

    public override string ToString() => string.Concat(_lines.Select(line => line + "\n"));

    private static bool IsAssignment(string line, string name) => line.Split('=', 2) is [var key, _] && key.Trim() == name;
}
