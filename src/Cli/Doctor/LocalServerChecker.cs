using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Setup.Joining;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Installation.Network;

namespace Cavra.Actors.Cli.Doctor;

/// <summary>Checks the packaged server and what it depends on. It reads the settings files, so it needs no login and no running server.</summary>
internal sealed class LocalServerChecker(ServerSettingsFiles settings, CancellationToken cancellationToken)
{
    internal const string ReadinessCheck = "readiness";

    private const string LogCommand = "sudo journalctl -u cavra-host -n 20  # shows the cause";
    private const string PostgresFolder = "/var/lib/postgresql";
    private const int MaxResponseBytes = 1 << 20;
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(20);

    internal static async Task<List<DiagnosticCheck>> RunChecksAsync(string settingsFolder, CancellationToken cancellationToken)
    {
        try
        {
            var settings = ServerSettingsFiles.FromDirectory(settingsFolder);
            return settings.Variables is null ? [] : await new LocalServerChecker(settings, cancellationToken).CheckAllAsync();
        }
        catch (UnauthorizedAccessException)
        {
            return [new("server", DiagnosticStatus.Skipped, "only root can check the database, identity provider and disk without a login")];
        }
        catch (Exception error) when (error is CliFailureException or IOException or UriFormatException)
        {
            return [new("settings", DiagnosticStatus.Failed, error.Message, $"sudoedit {settingsFolder}/host.env {settingsFolder}/settings.json")];
        }
    }

    private async Task<List<DiagnosticCheck>> CheckAllAsync()
    {
        var (readiness, databaseState) = await CheckReadinessAsync();
        List<DiagnosticCheck> checks = [readiness, CheckDisk(settings.GetValue("DATA") ?? BackupLocations.PackageData)];
        if (settings.Database is { } connectionString)
        {
            var database = DatabaseClient.FromConnectionString(AdminPrograms.CreateRunner(cancellationToken, CheckTimeout), connectionString);
            checks.Add(await CheckDatabaseAsync(database, databaseState));
            if (!checks[^1].IsProblem) checks.AddRange([await CheckBackupAsync(database), .. await CheckRestoreAsync(database)]);
            if (database.IsLocal && Directory.Exists(PostgresFolder)) checks.Add(CheckDisk(PostgresFolder));
        }

        if (settings.GetValue("CLUSTER__MEMBERSHIP") == "redis" && settings.GetValue("CLUSTER__REDIS") is { } redis
            && !await JoinChecks.CanReachRedisAsync(redis, cancellationToken))
            checks.Add(new("membership", DiagnosticStatus.Failed, "cannot connect to Redis", "sudo systemctl restart redis-server  # on its machine"));
        if (!readiness.IsProblem && settings.GetValue("PUBLIC_URL") is { } url)
            checks.Add(await PublicUrlChecker.CheckAsync(url.TrimEnd('/'), settings.GetValue("API_TLS__CERT"), cancellationToken));
        if (settings.GetValue("JWKS") is { } source) checks.Add(await CheckProviderAsync(source));
        return checks;
    }

    private static DiagnosticCheck CheckDisk(string folder) => DiskSpaceChecker.Check(folder, DiskSpaceChecker.MinServerBytes, isForRoot: false);

