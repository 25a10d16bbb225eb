using System.Net;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>The definitions of the API server's settings, in the order of the reference documentation.</summary>
internal static class HostSettings
{
    public static readonly Setting<IPAddress> WorkerPortAddress = Setting.DefineIPAddress("AGENT_ADDRESS", ServerSettingTable.ApiAddress.Bounds,
        "Address on which the server listens for worker connections.");
    public static readonly Setting<int> WorkerPortNumber = Setting.DefineInteger("AGENT_PORT", 8443, 0, 65535,
        "Port for workers (mTLS). Use 0 to pick a free port.");
    public static readonly Setting TlsCertificate = new("API_TLS:CERT", "", "a path",
        "Certificate chain (PEM) with which the server also serves HTTPS. Renewed files apply without a restart.");
    public static readonly Setting TlsKey = new("API_TLS:KEY", "", "a path", "Private key (PEM) of that certificate.");
    public static readonly Setting TlsAddress = new("API_TLS:ADDRESS", "", "an IP address", "Address for HTTPS. Default: all addresses.");
    public static readonly Setting<int> TlsPort = Setting.DefineInteger("API_TLS:PORT", 443, 0, 65535, "Port for HTTPS.");
    public static readonly Setting<bool> AllowRemoteDevelopmentTokens = Setting.DefineBoolean("API:DEVELOPMENT_ISSUER_ANYWHERE",
        "Allows a server that uses development tokens to listen on non-loopback addresses, for example in a container.");
    public static readonly Setting<bool> AllowWorkerEnrollment = Setting.DefineBoolean("API:WORKER_ENROLLMENT",
        "Allows admins to enroll workers for their tenant in the console or through the API. Always allowed with the development identity provider.");
    public static readonly Setting AdminTenant = new("ADMIN_TENANT", "", "a tenant",
        "Tenant whose admins can change what all tenants share, such as global feature flags and shared workers. If unset, it is the installation's first tenant, or `demo` with development tokens.");
    public static readonly Setting NamedAdmins = new("ADMINS", "", "comma-separated email addresses, user names or subjects",
        "Users with the admin, operator and approver roles in CAVRA_ADMIN_TENANT (docs/guides/install.md).");
    public static readonly Setting<bool> NamedAdminsAreAuditors = Setting.DefineBoolean("ADMINS_ARE_AUDITORS",
        "Also gives CAVRA_ADMINS the auditor role, which reads the audit log and every team's runs.");
    public static readonly Setting InitialPreset = new("INITIAL_PRESET", "", "team or strict",
        "Policy preset to activate in CAVRA_ADMIN_TENANT while that tenant is new.");
    public static readonly Setting TicketUrl = new("CONSOLE:TICKET_URL", "", "HTTP or HTTPS URL that contains {ticket}",
        "URL of a ticket in your ticket system, such as https://example.atlassian.net/browse/{ticket}. The console links each run to its ticket.");
    public static readonly Setting<int> LocalWorkerCount = Setting.DefineInteger("WORKERS", 1, 0, 64, "Number of workers that `cavra up` starts.");
    public static readonly Setting Issuer = new("ISSUER", DevelopmentTokenIssuer.DefaultIssuer, "text", "Expected `iss` claim of tokens.");
    public static readonly Setting IssuerCa = new("ISSUER_CA", "", "a path",
        "PEM file with CA certificates that the server trusts for the identity provider, in addition to the system's.");
    public static readonly Setting Audience = new("AUDIENCE", DevelopmentTokenIssuer.DefaultAudience, "comma-separated strings",
        "Accepted audiences. A token's `aud` claim must contain one of them.");
    public static readonly Setting SubjectClaim = new("CLAIMS:SUBJECT", "sub", "a claim",
        "Claim that identifies the user (docs/guides/sign-in.md).");
    public static readonly Setting TenantClaim = new("CLAIMS:TENANT", "tenant", "a claim", "Claim that contains the tenant.");
    public static readonly Setting DefaultTenant = new("CLAIMS:DEFAULT_TENANT", "", "text",
        "Tenant for tokens that have no tenant claim. If unset, such tokens are rejected.");
    public static readonly Setting RolesClaim = new("CLAIMS:ROLES", "roles", "comma-separated claims",
        "Claims that contain roles and groups, such as realm_access.roles.");
    public static readonly Setting ViewerGroups = CreateRoleGroupsSetting("VIEWER");
    public static readonly Setting OperatorGroups = CreateRoleGroupsSetting("OPERATOR");
    public static readonly Setting ApproverGroups = CreateRoleGroupsSetting("APPROVER");
    public static readonly Setting AdminGroups = CreateRoleGroupsSetting("ADMIN");
    public static readonly Setting AuditorGroups = CreateRoleGroupsSetting("AUDITOR");
    public static readonly Setting ConsoleClientId = new("CONSOLE:CLIENT_ID", "", "text",
        "The console's client ID at the identity provider. Setting it enables single sign-on; otherwise, users sign in by pasting a token.");
    public static readonly Setting ConsoleSecretFile = new("CONSOLE:CLIENT_SECRET_FILE", "", "a path",
        "File that contains the console's client secret, if the identity provider requires one.");
    public static readonly Setting ConsoleScope = new("CONSOLE:SCOPE", "openid", "space-separated scopes",
        "Scopes that the console requests from the identity provider. The default also includes `email` or `profile` if the subject claim needs it.");
    public static readonly Setting CliClientId = new("CLI:CLIENT_ID", "", "text",
        "The CLI's client ID at the identity provider. Setting it enables `cavra login` (docs/guides/sign-in.md).");
    public static readonly Setting CliScope = new("CLI:SCOPE", "openid offline_access", "space-separated scopes",
        "Scopes that the CLI requests from the identity provider. The default is extended in the same way as the console's.");
    public static readonly Setting CliRedirectUri = new("CLI:REDIRECT_URI", "http://127.0.0.1/callback", "an http URL on 127.0.0.1 or localhost",
        "The CLI's redirect URI. If it has no port, the CLI uses a free one.");
    public static readonly Setting CliPrompt = new("CLI:PROMPT", "consent", "consent, login or select_account",
        "The OpenID Connect `prompt` parameter that the CLI sends. Some providers issue refresh tokens only with `consent`.");
    public static readonly Setting CliPublicSecret = new("CLI:PUBLIC_SECRET", "", "text",
        "The CLI's client secret, for a Google OAuth client of type Desktop app. Anyone who can reach the server can read this value, so never use a confidential client's secret.");
    public static readonly Setting AiAgentClientIds = new("AGENTS:CLIENTS", "", "comma-separated client IDs",
        "OAuth client IDs that AI agents use to sign in on behalf of users (docs/guides/ai-agents.md).");
    public static readonly Setting<bool> UnlistedClientsAreAiAgents = Setting.DefineBoolean("AGENTS:UNLISTED_CLIENTS",
        "Treats every OAuth client other than the console, the CLI and those in CAVRA_PERSON_CLIENTS as an AI agent.", defaultValue: true);
    public static readonly Setting PersonClientIds = new("PERSON_CLIENTS", "", "comma-separated client IDs",
        "OAuth clients other than the console and the CLI that people use themselves, and that can therefore approve.");
    public static readonly Setting AiAgentScope = new("AGENTS:SCOPE", "openid", "space-separated scopes",
        "Scopes that AI agents request from the identity provider.");
    public static readonly Setting<int> RateLimit = Setting.DefineInteger("API:RATE_LIMIT", 500, 1, 1_000_000,
        "Maximum requests per second for each user or service account. Excess requests get a 429 response.");
    public static readonly Setting<int> RateBurst = Setting.DefineInteger("API:BURST", 1000, 1, 1_000_000,
        "Maximum number of requests that each user or service account can send in a burst.");
    public static readonly Setting AllowedOrigins = new("API:ALLOWED_ORIGINS", "", "origins, separated by commas or spaces",
        "Origins allowed to open WebSockets, in addition to the server's own origin and CAVRA_PUBLIC_URL.");
    public static readonly Setting TrustedProxies = new("API:TRUSTED_PROXIES", "", "comma-separated IP addresses and networks such as 10.1.0.0/16",
        "Proxies whose X-Forwarded-For and X-Forwarded-Proto headers are trusted (docs/guides/install.md).");
    public static readonly Setting SandboxMac = new("SANDBOX:MAC", "", "available",
        "Allows prod-critical steps on a kernel without AppArmor. The CAVRA_SANDBOX__* settings also apply to workers.");
    public static readonly Setting SandboxUser = new("SANDBOX:UID", $"{WorkerAgentOptions.Default.StepUserId}", "an unused user ID",
        "User ID that steps run as when the worker runs as root.");
    public static readonly Setting SandboxNetwork = new("SANDBOX:NETWORK_ALLOW", "", "comma-separated networks such as 10.1.0.0/16",
        "Networks that steps can reach even though they are blocked by default (docs/reference/sandbox.md).");
    public static readonly Setting Runbooks = new("RUNBOOKS", "", "a path",
        "Folder of sample runbooks. Outside development, only rb-host-logins is loaded. Default: the packaged samples.");
    public static readonly Setting LogLevel = new("LOG_LEVEL", "INFO", "TRACE, DEBUG, INFO, WARN or ERROR",
        "Minimum log level. Workers also read this option.");
    public static readonly Setting LogStdout = new("LOG_STDOUT", "", "off", "Writes logs only to the log file.");

    /// <summary>All settings that the API server reads, including the shared server settings and the Vault settings.</summary>
    public static IReadOnlyList<Setting> All { get; } = [.. ServerSettingTable.All, .. Setting.GetDeclaredSettings(typeof(HostSettings)),
        .. VaultSettingDefinitions.All];

    private static Setting CreateRoleGroupsSetting(string role) => new($"ROLES:{role}", "",
        "groups, separated by commas (or by semicolons if the names contain commas)",
        $"Groups that have the {role.ToLowerInvariant()} role. If any CAVRA_ROLES__* option is set, roles are granted only through those options.");
}
