using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Vault;
using Npgsql;

namespace Cavra.Actors.SystemTests.Credentials;

/// <summary>
/// An installation with real processes, a known secret in the sealed store, and a real Vault. Its tests use
/// <see cref="RealVaultFactAttribute"/>.
/// </summary>
public sealed class VaultInstallationFixture : IAsyncLifetime
{
    public const string Name = "credentials";
    public const string LocalValue = "planted-local-8f3a91c2";
    public const string KvValue = "planted-kv-77b0e6d4";
    private readonly List<string> _plantedSecrets = [LocalValue, KvValue];
    private string _rawAuditLog = "";

    internal RealVaultFixture Vault { get; private set; } = null!;

    /// <summary>The Vault role of <c>cred-db</c>. It is unique, because all tests share the PostgreSQL server and its users.</summary>
    internal string DatabaseRole { get; } = "r" + Guid.NewGuid().ToString("N")[..7];

    /// <summary>The database in which Vault creates users.</summary>
    internal TestDatabase Target { get; private set; } = null!;

    /// <summary>The receiver of the server's and the worker's trace spans.</summary>
    internal OtlpReceiver Traces { get; private set; } = null!;

    internal RunningInstallation Installation { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    /// <summary>All secret values that must not appear in any output or storage.</summary>
    internal IEnumerable<string> PlantedSecrets => _plantedSecrets.Concat(File.ReadAllText(_rawAuditLog).Split('\n')[..^1]
        .Select(line => JsonNode.Parse(line)!["response"])
        .SelectMany(response => new[] { (string?)response?["data"]?["password"], (string?)response?["auth"]?["client_token"] })
        .OfType<string>().Where(value => value.Length > 0).Distinct());

    public async ValueTask InitializeAsync()
    {
        if (VaultProcess.SkipReason is not null) return;
        var settings = await SetUpVaultAsync();
        Traces = await OtlpReceiver.StartAsync();
        var environment = new Dictionary<string, string>(Traces.ExporterVariables)
        {
            ["CAVRA_TRACES__GRAIN_CALLS"] = "true",
            ["CAVRA_WORKERS__PING"] = "1s",
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["CAVRA_WORKERS__FAILOVER_GRACE"] = "2s",
        };
        foreach (var (name, value) in settings) environment["CAVRA_VAULT__" + name] = value!;
        Installation = await RunningInstallation.StartAsync(workerCount: 1, environment: environment);
        Client = new RetryingSessionClient(Installation);
        await PutCredentialAsync("cred-local?scope=dev", LocalValue);
        await PutCredentialAsync("cred-kv?scope=dev&source=vault_kv&vault_mount=secret&vault_path=app/db&vault_field=password");
        await PutCredentialAsync("cred-db?scope=dev&source=vault_database&vault_mount=database&vault_path=" + DatabaseRole);
    }

    public async ValueTask DisposeAsync()
    {
        if (VaultProcess.SkipReason is not null) return;
        Client.Dispose();
        await Installation.DisposeAsync();
        await Vault.DisposeAsync();
        await Traces.DisposeAsync();
        await Target.DisposeAsync();
    }

    internal async Task<byte[]> DownloadAsAuditorAsync(string path)
    {
        using var auditor = Installation.CreateClient("auditor");
        return await auditor.GetByteArrayAsync(new Uri(path, UriKind.Relative));
    }

    /// <summary>Asserts that neither the token nor the database user of a ledger row exists.</summary>
    internal async Task AssertLeaseRevokedAsync(JsonNode lease)
    {
        (await Vault.ListKeysAsync("auth/token/accessors")).ShouldNotContain((string)lease["vault_accessor"]!);
        (await ListDatabaseUsersAsync()).ShouldBeEmpty();
    }

    /// <summary>The users that Vault has created for <c>cred-db</c>.</summary>
    internal Task<IReadOnlyList<string>> ListDatabaseUsersAsync() =>
        Target.ReadFirstColumnAsync($"SELECT rolname::text FROM pg_roles WHERE rolname LIKE 'v-approle-{DatabaseRole}-%'");

    internal async Task<JsonNode> GetLeaseLedgerAsync(long session)
    {
        using var auditor = Installation.CreateClient("auditor");
        return JsonNode.Parse(await auditor.GetStringAsync(new Uri($"/api/v1/credentials/leases?session_id={session}", UriKind.Relative)))!;
    }

    /// <summary>Returns everything that the event WebSocket sends for a session, from its first event to its end.</summary>
    internal Task<string> ReadEventSocketAsync(long session) => ReadEventSocketAsync(Installation, session);

    internal static async Task<string> ReadEventSocketAsync(RunningInstallation installation, long session)
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", "Bearer " + installation.Dev.Tokens["operator"]);
        await socket.ConnectAsync(
            new UriBuilder(new Uri(new Uri(installation.Dev.Api), $"/ws/executions/{session}")) { Scheme = "ws" }.Uri,
            CancellationToken.None
        );
        var received = new StringBuilder();
        var buffer = new byte[1 << 16];
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (await socket.ReceiveAsync(buffer.AsMemory(), timeout.Token) is { MessageType: not WebSocketMessageType.Close } part)
            received.Append(Encoding.UTF8.GetString(buffer, 0, part.Count));
        return received.ToString();
    }

    /// <summary>Returns the concatenated text of all files in the session's evidence bundle.</summary>
    internal Task<string> ReadEvidenceTextAsync(long session) => ReadEvidenceTextAsync(Installation, session);

