namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// Provides the <c>X-Correlation-Id</c> header of Vault calls, which Vault writes to its audit log in clear text. The value is ambient
/// because VaultSharp has no per-request headers. Any client can send any value, so it helps to find a run but is not proof.
/// </summary>
public static class VaultCorrelation
{
    public const string Header = "X-Correlation-Id";

    private const string Product = "cavra";
    private const int MaxValueLength = 600;
    private static readonly AsyncLocal<string?> Ambient = new();

    /// <summary>The correlation ID for calls made in the current async context.</summary>
    public static string Current => Ambient.Value ?? Product;

    /// <summary>Labels Vault calls with a step attempt until the returned scope is disposed.</summary>
    /// <param name="details">Additional fields, such as <c>worker</c>, <c>lease</c> or <c>host</c>.</param>
    public static IDisposable BeginStep(long run, int step, int attempt, params (string Name, string Value)[] details) =>
        Begin([("run", FormatNumber(run)), ("step", FormatNumber(step)), ("attempt", FormatNumber(attempt)), .. details]);

    /// <summary>
    /// Labels Vault calls that belong to no step with a purpose, such as <c>token-renewal</c>, until the returned scope is disposed.
    /// </summary>
    public static IDisposable BeginPurpose(string purpose) => Begin([("purpose", purpose)]);

    private static Scope Begin((string Name, string Value)[] fields)
    {
        var scope = new Scope(Ambient.Value);
        Ambient.Value = Product + string.Concat(fields.Select(field => $" {field.Name}={Sanitize(field.Value)}"));
        return scope;
    }

    private static string FormatNumber(long number) => number.ToString(CultureInfo.InvariantCulture);

    // Header values must be ASCII, and spaces separate the fields, so replace all other characters.
    private static string Sanitize(string value) => string.Concat(value.Take(MaxValueLength).Select(c => c is > ' ' and <= '~' ? c : '_'));

    private sealed class Scope(string? outer) : IDisposable
    {
        public void Dispose() => Ambient.Value = outer;
    }
}
