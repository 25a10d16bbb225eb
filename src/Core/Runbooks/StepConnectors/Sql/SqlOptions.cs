using System.Collections.Frozen;
using Cavra.Actors.Runbooks.Inputs;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>How a connection is encrypted, with the meaning that libpq gives <c>sslmode</c>.</summary>
public enum TlsMode
{
    /// <summary>Never.</summary>
    Disable,

    /// <summary>Only if the server insists.</summary>
    Allow,

    /// <summary>If the server can.</summary>
    Prefer,

    /// <summary>Always, without a check of the server's certificate.</summary>
    Require,

    /// <summary>Always, and an authority that is trusted signed the server's certificate.</summary>
    VerifyCa,

    /// <summary>Also, the certificate names the host.</summary>
    VerifyFull,
}

/// <summary>What stands behind the question mark of a database's address. Each parameter counts, or is refused by name.</summary>
public sealed record SqlOptions
{
    /// <summary>Value of <c>sslrootcert</c> that means the authorities which the system trusts.</summary>
    public const string SystemAuthorities = "system";

    private const int MostConnectSeconds = 1000;

    private static readonly FrozenDictionary<string, TlsMode> TlsModes = new Dictionary<string, TlsMode>
    {
        ["disable"] = TlsMode.Disable,
        ["allow"] = TlsMode.Allow,
        ["prefer"] = TlsMode.Prefer,
        ["require"] = TlsMode.Require,
        ["verify-ca"] = TlsMode.VerifyCa,
        ["verify-full"] = TlsMode.VerifyFull,
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>As MySQL's own clients write it.</summary>
    private static readonly FrozenDictionary<string, TlsMode> MySqlTlsModes = new Dictionary<string, TlsMode>
    {
        ["disabled"] = TlsMode.Disable,
        ["preferred"] = TlsMode.Prefer,
        ["required"] = TlsMode.Require,
        ["verify_ca"] = TlsMode.VerifyCa,
        ["verify_identity"] = TlsMode.VerifyFull,
    }.ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    private static readonly string[] OfPostgres = ["sslmode", "sslrootcert", "channel_binding", "application_name", "connect_timeout", "options"];
    private static readonly string[] OfMySql = ["sslmode", "ssl-mode", "sslrootcert", "ssl-ca", "application_name", "connect_timeout"];

    /// <summary>How the connection is encrypted.</summary>
    public TlsMode Tls { get; init; } = TlsMode.Prefer;

    /// <summary>File with the authorities that may sign the server's certificate, or <see cref="SystemAuthorities"/>; null: the system's.</summary>
    public string? RootCertificate { get; init; }

    /// <summary>Whether the password must be bound to the encrypted connection; null: if the server can.</summary>
    public bool? BindsChannel { get; init; }

    /// <summary>Name by which the server shows the session.</summary>
    public string ApplicationName { get; init; } = "cavra";

    /// <summary>Seconds to connect in; 0: as long as the step may take.</summary>
    public int ConnectSeconds { get; init; } = 15;

    /// <summary>Options for the server's session, such as <c>-c search_path=app</c>.</summary>
    public string? ServerOptions { get; init; }

    /// <summary>Reads the parameters of an address; null with a problem in words. Values that inputs will fill are not looked at.</summary>
    public static SqlOptions? Read(string address, bool isPostgres, out string? problem)
    {
        problem = null;
        if (address.Contains('#', StringComparison.Ordinal) && !InputTemplate.HasTemplate(address))
            problem = "The URL contains #. Encode it as %23.";
        var options = new SqlOptions();
        var names = new HashSet<string>(StringComparer.Ordinal);
        var start = address.IndexOf('?', StringComparison.Ordinal);
        foreach (var pair in start < 0 ? [] : address[(start + 1)..].Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (problem is not null)
                return null;
            var parts = pair.Split('=', 2);
            if (!names.Add(parts[0]))
                problem = $"{parts[0]} appears twice in the URL.";
            else if (parts.Length == 1 || !(isPostgres ? OfPostgres : OfMySql).Contains(parts[0]))
                problem = Unknown(parts[0], isPostgres);
            else if (!InputTemplate.HasTemplate(parts[1]))
                options = options.With(parts[0], Uri.UnescapeDataString(parts[1]), ref problem);
        }

        if (problem is not null || (problem = options.Contradiction()) is not null)
            return null;
        // As in libpq, an authority is there to be looked at.
        return options is { Tls: TlsMode.Require, RootCertificate: not null } ? options with { Tls = TlsMode.VerifyCa } : options;
    }

    private static string Unknown(string name, bool isPostgres) => name is "password" or "sslpassword"
        ? "The URL must not contain a password. Add a credential with env: DB_PASSWORD to the step."
        : $"The URL parameter {name} is not supported. Supported parameters: {string.Join(", ", isPostgres ? OfPostgres : OfMySql)}.";

    private SqlOptions With(string name, string value, ref string? problem)
    {
        switch (name)
        {
            case "sslmode" when TlsModes.TryGetValue(value, out var mode):
            case "ssl-mode" when MySqlTlsModes.TryGetValue(value, out mode):
                return this with { Tls = mode };
            case "sslrootcert" or "ssl-ca" when value == SystemAuthorities || value.StartsWith('/'):
                return this with { RootCertificate = value };
            case "channel_binding" when value is "require" or "prefer" or "disable":
                return this with { BindsChannel = value == "prefer" ? null : value == "require" };
            case "application_name":
                return this with { ApplicationName = value };
            case "options":
                return this with { ServerOptions = value };
            case "connect_timeout"
                when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds <= MostConnectSeconds:
                return this with { ConnectSeconds = seconds };
            default:
                problem = $"{name}={value} in the URL is invalid. Expected {Expected(name)}.";
                return this;
        }
    }

    private static string Expected(string name) => name switch
    {
        "sslmode" => string.Join(", ", TlsModes.Keys.Order()),
        "ssl-mode" => string.Join(", ", MySqlTlsModes.Keys.Select(mode => mode.ToUpperInvariant()).Order()),
        "connect_timeout" => $"a number of seconds up to {MostConnectSeconds}",
        "channel_binding" => "require, prefer or disable",
        _ => $"the absolute path of a file that the step can read, or {SystemAuthorities}",
    };

    /// <summary>Who names an authority wants the server's certificate to be verified: the connection must not go without TLS.</summary>
    private string? Contradiction() => RootCertificate is not null && Tls < TlsMode.Require
        ? "A CA certificate in the URL requires sslmode=verify-full or sslmode=verify-ca."
        : null;
}
