namespace Cavra.Actors.Client;

/// <summary>The query parameters and headers of a request. Those that are null are not sent.</summary>
public class ApiOptions
{
    internal const string IdempotencyKeyHeader = "Idempotency-Key";
    internal const string IfMatchHeader = "If-Match";
    private readonly OrderedDictionary<string, object> _fields = new(StringComparer.Ordinal);

    internal ApiOptions Clone()
    {
        var copy = new ApiOptions();
        foreach (var (name, value) in _fields) copy._fields[name] = value;
        return copy;
    }

    internal object? GetField(string name) => _fields.GetValueOrDefault(name);

    internal void SetField(string name, object? value)
    {
        if (value is null) _fields.Remove(name);
        else _fields[name] = value;
    }

    /// <summary>Returns the query string with its question mark, or an empty string.</summary>
    internal string FormatQuery()
    {
        var query = new StringBuilder();
        foreach (var (name, value) in _fields)
        {
            if (name is IdempotencyKeyHeader or IfMatchHeader) continue;
            foreach (var text in value as IEnumerable<string> ?? [FormatValue(value)])
                query.Append(query.Length == 0 ? '?' : '&').Append(name).Append('=').Append(Uri.EscapeDataString(text));
        }

        return query.ToString();
    }

    private static string FormatValue(object value) => value switch
    {
        true => "true",
        false => "false",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };
}
