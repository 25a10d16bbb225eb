using System.Diagnostics;
using System.Security.Cryptography;
using Cavra.Actors.Operations;
using Cavra.Actors.Storage.LocalServer;
using Cavra.Actors.Storage.Schema;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>
/// A PostgreSQL server that all test processes of a working copy share. The first process starts it, and a watchdog stops it one minute
/// after the last process exits. Durability is off for speed: a power failure can lose data, but a killed process cannot.
/// </summary>
internal sealed class SharedPostgresServer
{
    private static readonly Lock InstanceLock = new();
    private static Task<SharedPostgresServer>? instance;
    private static Task<SharedPostgresServer>? newerInstance;
    private readonly PrivatePostgresCluster _cluster;
    private readonly string _template;

    private SharedPostgresServer(PrivatePostgresCluster cluster, string template)
    {
        _cluster = cluster;
        _template = template;
    }

    internal static Task<SharedPostgresServer> GetOrStartAsync()
    {
        lock (InstanceLock) return instance ??= Task.Run(StartSharedServerAsync);
    }

    /// <summary>
    /// Returns a server with a newer PostgreSQL version than the installed one. The server is private to this process, because tests create
    /// and drop its roles.
    /// </summary>
    internal static Task<SharedPostgresServer> GetNewerVersionAsync()
    {
        lock (InstanceLock) return newerInstance ??= Task.Run(StartNewerVersionAsync);
    }

    internal string GetConnectionString(string role, string database) => _cluster.GetConnectionString(role, database);

    internal async Task CreateDatabaseAsync(string name, bool migrated)
        => await ExecuteSqlAsync($"CREATE DATABASE {name} TEMPLATE {(migrated ? _template : "template0")}");

    internal async Task DropDatabaseAsync(string name) => await ExecuteSqlAsync($"DROP DATABASE IF EXISTS {name} WITH (FORCE)");

    internal async Task ExecuteSqlAsync(string statement)
    {
        await using var connection = await OpenConnectionAsync();
#pragma warning disable CA2100 // Names made here.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync();
    }

    private static async Task<SharedPostgresServer> StartSharedServerAsync()
    {
        var directory = Path.Combine(Path.GetTempPath(), "cavra-tests-" + GetWorkingCopyKey());
        using var fileLock = await FileLock.AcquireAsync(directory + ".lock");
        var shared = await StartInDirectoryAsync(directory, binaryDirectory: null);
        await shared.EnsureTemplateAsync();
        return shared;
    }

    private static async Task<SharedPostgresServer> StartNewerVersionAsync()
    {
        var directory = Path.Combine(Path.GetTempPath(), $"cavra-tests-{GetWorkingCopyKey()}-{Environment.ProcessId}");
        Directory.CreateDirectory(directory);
        return await StartInDirectoryAsync(directory, await NewerPostgresInstaller.InstallAsync(directory));
    }

    private static async Task<SharedPostgresServer> StartInDirectoryAsync(string directory, string? binaryDirectory)
    {
        Directory.CreateDirectory(Path.Combine(directory, "users"));
        await File.WriteAllTextAsync(Path.Combine(directory, "users", $"{Environment.ProcessId}"), "");
        var options = new PrivatePostgresOptions
        {
            DataDirectory = directory,
            IsShared = true,
            IsDurable = false,
            MaxConnections = 400,
            BinaryDirectory = binaryDirectory,
        };
        var cluster = await PrivatePostgresCluster.StartAsync(options, NullLogger.Instance, TimeProvider.System);
        if (!cluster.WasAdopted) StartWatchdog(directory, cluster.Home);
        return new SharedPostgresServer(cluster, "template_" + SchemaMigrator.Fingerprint);
    }

    private async Task EnsureTemplateAsync()
    {
        await using var connection = await OpenConnectionAsync();
        await using var existsQuery = new NpgsqlCommand("SELECT 1 FROM pg_database WHERE datname = $1", connection);
        existsQuery.Parameters.Add(new() { Value = _template });
        if (await existsQuery.ExecuteScalarAsync() is not null) return;
        // Build the template under a temporary name and then rename it, so that an incomplete template is never used.
        await ExecuteSqlAsync("DROP DATABASE IF EXISTS template_draft WITH (FORCE)");
        await ExecuteSqlAsync("CREATE DATABASE template_draft TEMPLATE template0");
        var draft = GetConnectionString("cavra_owner", "template_draft") + ";Pooling=false";
        await SchemaMigrator.ApplyMigrationsAsync(draft, NullLogger.Instance, CancellationToken.None);
        // Set the newest format level, as the first server does on an empty database.
        await using (var source = NpgsqlDataSource.Create(draft))
        await using (var command = source.CreateCommand($"UPDATE installation SET format_level = {FormatLevel.Newest}"))
            await command.ExecuteNonQueryAsync();
        await ExecuteSqlAsync($"ALTER DATABASE template_draft RENAME TO {_template}");
    }

    private async Task<NpgsqlConnection> OpenConnectionAsync()
    {
        var connection = new NpgsqlConnection(GetConnectionString("cavra_owner", "postgres") + ";Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    // The watchdog is a detached shell, so that it outlives the test process even after a crash.
    private static void StartWatchdog(string directory, string home)
    {
        const string script = """
            idle=0
            while sleep 5; do
              busy=0
              for user in "$1"/users/*; do
                [ -e "$user" ] || continue
                if kill -0 "${user##*/}" 2>/dev/null; then busy=1; else rm -f "$user"; fi
              done
              if [ $busy = 1 ]; then idle=0; continue; fi
              idle=$((idle + 1))
              [ $idle -ge 12 ] || continue
              exec 9>"$1.lock"
              flock -n 9 || { idle=0; continue; }
              for user in "$1"/users/*; do [ -e "$user" ] && { idle=0; continue 2; }; done
              pid=$(head -n 1 "$2/pgdata/postmaster.pid" 2>/dev/null)
              [ -n "$pid" ] && kill -QUIT "$pid" 2>/dev/null && while kill -0 "$pid" 2>/dev/null; do sleep 0.2; done
              rm -rf "$1" "$2"
              exit 0
            done
            """;
        var startInfo = new ProcessStartInfo("setsid") { UseShellExecute = false, WorkingDirectory = "/" };
        foreach (var argument in new[] { "sh", "-c", "( " + script + "\n ) >/dev/null 2>&1 </dev/null &", "cavra-tests", directory, home })
            startInfo.ArgumentList.Add(argument);
        using var shell = Process.Start(startInfo);
        shell!.WaitForExit();
    }

    private static string GetWorkingCopyKey()
    {
        var text = $"{Environment.UserName}|{WorkingCopy.Root}";
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..12];
    }
}
