using System.Collections.Frozen;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Inputs;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>The TLS mode of a database connection, with the same meaning as libpq's <c>sslmode</c>.</summary>
public enum TlsMode
{
    /// <summary>Never use TLS.</summary>
    Disable,

    /// <summary>Use TLS only if the server requires it.</summary>
    Allow,

    /// <summary>Use TLS if the server supports it.</summary>
    Prefer,

    /// <summary>Always use TLS, without verifying the server's certificate.</summary>
    Require,

    /// <summary>Always use TLS, and verify that a trusted CA signed the server's certificate.</summary>
    VerifyCa,

    /// <summary>Always use TLS, and verify both the CA and the host name in the server's certificate.</summary>
    VerifyFull,
}

/// <summary>The connection options in the query string of a database URL. Unsupported parameters are rejected rather than ignored.</summary>
public sealed record SqlUrlOptions
{
    /// <summary>The <c>sslrootcert</c> value that selects the system trust store.</summary>
    public const string SystemTrustStore = "system";

    private const int MaxConnectTimeoutSeconds = 1000;

    private static readonly FrozenDictionary<string, TlsMode> TlsModes = new Dictionary<string, TlsMode>
    {
        ["disable"] = TlsMode.Disable,
        ["allow"] = TlsMode.Allow,
        ["prefer"] = TlsMode.Prefer,
        ["require"] = TlsMode.Require,
        ["verify-ca"] = TlsMode.VerifyCa,
        ["verify-full"] = TlsMode.VerifyFull,
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>The <c>ssl-mode</c> values that MySQL's own clients use.</summary>
    private static readonly FrozenDictionary<string, TlsMode> MySqlTlsModes = new Dictionary<string, TlsMode>
    {
        ["disabled"] = TlsMode.Disable,
        ["preferred"] = TlsMode.Prefer,
        ["required"] = TlsMode.Require,
        ["verify_ca"] = TlsMode.VerifyCa,
        ["verify_identity"] = TlsMode.VerifyFull,
    }.ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    public TlsMode Tls { get; init; } = TlsMode.Prefer;

    /// <summary>Whether the URL names a TLS mode.</summary>
    public bool IsTlsChosen { get; init; }

    /// <summary>
    /// The file of CA certificates used to verify the server, or <see cref="SystemTrustStore"/>. Null also selects the system trust store.
    /// </summary>
    public string? RootCertificate { get; init; }

    /// <summary>Whether authentication must use TLS channel binding. If null, channel binding is used when the server supports it.</summary>
    public bool? RequiresChannelBinding { get; init; }

    /// <summary>The application name that the server shows for the connection.</summary>
    public string ApplicationName { get; init; } = "cavra";

    /// <summary>The connection timeout in seconds, or 0 to wait until the step times out.</summary>
    public int ConnectTimeoutSeconds { get; init; } = 15;

    /// <summary>Options for the database session, such as <c>-c search_path=app</c>.</summary>
    public string? ServerOptions { get; init; }

    /// <summary>
    /// Parses the query string of a database URL. If it is invalid, returns null and sets the error message. Values that contain templates
    /// are skipped.
    /// </summary>
    public static SqlUrlOptions? Parse(string url, SqlEngine engine, out string? problem)
    {
        problem = null;
        if (url.Contains('#', StringComparison.Ordinal) && !InputTemplateParser.HasTemplate(url))
            problem = "The URL contains #. Encode it as %23.";
        var options = new SqlUrlOptions();
        var names = new HashSet<string>(StringComparer.Ordinal);
        var start = url.IndexOf('?', StringComparison.Ordinal);
        foreach (var pair in start < 0 ? [] : url[(start + 1)..].Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (problem is not null)
                return null;
            var parts = pair.Split('=', 2);
            if (!names.Add(parts[0]))
                problem = $"{parts[0]} appears twice in the URL.";
            else if (parts.Length == 1 || !engine.UrlParameters.Contains(parts[0]))
                problem = FormatUnknownParameterError(parts[0], engine);
            else if (!InputTemplateParser.HasTemplate(parts[1]))
                options = options.WithParameter(parts[0], Uri.UnescapeDataString(parts[1]), ref problem);
        }

        if (problem is not null || (problem = options.ValidateTlsSettings()) is not null)
            return null;
        // As in libpq, specifying a root certificate upgrades `require` to `verify-ca`.
        return options is { Tls: TlsMode.Require, RootCertificate: not null } ? options with { Tls = TlsMode.VerifyCa } : options;
    }

    private static string FormatUnknownParameterError(string name, SqlEngine engine) => name is "password" or "sslpassword"
        ? "The URL must not contain a password. Add a credential with env: DB_PASSWORD to the step."
        : $"The URL parameter {name} is not supported. Supported parameters: {string.Join(", ", engine.UrlParameters)}.";

    private SqlUrlOptions WithParameter(string name, string value, ref string? problem)
    {
        switch (name)
        {
            case "sslmode" when TlsModes.TryGetValue(value, out var mode):
            case "ssl-mode" when MySqlTlsModes.TryGetValue(value, out mode):
                return this with { Tls = mode, IsTlsChosen = true };
            case "sslrootcert" or "ssl-ca" when value == SystemTrustStore || value.StartsWith('/'):
                return this with { RootCertificate = value };
            case "channel_binding" when value is "require" or "prefer" or "disable":
                return this with { RequiresChannelBinding = value == "prefer" ? null : value == "require" };
            case "application_name":
                return this with { ApplicationName = value };
            case "options":
                return this with { ServerOptions = value };
            case "connect_timeout"
                when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds <= MaxConnectTimeoutSeconds:
                return this with { ConnectTimeoutSeconds = seconds };
            default:
                problem = $"{name}={value} in the URL is invalid. Expected {DescribeExpectedValues(name)}.";
                return this;
        }
    }

    private static string DescribeExpectedValues(string name) => name switch
    {
        "sslmode" => string.Join(", ", TlsModes.Keys.Order()),
        "ssl-mode" => string.Join(", ", MySqlTlsModes.Keys.Select(mode => mode.ToUpperInvariant()).Order()),
        "connect_timeout" => $"a number of seconds up to {MaxConnectTimeoutSeconds}",
        "channel_binding" => "require, prefer or disable",
        _ => $"the absolute path of a file that the step can read, or {SystemTrustStore}",
    };

    /// <summary>
    /// Returns an error message if a CA certificate is set but TLS is optional. Specifying a CA implies that the server's certificate must
    /// be verified.
    /// </summary>
    private string? ValidateTlsSettings() => RootCertificate is not null && Tls < TlsMode.Require
        ? "A CA certificate in the URL requires sslmode=verify-full or sslmode=verify-ca."
        : null;
}