    private async Task<(DiagnosticCheck Check, string? DatabaseState)> CheckReadinessAsync()
    {
        const string name = ReadinessCheck;
        var address = settings.GetValue("API_ADDRESS");
        if (address is null or "0.0.0.0" or "::") address = "127.0.0.1";
        var port = ushort.TryParse(settings.GetValue("API_PORT"), CultureInfo.InvariantCulture, out var configured) ? configured : 8080;
        if (port == 0) return (new(name, DiagnosticStatus.Skipped, "the server has no fixed port"), null);
        var url = new UriBuilder(Uri.UriSchemeHttp, address, port, "/readyz").Uri;
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var http = CreateClient(handler);
        try
        {
            using var response = await http.GetAsync(url, cancellationToken);
            var body = JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken)) as JsonObject ?? [];
            var check = response.IsSuccessStatusCode
                ? DiagnosticCheck.ForSuccess(name, "the server is ready")
                : new(name, DiagnosticStatus.Failed, $"the server is not ready: {body["detail"]}", LogCommand);
            return (check, (body["checks"] as JsonObject)?["database"]?.ToString());
        }
        catch (Exception error) when (IsReadFailure(error))
        {
            return (new(name, DiagnosticStatus.Failed, $"cannot read {url}: {error.Message}", LogCommand), null);
        }
    }

    /// <param name="state">What the server says about its database, or null if it does not respond.</param>
    private static async Task<DiagnosticCheck> CheckDatabaseAsync(DatabaseClient database, string? state)
    {
        const string name = "database";
        if (state == "ok") return DiagnosticCheck.ForSuccess(name, "accepts the server's writes");
        // The server's public response omits the cause.
        if (await database.FindConnectionProblemAsync() is not { } problem)
            return state is null ? DiagnosticCheck.ForSuccess(name, "accepts connections") : new(name, DiagnosticStatus.Failed, state, LogCommand);
        return new(name, DiagnosticStatus.Failed, problem, database.IsLocal
            ? "sudo systemctl restart postgresql  # if it is down; otherwise check Database in /etc/cavra/settings.json"
            : "sudoedit /etc/cavra/settings.json  # if PostgreSQL is running, check Database");
    }

    private static async Task<DiagnosticCheck> CheckBackupAsync(DatabaseClient database)
    {
        const string name = "backup";
        try
        {
            return await database.FindMissingDumpVersionAsync() is { } version
                ? new(name, DiagnosticStatus.Warning, $"`cavra backup` needs pg_dump {version} or later", $"sudo apt install postgresql-client-{version}")
                : await BackupLog.CheckAgeAsync(database);
        }
        catch (CliFailureException error)
        {
            return new(name, DiagnosticStatus.Warning, $"`cavra backup` cannot connect: {error.Message}", "sudo apt install postgresql-client");
        }
    }

    private static async Task<DiagnosticCheck[]> CheckRestoreAsync(DatabaseClient database)
    {
        try
        {
            return await RestoreConfirmer.CheckAsync(database) is { } waiting ? [waiting] : [];
        }
        catch (CliFailureException)
        {
            // The backup check reports that psql cannot connect.
            return [];
        }
    }

    private async Task<DiagnosticCheck> CheckProviderAsync(string source)
    {
        const string name = "identity_provider";
        const string fix = "sudo cavra break-glass login --help  # to work during an outage; otherwise check CAVRA_JWKS in /etc/cavra/host.env";
        try
        {
            var document = JsonNode.Parse(await ReadKeysAsync(source)) as JsonObject;
            return document?["keys"] is JsonArray { Count: > 0 }
                ? DiagnosticCheck.ForSuccess(name, "its signing keys can be read")
                : new(name, DiagnosticStatus.Failed, "CAVRA_JWKS contains no signing keys", fix);
        }
        catch (Exception error) when (IsReadFailure(error))
        {
            return new(name, DiagnosticStatus.Failed, $"cannot read the signing keys: {error.GetBaseException().Message}", fix);
        }
    }

    private async Task<string> ReadKeysAsync(string source)
    {
        if (!Uri.TryCreate(source, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            return await File.ReadAllTextAsync(source, cancellationToken);
        var variables = new EnvironmentFile(settings.Variables ?? "");
        var proxy = HttpsProxySettings.Parse(HttpsProxySettings.FindUrl(url, name => variables[name]));
        var authority = settings.GetValue("ISSUER_CA") is { } file ? CertificateChainValidator.ReadCaFile(file) : null;
        using var handler = new SocketsHttpHandler { Proxy = proxy, SslOptions = CertificateChainValidator.CreateAdditionalOptions(authority) };
        using var http = CreateClient(handler);
        return await http.GetStringAsync(url, cancellationToken);
    }

    private static HttpClient CreateClient(SocketsHttpHandler handler) =>
        new(handler, disposeHandler: false) { Timeout = CheckTimeout, MaxResponseContentBufferSize = MaxResponseBytes };

    private bool IsReadFailure(Exception error) => !cancellationToken.IsCancellationRequested
        && error is HttpRequestException or OperationCanceledException or JsonException or IOException or InvalidDataException;
}
