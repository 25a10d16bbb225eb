using System.Net;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>The API host's own settings, in the order of the docs.</summary>
internal static class HostSettings
{
    public static readonly Setting<IPAddress> AgentAddress = Setting.Address("AGENT_ADDRESS", ServerSettingTable.ApiAddress.Bounds,
        "Where the port for workers listens.");
    public static readonly Setting<int> AgentPort = Setting.Number("AGENT_PORT", 8443, 0, 65535, "Port for workers (mTLS); 0 takes a free one.");
    public static readonly Setting<bool> DevelopmentAnywhere = Setting.Flag("API:DEVELOPMENT_ISSUER_ANYWHERE",
        "Lets a host with the development issuer listen beyond loopback, e.g. in a container.");
    public static readonly Setting<int> LocalWorkers = Setting.Number("WORKERS", 1, 0, 64, "Workers that `cavra up` starts.");
    public static readonly Setting Issuer = new("ISSUER", DevelopmentIssuer.DefaultIssuer, "text", "The claim `iss` of tokens.");
    public static readonly Setting Audience = new("AUDIENCE", DevelopmentIssuer.DefaultAudience, "text; several separated by commas",
        "Tokens need one of these in `aud`.");
    public static readonly Setting SubjectClaim = new("CLAIMS:SUBJECT", "sub", "a claim",
        "The claim that identifies a person (docs/guides/identity-providers.md).");
    public static readonly Setting TenantClaim = new("CLAIMS:TENANT", "tenant", "a claim", "The claim of the tenant.");
    public static readonly Setting DefaultTenant = new("CLAIMS:DEFAULT_TENANT", "", "text",
        "The tenant of tokens without that claim, which are refused otherwise.");
    public static readonly Setting RolesClaim = new("CLAIMS:ROLES", "roles", "claims, separated by commas",
        "The claims of roles and groups, e.g. realm_access.roles.");
    public static readonly Setting ViewerGroups = Groups("VIEWER");
    public static readonly Setting OperatorGroups = Groups("OPERATOR");
    public static readonly Setting ApproverGroups = Groups("APPROVER");
    public static readonly Setting AdminGroups = Groups("ADMIN");
    public static readonly Setting AuditorGroups = Groups("AUDITOR");
    public static readonly Setting ConsoleClient = new("CONSOLE:CLIENT_ID", "", "text",
        "The console's client id at the issuer, where people then sign in. Default: they paste a token.");
    public static readonly Setting ConsoleSecret = new("CONSOLE:CLIENT_SECRET_FILE", "", "a path",
        "File of the console's client secret, if the issuer wants one.");
    public static readonly Setting ConsoleScope = new("CONSOLE:SCOPE", "openid", "scopes, separated by blanks",
        "What the console requests from the issuer.");
    public static readonly Setting AgentClients = new("AGENTS:CLIENTS", "", "client ids, separated by commas",
        "Client ids at the issuer through which people sign their AI agents in (docs/guides/ai-agents.md).");
    public static readonly Setting AgentScope = new("AGENTS:SCOPE", "openid", "scopes, separated by blanks",
        "What AI agents request from the issuer.");
    public static readonly Setting<int> RateLimit = Setting.Number("API:RATE_LIMIT", 500, 1, 1_000_000,
        "Requests a second for one person or account; more get 429.");
    public static readonly Setting<int> RateBurst = Setting.Number("API:BURST", 1000, 1, 1_000_000, "Requests at once for one person or account.");
    public static readonly Setting AllowedOrigins = new("API:ALLOWED_ORIGINS", "", "origins, separated by commas or blanks",
        "Further origins that may open sockets, besides the host's and CAVRA_PUBLIC_URL.");
    public static readonly Setting TrustedProxies = new("API:TRUSTED_PROXIES", "", "addresses and networks such as 10.1.0.0/16, separated by commas",
        "Proxies whose X-Forwarded-For and X-Forwarded-Proto count (docs/guides/install.md).");
    public static readonly Setting SandboxMac = new("SANDBOX:MAC", "", "available",
        "Accepts a kernel without AppArmor for prod-critical. This and the next two are also for workers.");
    public static readonly Setting SandboxUser = new("SANDBOX:UID", $"{AgentOptions.Default.StepUserId}", "a number that is nobody's",
        "The user of steps under a worker of root.");
    public static readonly Setting SandboxNetwork = new("SANDBOX:NETWORK_ALLOW", "", "networks such as 10.1.0.0/16, separated by commas",
        "Networks that steps may reach although they are refused by default (docs/reference/sandbox.md).");
    public static readonly Setting Runbooks = new("RUNBOOKS", "", "a path",
        "Folder of the sample runbooks of a development installation. Default: those of the source tree.");
    public static readonly Setting LogLevel = new("LOG_LEVEL", "INFO", "TRACE, DEBUG, INFO, WARN or ERROR",
        "Lowest level that is logged. Also for workers.");
    public static readonly Setting LogStdout = new("LOG_STDOUT", "", "off", "Logs to the file only.");

    /// <summary>All of them.</summary>
    public static IReadOnlyList<Setting> All { get; } = [.. ServerSettingTable.All, .. Setting.In(typeof(HostSettings)), .. VaultSettings.All];

    private static Setting Groups(string role) => new($"ROLES:{role}", "", "groups, separated by commas, or by semicolons where names have commas",
        $"Groups with the role {role.ToLowerInvariant()}. If one of these five is set, roles come from them alone.");
}
