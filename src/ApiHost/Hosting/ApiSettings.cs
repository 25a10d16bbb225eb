using System.Diagnostics.CodeAnalysis;
using System.Net;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Silo.Workers;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// The API server's settings, read once at startup. Each configuration key is the environment variable name without the <c>CAVRA_</c>
/// prefix.
/// </summary>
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

    /// <summary>The path of the instance's encryption key file, or null to use the key in the data directory.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The IP address that the worker port listens on.</summary>
    public IPAddress AgentAddress { get; init; } = IPAddress.Loopback;

    /// <summary>The worker port's certificate, key and CA when the operator supplies them, or null to use the built-in worker CA.</summary>
    public AgentTls? AgentTls { get; init; }

    /// <summary>The hostnames and IP addresses that workers use to reach the worker port, in addition to the machine's own.</summary>
    public ImmutableArray<string> AgentNames { get; init; } = [];

    /// <summary>The port that workers connect to, or 0 to pick a free port.</summary>
    public int AgentPort { get; init; }

    /// <inheritdoc/>
    public override ImmutableArray<Listener> Listeners =>
        [.. base.Listeners, new(new IPEndPoint(AgentAddress, AgentPort), HostSettings.AgentAddress, HostSettings.AgentPort)];

    /// <summary>The required <c>iss</c> claim of tokens.</summary>
    public string Issuer { get; init; } = DevelopmentIssuer.DefaultIssuer;

    /// <summary>The accepted audiences. A token's <c>aud</c> claim must contain one of them.</summary>
    public ImmutableArray<string> Audiences { get; init; } = [DevelopmentIssuer.DefaultAudience];

    /// <summary>The audience of tokens from the development issuer.</summary>
    public string Audience => Audiences[0];

    /// <summary>The token claims that contain the user name, tenant and roles.</summary>
    public ClaimMap Claims { get; init; } = ClaimMap.Default;

    /// <summary>The console's client ID at the identity provider, or null if single sign-on is disabled.</summary>
    public string? ConsoleClient { get; init; }

    /// <summary>The path of the file that contains the console's client secret, or null if the client has no secret.</summary>
    public string? ConsoleSecret { get; init; }

    /// <summary>The scopes that the console requests from the identity provider.</summary>
    public string ConsoleScope { get; init; } = "";

    /// <summary>The client IDs that users' AI agents use at the identity provider. Empty if AI agents cannot sign in.</summary>
    public ImmutableArray<string> AgentClients { get; init; } = [];

    /// <summary>The scopes that AI agents request from the identity provider.</summary>
    public string AgentScope { get; init; } = "";

    /// <summary>The URL at which users reach the console, if it differs from the address that this server listens on.</summary>
    public string? PublicUrl { get; init; }

    /// <summary>The path of <see cref="PublicUrl"/>, such as <c>/cavra</c>. Empty if the console is served at the root.</summary>
    public string PublicPath => Uri.TryCreate(PublicUrl, UriKind.Absolute, out var address) ? address.AbsolutePath.TrimEnd('/') : "";

    /// <summary>Whether a server that uses development tokens can listen on non-loopback addresses.</summary>
    public bool DevelopmentAnywhere { get; init; }

    /// <summary>The number of local workers to write certificates for, from 0 to 64.</summary>
    public int LocalWorkers { get; init; }

    /// <summary>The maximum requests per second for each subject, from 1 to 1,000,000.</summary>
    public int RateLimit { get; init; }

    /// <summary>The maximum burst of requests for each subject, from 1 to 1,000,000.</summary>
    public int RateBurst { get; init; }

    /// <summary>The origins that can open WebSockets, in addition to the server's own origin.</summary>
    public ImmutableArray<string> AllowedOrigins { get; init; } = [];

    /// <summary>The proxy networks whose <c>X-Forwarded-*</c> headers are trusted.</summary>
    public ImmutableArray<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>The interval between pings to workers (<c>WORKERS:PING</c>). The channel is considered lost after three missed pings.</summary>
    public TimeSpan WorkerPing { get; init; }

    /// <summary>The heartbeat interval that the server tells workers to use.</summary>
    public TimeSpan WorkerHeartbeat { get; init; }

    /// <summary>How long a worker can be silent before it is considered offline. The server sends this value to workers.</summary>
    public TimeSpan WorkerOfflineAfter { get; init; }

    /// <summary>
    /// How long after a worker loses its channel its sessions can be reassigned. The server sends this value to workers as their lease
    /// duration.
    /// </summary>
    public TimeSpan WorkerFailoverGrace { get; init; }

    /// <summary>
    /// Returns true if the origin matches the request's <c>Host</c> header or the public URL. Both are accepted because a proxy can rewrite
    /// the <c>Host</c> header.
    /// </summary>
    public bool IsOwnOrigin(Uri origin, HostString host) =>
        origin.Authority.Equals(host.Value, StringComparison.OrdinalIgnoreCase)
        || (Uri.TryCreate(PublicUrl, UriKind.Absolute, out var known)
            && origin.GetLeftPart(UriPartial.Authority) == known.GetLeftPart(UriPartial.Authority));

    /// <summary>Reads and validates the settings.</summary>
    /// <exception cref="SettingException">A setting is invalid. The message names the setting and describes the valid values.</exception>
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
            // The development issuer always uses the default claim names.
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
        // Development tokens are stored in a file and the API uses plain HTTP, so listening on a network requires an explicit opt-in.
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
