using System.Net;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Silo.Settings;

/// <summary>The process settings that the silo and the API host share, in the order of the options page.</summary>
public static class ServerSettingTable
{
    public static readonly Setting Data = new("DATA", DataDirectory.DefaultName, "a path",
        "Data directory for the built-in PostgreSQL database, keys, journals and dev.json.");
    public static readonly Setting ServerName = new("HOST", "", "1 to 64 lowercase letters, digits and hyphens",
        "Name of this process, used in the file names NAME.log and dev-NAME.json. Default: 'api' on a single server, the machine name in a "
            + "cluster, or silo-MACHINE for cavra-silo.");
    public static readonly Setting<IPAddress> ApiAddress = Setting.DefineIPAddress(
        "API_ADDRESS", "an IP address of this machine, or 0.0.0.0 for all interfaces",
        "Address that the API listens on (plain HTTP). For remote access, use a TLS-terminating proxy and your own identity provider (CAVRA_JWKS).");
    public static readonly Setting<int> ApiPort = Setting.DefineInteger("API_PORT", 8080, 0, 65535,
        "Port for the API, or for a silo's health checks and metrics. If 0, the server selects a free port and writes it to dev.json.");
    public static readonly Setting WorkerTlsCertificate = new("AGENT_TLS:CERT", "", "a path",
        "Server certificate (PEM) presented to workers on the worker port and the silo gateway port. Default: issued by the built-in CA at each start.");
    public static readonly Setting WorkerTlsKey = new(
        "AGENT_TLS:KEY", "", "a path", "Private key (PEM) for the server certificate presented to workers.");
    public static readonly Setting WorkerTlsAuthority = new("AGENT_TLS:CA", "", "a path",
        "CA certificate (PEM) that signs worker certificates (docs/guides/workers.md). Default: the built-in CA.");
    public static readonly Setting WorkerTlsNames = new("AGENT_TLS:NAMES", "", "a comma-separated list of hostnames and IP addresses",
        "Additional subject alternative names for the server certificate that the built-in CA issues.");
    public static readonly Setting MetricsAddress = new("METRICS_ADDRESS", "", "an address and port such as 127.0.0.1:9464",
        "Serve /metrics on this address instead of the API port.");
    public static readonly Setting ClockOffset = new("CLOCK_OFFSET", "0s", "a duration of at most 366 days, such as 90s, +3h or -00:10:00",
        "Clock offset for testing. Only allowed with the development identity provider.");
    public static readonly Setting RedactionPatterns = new("REDACTION:PATTERNS", "", "a path",
        "File with additional patterns to mask in output (docs/reference/redaction.md). Also applies to workers.");
    public static readonly Setting Jwks = new("JWKS", "", "a file or URL",
        "The identity provider's JWT signing keys. Set the same value on every server, including those that run only `cavra-silo`. Default: the development identity provider in the data directory.");
    public static readonly Setting<bool> BuiltInAccounts = Setting.DefineBoolean("BUILT_IN_ACCOUNTS",
        "Lets people sign in with accounts that Cavra stores. Requires CAVRA_PUBLIC_URL and CAVRA_ADMIN_TENANT. Set the same value on every server.");

    /// <summary>All settings in this table, in declaration order.</summary>
    public static IReadOnlyList<Setting> All { get; } = Setting.GetDeclaredSettings(typeof(ServerSettingTable));
}
