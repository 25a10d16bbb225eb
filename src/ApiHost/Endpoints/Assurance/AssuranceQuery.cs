using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Assurance;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Query parameters of the assurance API; a wrong one throws <see cref="ContractViolationException"/>. An empty one is none.</summary>
internal sealed class AssuranceQuery(HttpContext context) : TextFieldReader(NumberStyles.AllowLeadingSign)
{
    /// <summary>Items on a page, 1 to 500.</summary>
    public int Limit => Number("limit", 50, 1, 500);

    /// <summary>Items before the page.</summary>
    public int Offset => Number("offset", 0, 0, 10_000_000);

    /// <summary>An integer.</summary>
    public int Number(string name, int absent, int min, int max) => (int?)ReadInteger(name, min, max) ?? absent;

    /// <summary>A boolean, in whatever case.</summary>
    public bool? Flag(string name) => ReadBoolean(name);

    /// <summary>A provider or a state, as the contract compares them.</summary>
    public string? Word(string name) => Text(name) is { } text ? PublicFields.Word(text) : null;

    /// <summary>Throws for a parameter that nobody has asked for. Called when all are read.</summary>
    public void RequireKnown()
    {
        if (Query.Unknown(context.Request, KnownNames).FirstOrDefault() is (not null and var name, var problem))
            Fail(name, problem);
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

    /// <summary>Throws <see cref="ContractViolationException"/>, because the assurance API reports only the first error.</summary>
    public override void Fail(string field, string message) => throw new ContractViolationException($"{field} {message}");

    protected override string? FindText(string name)
    {
        if (context.Request.Query[name] is not { Count: > 0 } values || string.IsNullOrWhiteSpace(values[0])) return null;
        var text = values[0]!.Trim();
        return values.Count == 1 && text.Length <= PublicFields.MaxLabel && !text.Any(char.IsControl)
            ? text
            : Fail<string>(name, $"must be specified only once and have at most {PublicFields.MaxLabel} characters");
    }
}
