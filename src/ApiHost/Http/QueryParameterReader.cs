using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Reads query parameters and collects their errors, so that one 400 response can report them all.</summary>
internal sealed class QueryParameterReader(HttpContext context) : TextFieldReader
{
    /// <summary>The default page size of a list.</summary>
    public const int DefaultLimit = 50;

    private const int MaxValueLength = 256;

    /// <summary>The page size of a list, from 1 to 200.</summary>
    public int Limit => (int)GetInteger("limit", DefaultLimit, 1, 200)!.Value;

    /// <summary>The paging cursor. The code that reads the page validates it.</summary>
    public string? Cursor => ReadText("cursor");

    /// <summary>Returns all values of a repeatable parameter, or an empty array if the parameter is absent.</summary>
    public ImmutableArray<string> GetValues(string name, int maxCount)
    {
        MarkAsKnown(name);
        var values = context.Request.Query[name];
        if (values.Count > maxCount) Fail<string>(name, $"must be specified at most {maxCount} times");
        else if (values.Any(v => v is null or "" || IsTooLongOrContainsNul(v)))
            Fail<string>(name, $"must have 1 to {MaxValueLength} characters and must not contain NUL");
        else return [.. values!];
        return [];
    }

    /// <summary>Returns an integer in the given range, or <paramref name="defaultValue"/> if the parameter is absent.</summary>
    public long? GetInteger(string name, long? defaultValue, long min, long max) =>
        ReadText(name) is null ? defaultValue : ReadInteger(name, min, max) ?? defaultValue ?? min;

    public bool GetBoolean(string name, bool defaultValue = false) => ReadBoolean(name) ?? defaultValue;

    /// <summary>Parses a parameter as the wire name of an enum value.</summary>
    public T? GetEnum<T>(string name)
        where T : struct, Enum => ReadEnum<T>(name);

    /// <summary>Parses a parameter as an RFC 3339 timestamp.</summary>
    public DateTimeOffset? GetTimestamp(string name) => ParseTime(name, ReadText(name));

    /// <summary>Reports an invalid parameter. Only the first error of each parameter is kept.</summary>
    public override void Fail(string field, string message)
    {
        if (Errors?.ContainsKey(field) != true) base.Fail(field, message);
    }

    /// <summary>
    /// Returns the request's unknown parameters, each with an error message. Ignoring a misspelled filter would return more results than
    /// intended. Names that start with <c>_</c> are reserved for the client, for example for cache busting.
    /// </summary>
    public static IEnumerable<(string Name, string Problem)> FindUnknownParameters(HttpRequest request, IReadOnlySet<string> knownNames) =>
        CheckedQuery.FindUnknownParameters(request, knownNames);

    /// <summary>
    /// Returns true if all parameters are known and valid. Otherwise, writes a 400 response and returns false. Unknown parameters are
    /// errors because ignoring a filter would return more results than intended.
    /// </summary>
    public async ValueTask<bool> ValidateOrWriteProblemAsync()
    {
        foreach (var (name, problem) in FindUnknownParameters(context.Request, KnownNames)) Fail<string>(name, problem);
        if (Errors is null) return true;
        await ProblemResponseWriter.WriteValidationErrorsAsync(context, Errors);
        return false;
    }

    protected override string? FindText(string name)
    {
        var values = context.Request.Query[name];
        if (values.Count == 0) return null;
        if (values.Count > 1) return Fail<string>(name, "must be specified only once");
        var text = values[0] ?? "";
        return IsTooLongOrContainsNul(text)
            ? Fail<string>(name, $"must have at most {MaxValueLength} characters and must not contain NUL")
            : text;
    }

    protected override bool? ToBoolean(string value) => value is "true" or "false" ? value == "true" : null;

    private static bool IsTooLongOrContainsNul(string text) => text.Length > MaxValueLength || text.Contains('\0', StringComparison.Ordinal);
}
