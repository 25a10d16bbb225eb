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
internal sealed class SharedPostgres
{
    private static readonly Lock Gate = new();
    private static Task<SharedPostgres>? instance;
    private static Task<SharedPostgres>? newer;
    private readonly PrivatePostgresCluster _cluster;
    private readonly string _template;

    private SharedPostgres(PrivatePostgresCluster cluster, string template)
    {
        _cluster = cluster;
        _template = template;
    }

    internal static Task<SharedPostgres> GetAsync()
    {
        lock (Gate) return instance ??= Task.Run(StartAsync);
    }

    /// <summary>
    /// Returns a server with a newer PostgreSQL version than the installed one. The server is private to this process, because tests create
    /// and drop its roles.
    /// </summary>
    internal static Task<SharedPostgres> GetNewerAsync()
    {
        lock (Gate) return newer ??= Task.Run(StartNewerAsync);
    }

    internal string ConnectionString(string role, string database) => _cluster.GetConnectionString(role, database);

    internal async Task CreateDatabaseAsync(string name, bool migrated)
        => await ExecuteAsync($"CREATE DATABASE {name} TEMPLATE {(migrated ? _template : "template0")}");

    internal async Task DropDatabaseAsync(string name) => await ExecuteAsync($"DROP DATABASE IF EXISTS {name} WITH (FORCE)");

    internal async Task ExecuteAsync(string statement)
    {
        await using var connection = await OpenAsync();
#pragma warning disable CA2100 // Names made here.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync();
    }

    private static async Task<SharedPostgres> StartAsync()
    {
        var directory = Path.Combine(Path.GetTempPath(), "cavra-tests-" + WorkingCopyKey());
        using var held = await FileLock.TakeAsync(directory + ".lock");
        var shared = await StartInAsync(directory, programs: null);
        await shared.EnsureTemplateAsync();
        return shared;
    }

    private static async Task<SharedPostgres> StartNewerAsync()
    {
        var directory = Path.Combine(Path.GetTempPath(), $"cavra-tests-{WorkingCopyKey()}-{Environment.ProcessId}");
        Directory.CreateDirectory(directory);
        return await StartInAsync(directory, await NewerPrograms.InstallAsync(directory));
    }

    private static async Task<SharedPostgres> StartInAsync(string directory, string? programs)
    {
        Directory.CreateDirectory(Path.Combine(directory, "users"));
        await File.WriteAllTextAsync(Path.Combine(directory, "users", $"{Environment.ProcessId}"), "");
        var options = new PrivatePostgresOptions
        {
            DataDirectory = directory,
            IsShared = true,
            IsDurable = false,
            MaxConnections = 400,
            BinaryDirectory = programs,
        };
        var cluster = await PrivatePostgresCluster.StartAsync(options, NullLogger.Instance, TimeProvider.System);
        if (!cluster.WasAdopted) StartWatchdog(directory, cluster.Home);
        return new SharedPostgres(cluster, "template_" + SchemaMigrator.Fingerprint);
    }

    private async Task EnsureTemplateAsync()
    {
        await using var connection = await OpenAsync();
        await using var exists = new NpgsqlCommand("SELECT 1 FROM pg_database WHERE datname = $1", connection);
        exists.Parameters.Add(new() { Value = _template });
        if (await exists.ExecuteScalarAsync() is not null) return;
        // Build the template under a temporary name and then rename it, so that an incomplete template is never used.
        await ExecuteAsync("DROP DATABASE IF EXISTS template_draft WITH (FORCE)");
        await ExecuteAsync("CREATE DATABASE template_draft TEMPLATE template0");
        var draft = ConnectionString("cavra_owner", "template_draft") + ";Pooling=false";
        await SchemaMigrator.ApplyMigrationsAsync(draft, NullLogger.Instance, CancellationToken.None);
        // Set the newest format level, as the first server does on an empty database.
        await using (var source = NpgsqlDataSource.Create(draft))
        await using (var raise = source.CreateCommand($"UPDATE installation SET format_level = {FormatLevel.Newest}"))
            await raise.ExecuteNonQueryAsync();
        await ExecuteAsync($"ALTER DATABASE template_draft RENAME TO {_template}");
    }

    private async Task<NpgsqlConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection(ConnectionString("cavra_owner", "postgres") + ";Pooling=false");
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
        var start = new ProcessStartInfo("setsid") { UseShellExecute = false, WorkingDirectory = "/" };
        foreach (var argument in new[] { "sh", "-c", "( " + script + "\n ) >/dev/null 2>&1 </dev/null &", "cavra-tests", directory, home })
            start.ArgumentList.Add(argument);
        using var shell = Process.Start(start);
        shell!.WaitForExit();
    }

    private static string WorkingCopyKey()
    {
        var text = $"{Environment.UserName}|{WorkingCopy.Root}";
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..12];
    }
}
