using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Query parameters of the assurance API; a wrong one throws <see cref="ContractViolationException"/>. An empty one is none.</summary>
internal sealed class AssuranceQuery(HttpContext context)
{
    private readonly HashSet<string> _known = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Items on a page, 1 to 500.</summary>
    public int Limit => Number("limit", 50, 1, 500);

    /// <summary>Items before the page.</summary>
    public int Offset => Number("offset", 0, 0, 10_000_000);

    /// <summary>Text of at most 200 characters.</summary>
    public string? Text(string name)
    {
        _known.Add(name);
        if (context.Request.Query[name] is not { Count: > 0 } values || string.IsNullOrWhiteSpace(values[0])) return null;
        var text = values[0]!.Trim();
        return values.Count == 1 && text.Length <= PublicFields.MaxLabel && !text.Any(char.IsControl)
            ? text
            : throw new ContractViolationException($"{name} must be specified only once and have at most {PublicFields.MaxLabel} characters");
    }

    /// <summary>An integer.</summary>
    public int Number(string name, int absent, int min, int max)
    {
        if (Text(name) is not { } text) return absent;
        return int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : throw new ContractViolationException($"{name} must be an integer from {min} to {max}");
    }

    /// <summary>A boolean, in whatever case.</summary>
    public bool? Flag(string name) => Text(name) switch
    {
        null => null,
        var text when bool.TryParse(text, out var flag) => flag,
        _ => throw new ContractViolationException($"{name} must be true or false"),
    };

    /// <summary>A provider or a state, as the contract compares them.</summary>
    public string? Word(string name) => Text(name) is { } text ? PublicFields.Word(text) : null;

    /// <summary>Throws for a parameter that nobody has asked for. Called when all are read.</summary>
    public void RequireKnown()
    {
        if (Query.Unknown(context.Request, _known).FirstOrDefault() is (not null and var name, var problem))
            throw new ContractViolationException($"{name} {problem}");
    }

    /// <summary>Filters by columns, of those that were given.</summary>
    public static ImmutableSortedDictionary<string, string> Fields(params ReadOnlySpan<(string Name, string? Value)> filters)
    {
        var fields = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in filters)
        {
            if (value is not null) fields[name] = value;
        }

        return fields.ToImmutable();
    }
}
