using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Assurance;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>
/// Reads query parameters of the assurance API. An invalid parameter throws <see cref="ContractViolationException"/>. An empty parameter is
/// treated as absent.
/// </summary>
internal sealed class AssuranceQueryReader(HttpContext context) : TextFieldReader(NumberStyles.AllowLeadingSign)
{
    /// <summary>The page size, from 1 to 500.</summary>
    public int Limit => GetInteger("limit", 50, 1, 500);

    /// <summary>The number of items to skip.</summary>
    public int Offset => GetInteger("offset", 0, 0, 10_000_000);

    public int GetInteger(string name, int defaultValue, int min, int max) => (int?)ReadInteger(name, min, max) ?? defaultValue;

    /// <summary>Reads a boolean parameter, ignoring case. Returns null if the parameter is absent.</summary>
    public bool? GetBoolean(string name) => ReadBoolean(name);

    /// <summary>Reads a provider or state name, normalized for comparison. Returns null if the parameter is absent.</summary>
    public string? GetNormalizedName(string name) => ReadText(name) is { } text ? PublicFieldReader.NormalizeChoice(text) : null;

    /// <summary>Throws if the query has a parameter that was not read. Call this after reading all parameters.</summary>
    public void ThrowIfUnknownParameters()
    {
        if (CheckedQuery.FindUnknownParameters(context.Request, KnownNames).FirstOrDefault() is (not null and var name, var problem))
            Fail(name, problem);
    }

    /// <summary>Builds a dictionary of column filters, omitting filters whose value is null.</summary>
    public static ImmutableSortedDictionary<string, string> BuildFieldFilters(params ReadOnlySpan<(string Name, string? Value)> filters)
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
        if (context.Request.Query[name] is not { Count: > 0 } values || string.IsNullOrWhiteSpace(values[0]))
            return null;
        var text = values[0]!.Trim();
        return values.Count == 1 && text.Length <= PublicFieldReader.MaxLabelLength && !text.Any(char.IsControl)
            ? text
            : Fail<string>(name, $"must be specified only once and have at most {PublicFieldReader.MaxLabelLength} characters");
    }
}
