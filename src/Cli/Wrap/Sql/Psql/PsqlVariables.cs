namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>The variables of <c>-v</c> and <c>\set</c>.</summary>
internal sealed class PsqlVariables
{
    private const int MaxExpandedLength = 4 * 1024 * 1024;

    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private long _expandedLength;

    internal static string QuoteLiteral(string value)
    {
        var quoted = $"'{value.Replace("'", "''", StringComparison.Ordinal)}'";
        return value.Contains('\\', StringComparison.Ordinal) ? " E" + quoted.Replace(@"\", @"\\", StringComparison.Ordinal) : quoted;
    }

    internal string? Find(string name) => _values.GetValueOrDefault(name);

    internal bool IsOn(string name) => Find(name) is { } value && (value.Length == 0 || PsqlFormat.ParseBoolean(name, value));

    /// <param name="value">Null removes the variable.</param>
    internal void Set(string name, string? value)
    {
        if (value is null)
            _values.Remove(name);
        else
            _values[name] = value;
        if (name is "SINGLELINE" or "SINGLESTEP" && IsOn(name))
            throw ClientScript.Refuse($"the variable {name}");
    }

    /// <summary>Returns the text for <c>:name</c>, <c>:'name'</c> or <c>:"name"</c>, or null if the variable is not set.</summary>
    internal string? Expand(string name, string quote)
    {
        if (name is "ERROR" or "SQLSTATE" or "ROW_COUNT" or "LAST_ERROR_MESSAGE" or "LAST_ERROR_SQLSTATE")
            throw ClientScript.Refuse($"the variable {name}", "The whole script is sent before any result is known.");
        if (Find(name) is not { } value)
            return null;
        _expandedLength += value.Length;
        if (_expandedLength > MaxExpandedLength)
            throw ClientScript.Refuse("a script whose variables add more than 4 MiB");
        return quote switch
        {
            "'" => QuoteLiteral(value),
            "\"" => $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"",
            _ => value,
        };
    }
}
