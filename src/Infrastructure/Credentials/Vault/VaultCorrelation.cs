namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// Provides the <c>X-Correlation-Id</c> header of Vault calls, which Vault writes to its audit log in clear text. The value is ambient
/// because VaultSharp has no per-request headers. Any client can send any value, so it helps to find a run but is not proof.
/// </summary>
public static class VaultCorrelation
{
    public const string HeaderName = "X-Correlation-Id";

    private const string Product = "cavra";
    private const int MaxValueLength = 600;
    private static readonly AsyncLocal<string?> Ambient = new();

    /// <summary>The correlation ID for calls made in the current async context.</summary>
    public static string Current => Ambient.Value ?? Product;

    /// <summary>Labels Vault calls with a step attempt until the returned scope is disposed.</summary>
    /// <param name="details">Additional fields, such as <c>worker</c>, <c>lease</c> or <c>host</c>.</param>
    public static IDisposable BeginStepScope(long sessionId, int step, int attempt, params (string Name, string Value)[] details) =>
        BeginScope([("run", FormatNumber(sessionId)), ("step", FormatNumber(step)), ("attempt", FormatNumber(attempt)), .. details]);

    /// <summary>
    /// Labels Vault calls that belong to no step with a purpose, such as <c>token-renewal</c>, until the returned scope is disposed.
    /// </summary>
    public static IDisposable BeginPurposeScope(string purpose) => BeginScope([("purpose", purpose)]);

    private static CorrelationScope BeginScope((string Name, string Value)[] fields)
    {
        var scope = new CorrelationScope(Ambient.Value);
        Ambient.Value = Product + string.Concat(fields.Select(field => $" {field.Name}={SanitizeFieldValue(field.Value)}"));
        return scope;
    }

    private static string FormatNumber(long number) => number.ToString(CultureInfo.InvariantCulture);

    // Header values must be ASCII, and spaces separate the fields, so replace all other characters.
    private static string SanitizeFieldValue(string value) => string.Concat(value.Take(MaxValueLength).Select(c => c is > ' ' and <= '~' ? c : '_'));

    private sealed class CorrelationScope(string? previousId) : IDisposable
    {
        public void Dispose() => Ambient.Value = previousId;
    }
}
