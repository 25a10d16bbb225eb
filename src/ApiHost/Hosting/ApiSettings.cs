using System.Diagnostics.CodeAnalysis;
using System.Net;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Silo.Workers;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>The API host's settings, read once at start. Names are those of the environment less the prefix <c>CAVRA_</c>.</summary>
internal sealed record ApiSettings : ServerSettings
{
    public ApiSettings()
    {
    }

    [SetsRequiredMembers]
    private ApiSettings(ServerSettings server)
        : base(server)
    {
    }

    /// <summary>File of the installation's key; null takes the data directory's.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Where the agents' ports listen.</summary>
    public IPAddress AgentAddress { get; init; } = IPAddress.Loopback;

    /// <summary>Certificate, key and worker CA of an installation with a CA of its own; null takes the installation's own.</summary>
    public AgentTls? AgentTls { get; init; }

    /// <summary>Names and addresses by which workers reach the agent port, beside the machine's own.</summary>
    public ImmutableArray<string> AgentNames { get; init; } = [];

    /// <summary>Port of the agents; 0 takes a free one.</summary>
    public int AgentPort { get; init; }

    /// <inheritdoc/>
    public override ImmutableArray<Listener> Listeners =>
        [.. base.Listeners, new(new IPEndPoint(AgentAddress, AgentPort), HostSettings.AgentAddress, HostSettings.AgentPort)];

    /// <summary>Claim <c>iss</c> that tokens must have.</summary>
    public string Issuer { get; init; } = DevelopmentIssuer.DefaultIssuer;

    /// <summary>Claim <c>aud</c>: tokens must have one of these.</summary>
    public ImmutableArray<string> Audiences { get; init; } = [DevelopmentIssuer.DefaultAudience];

    /// <summary>The one that the development issuer's tokens have.</summary>
    public string Audience => Audiences[0];

    /// <summary>Where the issuer's tokens say who somebody is.</summary>
    public ClaimMap Claims { get; init; } = ClaimMap.Default;

    /// <summary>The console's client id at the issuer; null when people cannot sign in there.</summary>
    public string? ConsoleClient { get; init; }

    /// <summary>File of its secret; null for a client without one.</summary>
    public string? ConsoleSecret { get; init; }

    /// <summary>The scopes that the console asks for.</summary>
    public string ConsoleScope { get; init; } = "";

    /// <summary>Clients at the issuer that are people's AI agents; empty where nobody can sign one in.</summary>
    public ImmutableArray<string> AgentClients { get; init; } = [];

    /// <summary>The scopes that they ask for.</summary>
    public string AgentScope { get; init; } = "";

    /// <summary>Where people reach the console, if that is not where this host listens.</summary>
    public string? PublicUrl { get; init; }

    /// <summary>The path of <see cref="PublicUrl"/>, such as <c>/cavra</c>; empty for the root.</summary>
    public string PublicPath => Uri.TryCreate(PublicUrl, UriKind.Absolute, out var address) ? address.AbsolutePath.TrimEnd('/') : "";

    /// <summary>Whether the development issuer may serve a host that listens beyond this machine.</summary>
    public bool DevelopmentAnywhere { get; init; }

    /// <summary>Local workers for which certificates are written, 0..64.</summary>
    public int LocalWorkers { get; init; }

    /// <summary>Requests per second and subject, 1..1,000,000.</summary>
    public int RateLimit { get; init; }

    /// <summary>Requests at once per subject, 1..1,000,000.</summary>
    public int RateBurst { get; init; }

    /// <summary>Origins besides the host's own that may open sockets.</summary>
    public ImmutableArray<string> AllowedOrigins { get; init; } = [];

    /// <summary>Proxies whose word on a request's origin counts.</summary>
    public ImmutableArray<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>Interval of pings to workers (<c>WORKERS:PING</c>); three missed lose the channel.</summary>
    public TimeSpan WorkerPing { get; init; }

    /// <summary>Heartbeat interval told to workers.</summary>
    public TimeSpan WorkerHeartbeat { get; init; }

    /// <summary>Silence after which a worker counts as offline, told to workers.</summary>
    public TimeSpan WorkerOfflineAfter { get; init; }

    /// <summary>How soon after a lost channel a worker's sessions may go to others, told to workers as their lease.</summary>
    public TimeSpan WorkerFailoverGrace { get; init; }

    /// <summary>
    /// Whether an origin is this installation's own: the host that the request was sent to, or the public address, which a proxy may have replaced by
    /// another.
    /// </summary>
    public bool IsOwnOrigin(Uri origin, HostString host) =>
        origin.Authority.Equals(host.Value, StringComparison.OrdinalIgnoreCase)
        || (Uri.TryCreate(PublicUrl, UriKind.Absolute, out var known)
            && origin.GetLeftPart(UriPartial.Authority) == known.GetLeftPart(UriPartial.Authority));

