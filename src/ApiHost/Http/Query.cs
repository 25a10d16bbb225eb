using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Reads query parameters and collects their errors, so that one 400 response can report them all.</summary>
internal sealed class Query(HttpContext context) : TextFieldReader
{
    /// <summary>The default page size of a list.</summary>
    public const int DefaultLimit = 50;

    private const int MaxText = 256;

    /// <summary>The page size of a list, from 1 to 200.</summary>
    public int Limit => (int)Number("limit", DefaultLimit, 1, 200)!.Value;

    /// <summary>The paging cursor. The code that reads the page validates it.</summary>
    public string? Cursor => Text("cursor");

    /// <summary>Returns all values of a repeatable parameter, or an empty array if the parameter is absent.</summary>
    public ImmutableArray<string> Texts(string name, int most)
    {
        Know(name);
        var values = context.Request.Query[name];
        if (values.Count > most) Fail<string>(name, $"must be specified at most {most} times");
        else if (values.Any(v => v is null or "" || IsBad(v))) Fail<string>(name, $"must have 1 to {MaxText} characters and must not contain NUL");
        else return [.. values!];
        return [];
    }

    /// <summary>Returns an integer in the given range, or <paramref name="absent"/> if the parameter is absent.</summary>
    public long? Number(string name, long? absent, long min, long max) => Text(name) is null ? absent : ReadInteger(name, min, max) ?? absent ?? min;

    public bool Flag(string name, bool absent = false) => ReadBoolean(name) ?? absent;

    /// <summary>Parses a parameter as the wire name of an enum value.</summary>
    public T? OneOf<T>(string name)
        where T : struct, Enum => ReadEnum<T>(name);

    /// <summary>Parses a parameter as an RFC 3339 timestamp.</summary>
    public DateTimeOffset? Moment(string name) => ParseTime(name, Text(name));

    /// <summary>Reports an invalid parameter. Only the first error of each parameter is kept.</summary>
    public override void Fail(string field, string message)
    {
        if (Errors?.ContainsKey(field) != true) base.Fail(field, message);
    }

    /// <summary>
    /// Returns the request's unknown parameters, each with an error message. Ignoring a misspelled filter would return more results than
    /// intended. Names that start with <c>_</c> are reserved for the client, for example for cache busting.
    /// </summary>
    public static IEnumerable<(string Name, string Problem)> Unknown(HttpRequest request, IReadOnlySet<string> known) =>
        from name in request.Query.Keys
        where !known.Contains(name) && !name.StartsWith('_')
        select (name, known.Count == 0 ? "is not supported: this endpoint takes no parameters"
            : $"is not a known parameter.{(NearMiss.Find(name, known) is { } near ? $" Did you mean {near}?" : "")} Supported parameters: "
                + string.Join(", ", known.Order(StringComparer.Ordinal)));

    /// <summary>
    /// Returns true if all parameters are known and valid. Otherwise, writes a 400 response and returns false. Unknown parameters are
    /// errors because ignoring a filter would return more results than intended.
    /// </summary>
    public async ValueTask<bool> IsGood()
    {
        foreach (var (name, problem) in Unknown(context.Request, KnownNames)) Fail<string>(name, problem);
        if (Errors is null) return true;
        await ProblemAnswer.Invalid(context, Errors);
        return false;
    }

    protected override string? FindText(string name)
    {
        var values = context.Request.Query[name];
        if (values.Count == 0) return null;
        if (values.Count > 1) return Fail<string>(name, "must be specified only once");
        var text = values[0] ?? "";
        return IsBad(text)
            ? Fail<string>(name, $"must have at most {MaxText} characters and must not contain NUL")
            : text;
    }

    protected override bool? ToBoolean(string value) => value is "true" or "false" ? value == "true" : null;

    private static bool IsBad(string text) => text.Length > MaxText || text.Contains('\0', StringComparison.Ordinal);
}
