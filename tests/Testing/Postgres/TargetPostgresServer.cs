using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Storage.LocalServer;
using Npgsql;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>A PostgreSQL server for steps to change. It listens on loopback, supports logical decoding, and can be crashed.</summary>
public sealed class TargetPostgresServer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-target-").FullName;
    private string _binaries = "";

    public int Port { get; } = FindFreePort();

    /// <summary>Starts a server with the superuser <c>owner</c>, and the user <c>writer</c> who can only read and write rows.</summary>
    /// <param name="version">The major version to get from conda-forge, or null for the installed one.</param>
    public static async Task<TargetPostgresServer> StartAsync(int? version = null)
    {
        var server = new TargetPostgresServer();
        await PostgresOsUser.ResolveUser().EnsurePrivateDirectoryAsync(server._folder, CancellationToken.None);
        server._binaries = version is { } major
            ? await NewerPostgresInstaller.InstallAsync(server._folder, major)
            : (await PostgresBinaries.FindInstalledAsync(null, null, CancellationToken.None)).Directory;
        await server.RunToolAsync("initdb", "--username=owner", "--auth=scram-sha-256", $"--pwfile={await server.WritePasswordAsync()}",
            "--no-sync", "--encoding=UTF8", "--locale=C");
        await File.AppendAllTextAsync(Path.Combine(server._folder, "data", "postgresql.conf"), $"""
            listen_addresses = '127.0.0.1'
            port = {server.Port}
            unix_socket_directories = ''
            wal_level = logical
            fsync = off
            timezone = UTC
            """);
        await server.RecoverAsync();
        await server.ExecuteAsync($"""
            CREATE ROLE writer LOGIN PASSWORD '{server.Password}';
            ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO writer;
            ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO writer;
            ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO writer
            """);
        return server;
    }

    /// <summary>The password of both users.</summary>
    public string Password { get; } = Guid.NewGuid().ToString("N");

    public string OwnerConnectionString => $"Host=127.0.0.1;Port={Port};Username=owner;Password={Password};Database=postgres";

    /// <param name="settings">Additions to the connection string.</param>
    public async Task<NpgsqlConnection> ConnectAsync(string user, string settings = "")
    {
        var connection = new NpgsqlConnection(
            $"Host=127.0.0.1;Port={Port};Username={user};Password={Password};Database=postgres;Pooling=false;Command Timeout=120;{settings}");
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Runs statements as the superuser, and returns the first value.</summary>
    public async Task<string?> ExecuteAsync(string script)
    {
        await using var connection = await ConnectAsync("owner");
        await using var command = new NpgsqlCommand(script, connection);
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    /// <summary>Runs a script with psql, which stops at the first error, and returns its output.</summary>
    public async Task<string> RunPsqlAsync(string user, string script)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "script.sql"), script);
        await File.WriteAllTextAsync(Path.Combine(_folder, "services"), $"[target]\nhost=127.0.0.1\nport={Port}\npassword={Password}\n");
        return await SetupProgramRunner.RunAsync(_folder, "env", "PGSERVICEFILE=services", Path.Combine(_binaries, "psql"),
            "--no-psqlrc", "--set=ON_ERROR_STOP=1", "--file=script.sql", $"service=target dbname=postgres user={user}");
    }

    /// <summary>Ends all of the server's processes without a checkpoint, so that unwritten WAL is lost.</summary>
    public Task CrashAsync() => RunToolAsync("pg_ctl", "stop", "--mode=immediate");

    public Task RecoverAsync() => RunToolAsync("pg_ctl", "start", "--log=log");

    /// <summary>Creates a standby that has every commit until now, and receives no later ones.</summary>
    public Task CreateStandbyAsync(string name = "standby") => RunToolAsync(
        "pg_basebackup", $"--pgdata={name}", "--checkpoint=fast", "--no-sync", $"--dbname=host=127.0.0.1 port={Port} user=owner password={Password}");

    /// <summary>Crashes the server, and promotes the standby at the same address.</summary>
    /// <param name="keepsTimeline">Starts the copy like a disk snapshot instead.</param>
    public async Task FailOverAsync(bool keepsTimeline = false, string standby = "standby")
    {
        await CrashAsync();
        var data = Path.Combine(_folder, "data");
        Directory.Delete(data, recursive: true);
        Directory.Move(Path.Combine(_folder, standby), data);
        if (!keepsTimeline) await File.WriteAllTextAsync(Path.Combine(data, "standby.signal"), "");
        await RecoverAsync();
        if (!keepsTimeline) await RunToolAsync("pg_ctl", "promote");
    }

    public async ValueTask DisposeAsync()
    {
        await CrashAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private async Task<string> WritePasswordAsync()
    {
        var path = Path.Combine(_folder, "password");
        await File.WriteAllTextAsync(path, Password);
        return path;
    }

    private Task<string> RunToolAsync(string tool, params string[] arguments)
    {
        var command = PostgresOsUser.ResolveUser().BuildCommandLine([Path.Combine(_binaries, tool), "--pgdata=data", .. arguments]);
        return SetupProgramRunner.RunAsync(_folder, command[0], [.. command.Skip(1)]);
    }
}
