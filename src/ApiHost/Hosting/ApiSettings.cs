using System.Diagnostics.CodeAnalysis;
using System.Net;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Silo.Subjects;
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
    public IPAddress WorkerPortAddress { get; init; } = IPAddress.Loopback;

    /// <summary>The worker port's certificate, key and CA when the operator supplies them, or null to use the built-in worker CA.</summary>
    public WorkerTlsFiles? WorkerPortTls { get; init; }

    /// <summary>The hostnames and IP addresses that workers use to reach the worker port, in addition to the machine's own.</summary>
    public ImmutableArray<string> WorkerPortHostNames { get; init; } = [];

    /// <summary>The port that workers connect to, or 0 to pick a free port.</summary>
    public int WorkerPortNumber { get; init; }

    /// <summary>Whether admins can obtain worker certificates from the API.</summary>
    public bool AllowsWorkerEnrollment { get; init; }

    /// <summary>The tenant whose admins manage what all tenants share, or null for the installation's first tenant.</summary>
    public string? AdminTenant { get; init; }

    /// <summary>The users who are admins of <see cref="AdminTenant"/>, whatever roles their tokens contain.</summary>
    public ImmutableArray<string> NamedAdmins { get; init; } = [];

    /// <summary>Whether <see cref="NamedAdmins"/> also have the auditor role.</summary>
    public bool AreNamedAdminsAuditors { get; init; }

    /// <summary>The preset to activate in <see cref="AdminTenant"/> while that tenant is new, or null.</summary>
    public string? InitialPreset { get; init; }

    /// <summary>The API's HTTPS listener, or null if the API serves only plain HTTP.</summary>
    public ApiTlsListener? Tls { get; init; }

    /// <summary>The URL template for links to tickets, or null if none is configured.</summary>
    public string? TicketUrl { get; init; }

    /// <inheritdoc/>
    public override ImmutableArray<ListenerAddress> Listeners =>
    [
        .. base.Listeners, new(new IPEndPoint(WorkerPortAddress, WorkerPortNumber), HostSettings.WorkerPortAddress, HostSettings.WorkerPortNumber),
        .. Tls is null
            ? []
            : new ListenerAddress[] { new(new(Tls.Address ?? IPAddress.Any, Tls.Port), HostSettings.TlsAddress, HostSettings.TlsPort) },
    ];

    /// <summary>The required <c>iss</c> claim of tokens.</summary>
    public string Issuer { get; init; } = DevelopmentTokenIssuer.DefaultIssuer;

    /// <summary>The PEM certificates of additional CAs for the identity provider, or null to trust only the system's.</summary>
    public string? IssuerCaPem { get; init; }

    /// <summary>The accepted audiences. A token's <c>aud</c> claim must contain one of them.</summary>
    public ImmutableArray<string> Audiences { get; init; } = [DevelopmentTokenIssuer.DefaultAudience];

    /// <summary>The audience of tokens from the development issuer.</summary>
    public string PrimaryAudience => Audiences[0];

    /// <summary>The token claims that contain the user name, tenant and roles.</summary>
    public TokenClaimMapping Claims { get; init; } = TokenClaimMapping.Default;

    /// <summary>The console's client ID at the identity provider, or null if single sign-on is disabled.</summary>
    public string? ConsoleClientId { get; init; }

    /// <summary>The path of the file that contains the console's client secret, or null if the client has no secret.</summary>
    public string? ConsoleSecretFile { get; init; }

    /// <summary>The scopes that the console requests from the identity provider.</summary>
    public string ConsoleScope { get; init; } = "";

    /// <summary>The CLI's OAuth client, or null if CLI login is disabled.</summary>
    public CliLoginSettings? CliLogin { get; init; }

    /// <summary>The client IDs that users' AI agents use at the identity provider. Empty if AI agents cannot sign in.</summary>
    public ImmutableArray<string> AiAgentClientIds { get; init; } = [];

    /// <summary>Whether only the console, the CLI and <see cref="PersonClientIds"/> stand for people.</summary>
    public bool AreUnlistedClientsAiAgents { get; init; }

    /// <summary>The further clients at the identity provider that people use themselves.</summary>
    public ImmutableArray<string> PersonClientIds { get; init; } = [];

    /// <summary>The scopes that AI agents request from the identity provider.</summary>
    public string AiAgentScope { get; init; } = "";

    /// <summary>The URL at which users reach the console, if it differs from the address that this server listens on.</summary>
    public string? PublicUrl { get; init; }

    /// <summary>The path of <see cref="PublicUrl"/>, such as <c>/cavra</c>. Empty if the console is served at the root.</summary>
    public string PublicPath => Uri.TryCreate(PublicUrl, UriKind.Absolute, out var address) ? address.AbsolutePath.TrimEnd('/') : "";

    /// <summary>Whether a server that uses development tokens can listen on non-loopback addresses.</summary>
    public bool AllowRemoteDevelopmentTokens { get; init; }

    /// <summary>The number of local workers to write certificates for, from 0 to 64.</summary>
    public int LocalWorkerCount { get; init; }

    /// <summary>The maximum requests per second for each subject, from 1 to 1,000,000.</summary>
    public int RateLimit { get; init; }

    /// <summary>The maximum burst of requests for each subject, from 1 to 1,000,000.</summary>
    public int RateBurst { get; init; }

    /// <summary>The origins that can open WebSockets, in addition to the server's own origin.</summary>
    public ImmutableArray<string> AllowedOrigins { get; init; } = [];

    /// <summary>The proxy networks whose <c>X-Forwarded-*</c> headers are trusted.</summary>
    public ImmutableArray<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>The interval between pings to workers (<c>WORKERS:PING</c>). The channel is considered lost after three missed pings.</summary>
    public TimeSpan WorkerPingInterval { get; init; }

    /// <summary>The heartbeat interval that the server tells workers to use.</summary>
    public TimeSpan WorkerHeartbeatInterval { get; init; }

    /// <summary>How long a worker can be silent before it is considered offline. The server sends this value to workers.</summary>
    public TimeSpan WorkerOfflineTimeout { get; init; }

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
        || (Uri.TryCreate(PublicUrl, UriKind.Absolute, out var publicUri)
            && origin.GetLeftPart(UriPartial.Authority) == publicUri.GetLeftPart(UriPartial.Authority));

    /// <summary>Reads and validates the settings.</summary>
    /// <exception cref="SettingException">A setting is invalid. The message names the setting and describes the valid values.</exception>
    public static new ApiSettings Read(IConfiguration configuration, string currentDirectory)
    {
        var workers = SiloSettings.ReadWorkerTiming(configuration);
        var server = ServerSettings.Read(configuration, currentDirectory);
        var settings = new ApiSettings(server)
        {
            KeyFile = SiloSettingTable.KeyFile.GetText(configuration) is { } key ? Path.GetFullPath(key, currentDirectory) : null,
            WorkerPortAddress = HostSettings.WorkerPortAddress.GetValue(configuration),
            WorkerPortTls = WorkerTlsFiles.FromConfiguration(configuration, currentDirectory),
            WorkerPortHostNames = WorkerTlsFiles.ReadAlternativeNames(configuration),
            AllowsWorkerEnrollment = HostSettings.AllowWorkerEnrollment.GetValue(configuration),
            AdminTenant = HostSettings.AdminTenant.GetText(configuration) ?? (server.IsDevelopment ? DevelopmentUsers.Tenant : null),
            NamedAdmins = [.. ReadListSetting(configuration, HostSettings.NamedAdmins)],
            AreNamedAdminsAuditors = HostSettings.NamedAdminsAreAuditors.GetValue(configuration),
            InitialPreset = HostSettings.InitialPreset.GetText(configuration),
            Tls = ApiTlsListener.FromConfiguration(configuration, currentDirectory),
            WorkerPortNumber = HostSettings.WorkerPortNumber.GetValue(configuration),
            Issuer = HostSettings.Issuer.GetText(configuration)!,
            IssuerCaPem = ReadIssuerCa(configuration, currentDirectory),
            Audiences = [.. HostSettings.Audience.GetText(configuration)!.Split(',', StringSplitOptions.TrimEntries)],
            // The development issuer always uses the default claim names.
            Claims = server.IsDevelopment ? TokenClaimMapping.Default : ClaimSettingsReader.ReadClaimMap(configuration),
            ConsoleClientId = HostSettings.ConsoleClientId.GetText(configuration),
            ConsoleSecretFile = HostSettings.ConsoleSecretFile.GetText(configuration) is { } secret
                ? Path.GetFullPath(secret, currentDirectory)
                : null,
            TicketUrl = ReadTicketUrl(configuration),
            ConsoleScope = HostSettings.ConsoleScope.GetText(configuration)!,
            CliLogin = CliLoginSettings.FromConfiguration(configuration),
            AiAgentClientIds = [.. ReadListSetting(configuration, HostSettings.AiAgentClientIds)],
            AreUnlistedClientsAiAgents = HostSettings.UnlistedClientsAreAiAgents.GetValue(configuration),
            PersonClientIds = [.. ReadListSetting(configuration, HostSettings.PersonClientIds)],
            AiAgentScope = HostSettings.AiAgentScope.GetText(configuration)!,
            PublicUrl = SiloSettingTable.PublicUrl.GetText(configuration)?.TrimEnd('/'),
            AllowRemoteDevelopmentTokens = HostSettings.AllowRemoteDevelopmentTokens.GetValue(configuration),
            LocalWorkerCount = HostSettings.LocalWorkerCount.GetValue(configuration),
            RateLimit = HostSettings.RateLimit.GetValue(configuration),
            RateBurst = HostSettings.RateBurst.GetValue(configuration),
            AllowedOrigins = [.. ReadListSetting(configuration, HostSettings.AllowedOrigins)],
            TrustedProxies = [.. ReadListSetting(configuration, HostSettings.TrustedProxies).Select(ParseProxyNetwork)],
            WorkerPingInterval = workers.PingInterval,
            WorkerHeartbeatInterval = workers.HeartbeatInterval,
            WorkerOfflineTimeout = workers.OfflineTimeout,
            WorkerFailoverGrace = workers.FailoverGrace,
        };
        ValidateAuthentication(settings);
        ValidateInstallation(settings);
        return settings;
    }

    private static void ValidateBuiltInAccounts(ApiSettings settings)
    {
        var isSecure = Uri.TryCreate(settings.PublicUrl, UriKind.Absolute, out var url)
            && url is { Query: "", Fragment: "", UserInfo: "" } and ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true });
        if (!isSecure)
            throw new SettingException(SiloSettingTable.PublicUrl.VariableName, "must be the HTTPS URL at which people sign in to built-in accounts");
        if (settings.AdminTenant is null)
            throw new SettingException(HostSettings.AdminTenant.VariableName, "is missing: the first built-in accounts belong to that tenant");
    }

    private static void ValidateInstallation(ApiSettings settings)
    {
        if (settings is { HasBuiltInAccounts: true, Role: not ClusterRole.Worker }) ValidateBuiltInAccounts(settings);
        if (settings.InitialPreset is { } preset && !PolicyPresetCatalog.Names.Contains(preset))
            throw HostSettings.InitialPreset.CreateInvalidValueException(preset);
        if (settings.AdminTenant is null && (settings.InitialPreset is not null || !settings.NamedAdmins.IsEmpty))
            throw new SettingException(HostSettings.AdminTenant.VariableName, "is missing: CAVRA_ADMINS and CAVRA_INITIAL_PRESET apply to that tenant");
        if (settings is { Tls: { } tls, IsDevelopment: true, AllowRemoteDevelopmentTokens: false }
            && !IPAddress.IsLoopback(tls.Address ?? IPAddress.Any))
            throw new SettingException(
                HostSettings.TlsAddress.VariableName,
                $"must be a loopback address while the server uses development tokens. Set {ServerSettingTable.Jwks.VariableName} to your identity provider's keys");
    }

    private static void ValidateAuthentication(ApiSettings settings)
    {
        var needsIssuer = settings.ConsoleClientId is not null ? HostSettings.ConsoleClientId
            : settings.CliLogin is not null ? HostSettings.CliClientId
            : settings.AiAgentClientIds.IsEmpty ? null : HostSettings.AiAgentClientIds;
        if (
            needsIssuer is not null
            && (
                settings.Jwks is null
                || !Uri.TryCreate(settings.Issuer, UriKind.Absolute, out var issuer)
                || issuer.Scheme is not ("https" or "http")
            )
        )
            throw new SettingException(
                needsIssuer.VariableName,
                $"requires an identity provider: set {HostSettings.Issuer.VariableName} to its issuer URL and {ServerSettingTable.Jwks.VariableName} to "
                    + "the location of its signing keys"
            );
        if (settings.ConsoleSecretFile is { } file && !File.Exists(file))
            throw new SettingException(HostSettings.ConsoleSecretFile.VariableName, $"refers to {file}, which does not exist");
        // Development tokens are stored in a file and the API uses plain HTTP, so listening on a network requires an explicit opt-in.
        if (
            !IPAddress.IsLoopback(settings.ApiAddress)
            && settings is { IsDevelopment: true, AllowRemoteDevelopmentTokens: false, Role: not ClusterRole.Worker }
        )
            throw new SettingException(
                ServerSettingTable.ApiAddress.VariableName,
                $"is {settings.ApiAddress}, which other machines can reach, but the server uses development tokens. "
                    + $"Set {ServerSettingTable.Jwks.VariableName} to your identity provider's keys, "
                    + $"or set {HostSettings.AllowRemoteDevelopmentTokens.VariableName}=true if the port is on a private network that only you can reach"
            );
    }

    private static string? ReadIssuerCa(IConfiguration configuration, string currentDirectory)
    {
        if (HostSettings.IssuerCa.GetText(configuration) is not { } file) return null;
        try
        {
            return CertificateChainValidator.ReadCaFile(Path.GetFullPath(file, currentDirectory));
        }
        catch (InvalidDataException e)
        {
            throw new SettingException(HostSettings.IssuerCa.VariableName, $"refers to {file}, which {e.Message}");
        }
    }

    private static string[] ReadListSetting(IConfiguration configuration, Setting setting) =>
        (setting.GetText(configuration) ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static IPNetwork ParseProxyNetwork(string text) =>
        IPAddress.TryParse(text, out var address) ? new IPNetwork(address, address.GetAddressBytes().Length * 8)
        : IPNetwork.TryParse(text, out var network) ? network
        : throw HostSettings.TrustedProxies.CreateInvalidValueException(text);

    private static string? ReadTicketUrl(IConfiguration configuration)
    {
        if (HostSettings.TicketUrl.GetText(configuration) is not { Length: > 0 } text) return null;
        return text.Contains("{ticket}", StringComparison.Ordinal) && Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url.Scheme is "http" or "https"
            ? text
            : throw HostSettings.TicketUrl.CreateInvalidValueException(text);
    }
}
