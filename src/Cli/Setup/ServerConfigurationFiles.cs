using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Reads the files in <c>/etc/cavra</c> and merges the answers into them. Nothing is written before a save method is called.</summary>
internal sealed class ServerConfigurationFiles
{
    private const string SubjectSetting = "CAVRA_CLAIMS__SUBJECT";
    private const string ClusterSection = "Cluster";
    private const UnixFileMode SecretMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
    private const UnixFileMode PublicMode = SecretMode | UnixFileMode.OtherRead;
    private const UnixFileMode FolderMode = PublicMode | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
    private readonly string _folder;
    private readonly Func<string, Task> _shareWithServer;
    private readonly JsonObject _settings;
    private readonly IReadOnlyDictionary<string, string>? _contents;

    /// <param name="shareWithServer">Gives a file to the server's group.</param>
    internal ServerConfigurationFiles(string folder, Func<string, Task> shareWithServer, IReadOnlyDictionary<string, string>? contents = null)
    {
        _contents = contents;
        (_folder, _shareWithServer) = (folder, shareWithServer);
        Host = new(Read("host.env") ?? "");
        State = new(Read("setup.state") ?? "# What `cavra setup` last chose. It keeps the settings in host.env that differ from these.\n");
        _settings = ParseSettings(Read("settings.json") ?? "{}");
        if (Host["CAVRA_ISSUER"] == "https://login.example" && Host["CAVRA_JWKS"] == "https://login.example/keys")
        {
            // These are the placeholders of the package's template.
            Host["CAVRA_ISSUER"] = Host["CAVRA_JWKS"] = null;
            if (Host["CAVRA_CONSOLE__CLIENT_ID"] == "cavra-console") Host["CAVRA_CONSOLE__CLIENT_ID"] = null;
            if (Host["CAVRA_CLI__CLIENT_ID"] == "cavra-cli") Host["CAVRA_CLI__CLIENT_ID"] = null;
            if (Host["CAVRA_PUBLIC_URL"] == "https://cavra.example") Host["CAVRA_PUBLIC_URL"] = Host["CAVRA_API__TRUSTED_PROXIES"] = null;
            if (Host["CAVRA_AGENT_TLS__NAMES"] == "cavra.example") Host["CAVRA_AGENT_TLS__NAMES"] = null;
        }

        IsManual = (State["PROVIDER"] ?? FirstAdmins) is null && (Host["CAVRA_ISSUER"] ?? Database) is not null;
    }

    /// <summary>The server's settings in <c>host.env</c>.</summary>
    internal EnvironmentFile Host { get; }

    /// <summary>The progress of setup, and the settings that it derived from the answers.</summary>
    internal EnvironmentFile State { get; }

    /// <summary>Whether someone configured this server without setup.</summary>
    internal bool IsManual { get; }

    internal bool IsClustered => Host["CAVRA_CLUSTER__MEMBERSHIP"] is not (null or "none");

    internal bool HasProvider => (Host["CAVRA_ISSUER"] ?? Host["CAVRA_JWKS"]) is not null;

    internal bool HasBuiltInAccounts => bool.TryParse(Host["CAVRA_BUILT_IN_ACCOUNTS"], out var isEnabled) && isEnabled;

    /// <summary>Whether no way to sign in has been configured yet.</summary>
    internal bool IsNew => !HasProvider && !HasBuiltInAccounts;

    /// <summary>The choice to repeat if the first admins are invited again.</summary>
    internal bool IsTeamOfTwo
    {
        get => State["TEAM_OF_TWO"] == "yes";
        set => State["TEAM_OF_TWO"] = value ? "yes" : null;
    }

    /// <summary>The comma-separated names that setup was asked to invite.</summary>
    internal string? FirstAdmins
    {
        get => State["FIRST_ADMINS"];
        set => State["FIRST_ADMINS"] = value;
    }

    internal string? Database =>
        Host["CAVRA_DATABASE"] ?? (_settings[nameof(Database)]?.ToString() is { Length: > 0 } connectionString ? connectionString : null);

    internal string? Tenant => Host["CAVRA_ADMIN_TENANT"] ?? Host["CAVRA_CLAIMS__DEFAULT_TENANT"];

    /// <summary>The name in the server's own certificate.</summary>
    internal string? HostName => State["HOST_NAME"] ?? PublicUrl?.IdnHost;

