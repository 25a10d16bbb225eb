using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Reads query parameters; errors are gathered and answered together as 400.</summary>
internal sealed class Query(HttpContext context) : TextFieldReader
{
    /// <summary>Items on a page of a list unless asked otherwise.</summary>
    public const int DefaultLimit = 50;

    private const int MaxText = 256;

    /// <summary>A list's page size, 1..200.</summary>
    public int Limit => (int)Number("limit", DefaultLimit, 1, 200)!.Value;

    /// <summary>A list's cursor; whether it is a good one is the reader's to say.</summary>
    public string? Cursor => Text("cursor");

    /// <summary>Texts of a parameter that may be given several times; none when it is absent.</summary>
    public ImmutableArray<string> Texts(string name, int most)
    {
        Know(name);
        var values = context.Request.Query[name];
        if (values.Count > most) Fail<string>(name, $"must be specified at most {most} times");
        else if (values.Any(v => v is null or "" || IsBad(v))) Fail<string>(name, $"must have 1 to {MaxText} characters and must not contain NUL");
        else return [.. values!];
        return [];
    }

    /// <summary>An integer within bounds, or the default.</summary>
    public long? Number(string name, long? absent, long min, long max) => Text(name) is null ? absent : ReadInteger(name, min, max) ?? absent ?? min;

    /// <summary>true or false.</summary>
    public bool Flag(string name, bool absent = false) => ReadBoolean(name) ?? absent;

    /// <summary>One of an enum's wire names.</summary>
    public T? OneOf<T>(string name)
        where T : struct, Enum => ReadEnum<T>(name);

    /// <summary>A moment in RFC 3339.</summary>
    public DateTimeOffset? Moment(string name) => ParseTime(name, Text(name));

    /// <summary>Reports an invalid parameter. Only the first error of each parameter is kept.</summary>
    public override void Fail(string field, string message)
    {
        if (Errors?.ContainsKey(field) != true) base.Fail(field, message);
    }

    /// <summary>
    /// The parameters that nobody asks for, with what is wrong: ignored, a misspelt filter would answer with more than was asked for. Those that
    /// begin with <c>_</c> are the client's own, e.g. against caches.
    /// </summary>
    public static IEnumerable<(string Name, string Problem)> Unknown(HttpRequest request, IReadOnlySet<string> known) =>
        from name in request.Query.Keys
        where !known.Contains(name) && !name.StartsWith('_')
        select (name, known.Count == 0 ? "is not supported: this endpoint takes no parameters"
            : $"is not a known parameter.{(NearMiss.Find(name, known) is { } near ? $" Did you mean {near}?" : "")} Supported parameters: "
                + string.Join(", ", known.Order(StringComparer.Ordinal)));

    /// <summary>Whether all parameters were right and none is unknown, which would answer with more than was asked for; else answers 400.</summary>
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