    internal static async Task<string> ReadEvidenceTextAsync(RunningInstallation installation, long session)
    {
        using var auditor = installation.CreateClient("auditor");
        await using var zip = new ZipArchive(
            new MemoryStream(await auditor.GetByteArrayAsync(new Uri($"/api/v1/executions/{session}/evidence", UriKind.Relative)))
        );
        var text = new StringBuilder();
        foreach (var member in zip.Entries)
        {
            using var reader = new StreamReader(await member.OpenAsync());
            text.Append(await reader.ReadToEndAsync());
        }

        return text.ToString();
    }

    /// <summary>Returns every row of every table as text.</summary>
    internal Task<string> DumpDatabaseAsync() => DumpDatabaseAsync(Installation);

    internal static async Task<string> DumpDatabaseAsync(RunningInstallation installation)
    {
        await using var source = NpgsqlDataSource.Create(installation.Dev.Database);
        var tables = new List<string>();
        await using (
            var names = await source
                .CreateCommand(
                    "SELECT quote_ident(schemaname) || '.' || quote_ident(tablename) FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')"
                )
                .ExecuteReaderAsync()
        )
            while (await names.ReadAsync())
                tables.Add(names.GetString(0));
        tables.Count.ShouldBeGreaterThan(10);
        var text = new StringBuilder();
        foreach (var table in tables)
        {
            await using var rows = await source.CreateCommand($"SELECT t::text FROM {table} t").ExecuteReaderAsync();
            while (await rows.ReadAsync()) text.Append(rows.GetString(0)).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>Returns the files in the data directory, including logs, journals and database files, that contain the value.</summary>
    internal List<string> FindFilesContaining(string value) => FindFilesContaining(Installation, value);

    internal static List<string> FindFilesContaining(RunningInstallation installation, string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        var found = new List<string>();
        foreach (
            var file in Directory.EnumerateFiles(
                installation.Data.Root,
                "*",
                new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }
            )
        )
        {
            try
            {
                if (File.ReadAllBytes(file).AsSpan().IndexOf(bytes) >= 0) found.Add(file);
            }
            catch (IOException)
            {
                // The running database deleted the file.
            }
        }

        return found;
    }

    /// <summary>Returns the <c>/proc</c> files of processes outside step sandboxes whose arguments or environment contain the value.</summary>
    internal static List<string> FindProcessesExposing(string value)
    {
        var ownPidNamespace = new FileInfo("/proc/self/ns/pid").LinkTarget;
        var bytes = Encoding.UTF8.GetBytes(value);
        var found = new List<string>();
        foreach (var process in Directory.EnumerateDirectories("/proc").Where(p => int.TryParse(Path.GetFileName(p), out _)))
        {
            try
            {
                if (new FileInfo(process + "/ns/pid").LinkTarget != ownPidNamespace) continue;
                foreach (var file in new[] { "environ", "cmdline" })
                    if (File.ReadAllBytes($"{process}/{file}").AsSpan().IndexOf(bytes) >= 0) found.Add($"{process}/{file}");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The process has exited.
            }
        }

        return found;
    }

    private async Task PutCredentialAsync(string path, string value = "")
    {
        using var admin = Installation.CreateClient("admin");
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(value))
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") },
        };
        using var response = await admin.PutAsync(new Uri("/api/v1/credentials/" + path, UriKind.Relative), body);
        response.StatusCode.ShouldBe(HttpStatusCode.Created, await response.Content.ReadAsStringAsync());
    }

    private async Task<Dictionary<string, string?>> SetUpVaultAsync()
    {
        (Vault, Target) = (await RealVaultFixture.StartAsync(), await TestDatabase.CreateAsync(migrated: false));
        await Vault.PutKvSecretAsync("secret", "app/db", "password", KvValue);
        await Vault.CreateDatabaseRoleAsync(Target, DatabaseRole);
        await Vault.WriteAsRootAsync("sys/config/auditing/request-headers/traceparent", new { hmac = false });
        var mayRevoke = RealVaultFixture.CreatePolicyRule("sys/leases/revoke", "update");
        var settings = await Vault.CreateAppRoleAsync(
            mayRevoke + RealVaultFixture.CreatePolicyRule("secret/data/app/db", "read") + RealVaultFixture.CreatePolicyRule("team/shop/db", "read")
            + RealVaultFixture.CreatePolicyRule("database/creds/*", "read") + RealVaultFixture.CreatePolicyRule("secret/data/app/ssh", "read"));
        var revoker = await Vault.CreateTokenAsync(mayRevoke + RealVaultFixture.CreatePolicyRule("auth/token/revoke-accessor", "update"));
        var signer = await Vault.EnableSshAsync();
        settings["REVOKER_TOKEN_FILE"] = Vault.WriteTempFile(revoker);
        (settings["SSH_TOKEN_FILE"], settings["SSH_ROLE"]) = (Vault.WriteTempFile(signer), "ssh/cavra");
        _plantedSecrets.AddRange([revoker, signer, (await File.ReadAllTextAsync(settings["SECRET_ID_FILE"]!)).Trim()]);
        // The raw audit log lets the tests see the passwords and tokens that Vault generates.
        _rawAuditLog = Vault.WriteTempFile("");
        await Vault.WriteAsRootAsync("sys/audit/raw", new { type = "file", options = new { file_path = _rawAuditLog, log_raw = "true" } });
        return settings;
    }
}

/// <summary>Shares one Vault installation among all credential tests.</summary>
[CollectionDefinition(VaultInstallationFixture.Name)]
public sealed class CredentialCollection : ICollectionFixture<VaultInstallationFixture>;
