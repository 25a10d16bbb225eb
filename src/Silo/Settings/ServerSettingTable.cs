using System.Net;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Silo.Settings;

/// <summary>The process settings that the silo and the API host share, in the order of the options page.</summary>
public static class ServerSettingTable
{
#pragma warning disable CS1591 // Each setting contains its own description.
    public static readonly Setting Data = new("DATA", DataDirectory.DefaultName, "a path",
        "The data directory: private PostgreSQL, keys, journals, dev.json.");
    public static readonly Setting Host = new("HOST", "", "1 to 64 small letters, digits and -",
        "Name of this process: its log is NAME.log, its dev.json dev-NAME.json. "
            + "Default: api, in a cluster the machine's name; cavra-silo: silo-MACHINE.");
    public static readonly Setting<IPAddress> ApiAddress = Setting.Address("API_ADDRESS", "an IP address of this machine; 0.0.0.0 for all of them",
        "Where the API listens, with plain HTTP. For other machines use a proxy that ends TLS, and your own issuer (CAVRA_JWKS).");
    public static readonly Setting<int> ApiPort = Setting.Number("API_PORT", 8080, 0, 65535,
        "Port of the API, or of a silo's health checks and metrics; 0 takes a free one, which dev.json names.");
    public static readonly Setting AgentCertificate = new("AGENT_TLS:CERT", "", "a path",
        "PEM of the certificate that workers see on the agent port and the gateway. Default: the installation's own CA signs one at each start.");
    public static readonly Setting AgentKey = new("AGENT_TLS:KEY", "", "a path", "PEM of its private key.");
    public static readonly Setting AgentAuthority = new("AGENT_TLS:CA", "", "a path",
        "PEM of the CA that signs workers' certificates (docs/guides/workers.md), instead of the installation's own.");
    public static readonly Setting AgentNames = new("AGENT_TLS:NAMES", "", "host names and addresses, separated by commas",
        "Further names in that certificate, when the installation's own CA signs it.");
    public static readonly Setting MetricsAddress = new("METRICS_ADDRESS", "", "an address and port such as 127.0.0.1:9464",
        "Serves /metrics here instead.");
    public static readonly Setting ClockOffset = new("CLOCK_OFFSET", "0s", "a duration such as 90s, +3h or -00:10:00",
        "Shifts the clock, for tests; development issuer only.");
    public static readonly Setting RedactionPatterns = new("REDACTION:PATTERNS", "", "a path",
        "File of further patterns to mask in output (docs/reference/redaction.md). Also for workers.");
    public static readonly Setting Jwks = new("JWKS", "", "a file or URL",
        "Keys of the JWT issuer. Default: the data directory's development issuer. Set it on silos too.");
#pragma warning restore CS1591

    /// <summary>All settings of this table.</summary>
    public static IReadOnlyList<Setting> All { get; } = Setting.In(typeof(ServerSettingTable));
}