    /// <summary>The public URL, unless it is the server's own name and HTTPS port.</summary>
    internal string? ProxyUrl => PublicUrl is not { Scheme: "https" } url || (url.IdnHost, url.Port, url.AbsolutePath) == (HostName, HttpsPort, "/")
        ? null
        : Host["CAVRA_PUBLIC_URL"]!.TrimEnd('/');

    internal int HttpsPort => ReadPort("CAVRA_API_TLS__PORT", 443);

    internal int[] ClusterPorts => [ReadPort("CAVRA_CLUSTER__SILO_PORT", 11111), ReadPort("CAVRA_CLUSTER__GATEWAY_PORT", 30000)];

    internal string? Redis => Host["CAVRA_CLUSTER__REDIS"] ?? _settings[ClusterSection]?[nameof(Redis)]?.ToString();

    internal int HttpPort => ReadPort("CAVRA_API_PORT", 8080);

    internal int WorkerPort => ReadPort("CAVRA_AGENT_PORT", 8443);

    internal string CertificatePath => GetPath("tls/server.pem");

    /// <summary>The file with the private CAs that clients need for the server and the identity provider.</summary>
    internal string ClientCaPath => GetPath("tls/ca.crt");

    private Uri? PublicUrl => Uri.TryCreate(Host["CAVRA_PUBLIC_URL"], UriKind.Absolute, out var url) ? url : null;

    internal string GetPath(string name) => Path.Combine(_folder, name);

    /// <summary>Returns the contents of a file, or null if it does not exist. A relative path starts in the settings folder.</summary>
    internal string? Read(string? name)
    {
        if (name is null) return null;
        if (_contents is not null) return _contents.GetValueOrDefault(GetPath(name));
        return File.Exists(GetPath(name)) ? File.ReadAllText(GetPath(name)) : null;
    }

