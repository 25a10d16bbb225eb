namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// The <c>X-Correlation-Id</c> of Vault calls, which Vault writes to its audit log in clear text. It is ambient because VaultSharp has no
/// per-request headers. Any client can send any value, so it leads to a run but proves nothing.
/// </summary>
public static class VaultCorrelation
{
    /// <summary>The header's name.</summary>
    public const string Header = "X-Correlation-Id";

    private const string Product = "cavra";
    private const int MaxValueLength = 600;
    private static readonly AsyncLocal<string?> Ambient = new();

    /// <summary>The id that a call made now carries.</summary>
    public static string Current => Ambient.Value ?? Product;

    /// <summary>Labels the calls for one attempt of a step, until the result is disposed.</summary>
    /// <param name="details">More fields, such as <c>worker</c>, <c>lease</c> or <c>host</c>.</param>
    public static IDisposable BeginStep(long run, int step, int attempt, params (string Name, string Value)[] details) =>
        Begin([("run", FormatNumber(run)), ("step", FormatNumber(step)), ("attempt", FormatNumber(attempt)), .. details]);

    /// <summary>Labels calls that belong to no step, such as <c>token-renewal</c>, until the result is disposed.</summary>
    public static IDisposable BeginPurpose(string purpose) => Begin([("purpose", purpose)]);

    private static Scope Begin((string Name, string Value)[] fields)
    {
        var scope = new Scope(Ambient.Value);
        Ambient.Value = Product + string.Concat(fields.Select(field => $" {field.Name}={Sanitize(field.Value)}"));
        return scope;
    }

    private static string FormatNumber(long number) => number.ToString(CultureInfo.InvariantCulture);

    // A header value is ASCII, and a space separates the fields.
    private static string Sanitize(string value) => string.Concat(value.Take(MaxValueLength).Select(c => c is > ' ' and <= '~' ? c : '_'));

    private sealed class Scope(string? outer) : IDisposable
    {
        public void Dispose() => Ambient.Value = outer;
    }
}