    /// <summary>Reads the settings.</summary>
    /// <exception cref="SettingException">One of them is wrong; the message names it and says what would be right.</exception>
    public static new ApiSettings Read(IConfiguration configuration, string currentDirectory)
    {
        var workers = SiloSettings.ReadWorkers(configuration);
        var server = ServerSettings.Read(configuration, currentDirectory);
        var settings = new ApiSettings(server)
        {
            KeyFile = SettingTable.KeyFile.Text(configuration) is { } key ? Path.GetFullPath(key, currentDirectory) : null,
            AgentAddress = HostSettings.AgentAddress.Value(configuration),
            AgentTls = AgentTls.Read(configuration, currentDirectory),
            AgentNames = AgentTls.ReadNames(configuration),
            AgentPort = HostSettings.AgentPort.Value(configuration),
            Issuer = HostSettings.Issuer.Text(configuration)!,
            Audiences = [.. HostSettings.Audience.Text(configuration)!.Split(',', StringSplitOptions.TrimEntries)],
            // The development issuer makes this API's own tokens.
            Claims = server.IsDevelopment ? ClaimMap.Default : ClaimSettings.Read(configuration),
            ConsoleClient = HostSettings.ConsoleClient.Text(configuration),
            ConsoleSecret = HostSettings.ConsoleSecret.Text(configuration) is { } secret ? Path.GetFullPath(secret, currentDirectory) : null,
            ConsoleScope = HostSettings.ConsoleScope.Text(configuration)!,
            AgentClients = [.. Parts(configuration, HostSettings.AgentClients)],
            AgentScope = HostSettings.AgentScope.Text(configuration)!,
            PublicUrl = SettingTable.PublicUrl.Text(configuration)?.TrimEnd('/'),
            DevelopmentAnywhere = HostSettings.DevelopmentAnywhere.Value(configuration),
            LocalWorkers = HostSettings.LocalWorkers.Value(configuration),
            RateLimit = HostSettings.RateLimit.Value(configuration),
            RateBurst = HostSettings.RateBurst.Value(configuration),
            AllowedOrigins = [.. Parts(configuration, HostSettings.AllowedOrigins)],
            TrustedProxies = [.. Parts(configuration, HostSettings.TrustedProxies).Select(Network)],
            WorkerPing = workers.Ping,
            WorkerHeartbeat = workers.Heartbeat,
            WorkerOfflineAfter = workers.OfflineAfter,
            WorkerFailoverGrace = workers.FailoverGrace,
        };
        var needsIssuer = settings.ConsoleClient is not null ? HostSettings.ConsoleClient
            : settings.AgentClients.IsEmpty ? null : HostSettings.AgentClients;
        if (
            needsIssuer is not null
            && (
                settings.IsDevelopment
                || !Uri.TryCreate(settings.Issuer, UriKind.Absolute, out var issuer)
                || issuer.Scheme is not ("https" or "http")
            )
        )
            throw new SettingException(
                needsIssuer.Variable,
                $"requires an identity provider: set {HostSettings.Issuer.Variable} to its issuer URL and {ServerSettingTable.Jwks.Variable} to "
                    + "the location of its signing keys"
            );
        if (settings.ConsoleSecret is { } file && !File.Exists(file))
            throw new SettingException(HostSettings.ConsoleSecret.Variable, $"refers to {file}, which does not exist");
        // Tokens of the development issuer lie in a file, and the API speaks plain HTTP: neither is for a network unless somebody says that he knows.
        if (
            !IPAddress.IsLoopback(settings.ApiAddress)
            && settings is { IsDevelopment: true, DevelopmentAnywhere: false, Role: not ClusterRole.Worker }
        )
            throw new SettingException(
                ServerSettingTable.ApiAddress.Variable,
                $"is {settings.ApiAddress}, which other machines can reach, but the server uses development tokens. "
                    + $"Set {ServerSettingTable.Jwks.Variable} to your identity provider's keys, "
                    + $"or set {HostSettings.DevelopmentAnywhere.Variable}=true if the port is on a private network that only you can reach"
            );
        return settings;
    }

    private static string[] Parts(IConfiguration configuration, Setting setting) =>
        (setting.Text(configuration) ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static IPNetwork Network(string text) =>
        IPAddress.TryParse(text, out var address) ? new IPNetwork(address, address.GetAddressBytes().Length * 8)
        : IPNetwork.TryParse(text, out var network) ? network
        : throw HostSettings.TrustedProxies.Wrong(text);
}