    /// <summary>Returns a digest of the files that the server reads only when it starts.</summary>
    internal string ComputeDigest() =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(Read("host.env") + Read("settings.json") + Read("tls/issuer-ca.crt"))));

    internal Task SaveStateAsync() => WriteAsync("setup.state", State.ToString(), SecretMode);

    internal Task SaveHostAsync() =>
        WriteAsync("host.env", Host.ToString(), File.Exists(GetPath("host.env")) ? File.GetUnixFileMode(GetPath("host.env")) : SecretMode);

    internal Task SaveRedisAsync(string connectionString)
    {
        (_settings[ClusterSection] ??= new JsonObject())[nameof(Redis)] = connectionString;
        return WriteAsync("settings.json", _settings.ToJsonString(new() { WriteIndented = true }) + "\n", SecretMode);
    }

    /// <summary>Writes a file and its folder. Only a certificate becomes readable by others than the server.</summary>
    internal Task SaveFileAsync(string name, string content)
    {
        var folder = Path.GetDirectoryName(GetPath(name))!;
        if (!Directory.Exists(folder)) File.SetUnixFileMode(Directory.CreateDirectory(folder).FullName, FolderMode);
        var isPublic = name.EndsWith(".crt", StringComparison.Ordinal) && !content.Contains("PRIVATE KEY", StringComparison.Ordinal);
        return WriteAsync(name, content, isPublic ? PublicMode : SecretMode);
    }

    /// <summary>Reads the folder again, or shows it as it would be with other contents, which are keyed by their full paths.</summary>
    internal ServerConfigurationFiles Reopen(IReadOnlyDictionary<string, string>? contents = null) => new(_folder, _shareWithServer, contents);

    internal async Task SaveDatabaseAsync(string connectionString)
    {
        if (connectionString == Database) return;
        await WriteAsync("settings.json", SetDatabase(connectionString), SecretMode);
    }

    /// <summary>Changes the database without saving, and returns the new content of <c>settings.json</c>.</summary>
    internal string SetDatabase(string connectionString)
    {
        _settings[nameof(Database)] = connectionString;
        Host["CAVRA_DATABASE"] = null;
        return _settings.ToJsonString(new() { WriteIndented = true }) + "\n";
    }

    /// <summary>Marks the installation as managed by setup, so that an interrupted run is not mistaken for a manual installation.</summary>
    internal Task BeginAsync(SetupAnswers answers)
    {
        // Treat every sign-in setting of a manual installation as hand-made, including those that it leaves unset.
        if (IsManual && Host["CAVRA_ISSUER"] is not null && answers.Provider is { } provider)
            foreach (var (name, value) in DeriveSettings(provider, answers.Tenant)) State[name] = value ?? "unset";
        State["PROVIDER"] = answers.Provider?.Profile.Kind;
        if (answers.Provider is null) FirstAdmins ??= string.Join(',', answers.Admins);
        IsTeamOfTwo = answers.IsTeamOfTwo;
        State["LOCAL_WORKER"] = answers.HasLocalWorker ? null : "no";
        State["ENVIRONMENTS"] = answers.Environments;
        return SaveStateAsync();
    }

    /// <summary>Writes the certificates and secrets, and then the settings that refer to them.</summary>
    /// <returns>The names of the hand-made settings that were kept.</returns>
    internal async Task<List<string>> SaveAnswersAsync(SetupAnswers answers)
    {
        if (IsNew) ApplyNewServerDefaults(answers);
        await SaveCertificatesAsync(answers);
        var kept = answers.Provider is { } provider ? await SaveProviderAsync(provider, answers.Tenant) : [];
        Host["CAVRA_DATA"] ??= "/var/lib/cavra-host";
        Host["CAVRA_PUBLIC_URL"] = answers.Address;
        State["HOST_NAME"] = answers.Url.IdnHost;
        Host["CAVRA_API_TLS__PORT"] = answers.Url.Port.ToString(CultureInfo.InvariantCulture);
        Host["CAVRA_AGENT_ADDRESS"] ??= "0.0.0.0";
        // Keep earlier names, because enrolled workers still connect to them.
        var names = (Host["CAVRA_AGENT_TLS__NAMES"] ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);
        Host["CAVRA_AGENT_TLS__NAMES"] = string.Join(',', names.Prepend(answers.Url.IdnHost).Distinct(StringComparer.Ordinal));
        Host["CAVRA_ADMIN_TENANT"] = answers.Tenant;
        if (answers.Provider is not null) Host["CAVRA_ADMINS"] = answers.Admins is [] ? null : string.Join(',', answers.Admins);
        Host["CAVRA_INITIAL_PRESET"] = answers.Preset;
        await SaveHostAsync();
        await SaveStateAsync();
        return kept;
    }

    // Only on a new server, whose admins its operator has just named. An operator who turns one off later keeps that choice.
    private void ApplyNewServerDefaults(SetupAnswers answers)
    {
        Host["CAVRA_API__WORKER_ENROLLMENT"] ??= "true";
        Host["CAVRA_ADMINS_ARE_AUDITORS"] ??= "true";
        if (answers.Provider is null) Host["CAVRA_BUILT_IN_ACCOUNTS"] = "true";
    }

    private async Task<List<string>> SaveProviderAsync(ProviderAnswers provider, string tenant)
    {
        var isNewIssuer = Host["CAVRA_ISSUER"] != provider.Profile.Issuer;
        if (isNewIssuer) Host["CAVRA_ISSUER_CA"] = Host["CAVRA_CONSOLE__CLIENT_SECRET_FILE"] = Host["CAVRA_CLI__PUBLIC_SECRET"] = null;
        if (provider.Profile.CaPem is { } ca && ca != Read(Host["CAVRA_ISSUER_CA"]))
        {
            await WriteAsync("tls/issuer-ca.crt", ca, PublicMode);
            Host["CAVRA_ISSUER_CA"] = GetPath("tls/issuer-ca.crt");
        }

        if (provider.ClientSecret is { } secret)
        {
            await WriteAsync("console-secret", secret, SecretMode);
            Host["CAVRA_CONSOLE__CLIENT_SECRET_FILE"] = GetPath("console-secret");
        }

        var kept = new List<string>();
        foreach (var (name, value) in DeriveSettings(provider, tenant))
        {
            if (isNewIssuer || Host[name] == State[name] || Host[name] == value)
            {
                Host[name] = State[name] = value;
            }
            else if (Host[name] is not null)
            {
                kept.Add(name);
            }
        }

        Host["CAVRA_ISSUER"] = provider.Profile.Issuer;
        Host["CAVRA_CONSOLE__CLIENT_ID"] = provider.ClientId;
        Host["CAVRA_CLI__CLIENT_ID"] = provider.CliClientId;
        Host["CAVRA_CLI__PUBLIC_SECRET"] = provider.CliSecret ?? Host["CAVRA_CLI__PUBLIC_SECRET"];
        return kept;
    }

    private Dictionary<string, string?> DeriveSettings(ProviderAnswers provider, string tenant)
    {
        var derived = provider.Profile.GetSettings(provider.ClientId, provider.CliClientId);
        // On-call schedules and accounts can already name people who have not signed in yet.
        if (provider.Profile.Kind == "entra" && Host["CAVRA_ISSUER"] == provider.Profile.Issuer && Host[SubjectSetting] == "preferred_username")
            derived[SubjectSetting] = Host[SubjectSetting];
        derived["CAVRA_JWKS"] = provider.Profile.JwksUrl;
        // No provider sends this claim unasked, so all users land in the tenant that has the workers and the policy.
        derived["CAVRA_CLAIMS__TENANT"] = "cavra_tenant";
        derived["CAVRA_CLAIMS__DEFAULT_TENANT"] = tenant;
        return derived;
    }

    private async Task SaveCertificatesAsync(SetupAnswers answers)
    {
        Directory.CreateDirectory(GetPath("tls"));
        File.SetUnixFileMode(GetPath("tls"), FolderMode);
        var isNewCertificate = answers.CertificatePem != ReadCertificateBundle();
        if (isNewCertificate || answers.CertificateSource is not null) await SaveRenewalHookAsync(answers.CertificateSource);
        if (isNewCertificate)
        {
            await WriteAsync(CertificatePath, answers.CertificatePem, SecretMode);
            Host["CAVRA_API_TLS__CERT"] = Host["CAVRA_API_TLS__KEY"] = null;
        }

        Host["CAVRA_API_TLS__CERT"] ??= CertificatePath;
        Host["CAVRA_API_TLS__KEY"] ??= CertificatePath;
        var clientCas = ServerCertificateBundle.ExportRoots(answers.CertificatePem) + answers.Provider?.Profile.CaPem;
        if (clientCas.Length > 0) await WriteAsync(ClientCaPath, clientCas, PublicMode);
        else File.Delete(ClientCaPath);
    }

    // The server cannot read certbot's private folder, so certbot has to deliver each renewal.
    private async Task SaveRenewalHookAsync(string? source)
    {
        var certbot = Path.GetFullPath(GetPath("../letsencrypt"));
        var hook = Path.Combine(certbot, "renewal-hooks/deploy/cavra-setup");
        var lineage = Path.GetDirectoryName(source);
        if (lineage is null || Path.GetDirectoryName(lineage) != Path.Combine(certbot, "live"))
        {
            if (File.Exists(hook)) File.Delete(hook);
            return;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(hook)!);
        var target = ShellQuoting.Quote(CertificatePath);
        await WriteAsync(hook, $"""
            #!/bin/sh
            # Written by `cavra setup`. The server loads the renewed certificate without a restart.
            [ "$RENEWED_LINEAGE" = {ShellQuoting.Quote(lineage)} ] && [ -f {target} ] || exit 0
            pem=$(cat "$RENEWED_LINEAGE/fullchain.pem" "$RENEWED_LINEAGE/privkey.pem") && printf '%s\n' "$pem" >{target}

            """, FolderMode);
    }

    private int ReadPort(string name, int fallback) =>
        Host[name] is not { } text ? fallback
        : ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port
        : throw CliFailureException.WithCode("settings_invalid", $"{name} in {GetPath("host.env")} must be a port, not '{text}'.", ExitCodes.Usage);

    /// <summary>Returns the current certificate chain and key, or null if there are none.</summary>
    internal string? ReadCertificateBundle()
    {
        var (certificate, key) = (Host["CAVRA_API_TLS__CERT"] ?? CertificatePath, Host["CAVRA_API_TLS__KEY"] ?? CertificatePath);
        return Read(certificate) is { } chain ? chain + (key == certificate ? "" : "\n" + Read(key)) : null;
    }

    private JsonObject ParseSettings(string text)
    {
        try
        {
            var options = new JsonDocumentOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };
            return JsonNode.Parse(text, new() { PropertyNameCaseInsensitive = true }, options) as JsonObject ?? throw new JsonException();
        }
        catch (JsonException e)
        {
            throw CliFailureException.WithCode(
                "settings_invalid",
                $"{GetPath("settings.json")}:{e.LineNumber + 1 ?? 1} is not a valid JSON object. Correct it first.", ExitCodes.Usage);
        }
    }

    // The file gets its final name only after it is on disk with its owner and mode, so the server never reads half of a change.
    private async Task WriteAsync(string name, string content, UnixFileMode mode)
    {
        var path = GetPath(name);
        var temporary = path + ".setup";
        File.Delete(temporary);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            Options = FileOptions.WriteThrough,
        };
        await using (var writer = new StreamWriter(temporary, options)) await writer.WriteAsync(content);
        await _shareWithServer(temporary);
        File.SetUnixFileMode(temporary, mode);
        File.Move(temporary, path, overwrite: true);
    }
}
