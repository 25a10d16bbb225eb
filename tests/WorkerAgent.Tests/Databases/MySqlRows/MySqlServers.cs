using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

/// <summary>Starts each server on first use.</summary>
public sealed class MySqlServers : IAsyncDisposable
{
    private readonly Dictionary<string, MariaDbServer> _servers = [];

    internal static string[] Engines { get; } = NightlyRun.IsActive ? ["mariadb", "mysql", "mysql-8.4"] : ["mariadb", "mysql"];

    internal async Task<MySqlDatabase> CreateDatabaseAsync(string engine, string setup)
    {
        var isMySql = engine != "mariadb";
        var program = engine == "mysql-8.4" ? MariaDbServer.FindInstalled(engine) : MariaDbServer.MySqlProgram;
        var reason = MariaDbServer.SkipReason ?? (isMySql && program is null ? $"{engine} is not installed: ./cavra test --slow installs it" : null);
        Assert.SkipWhen(reason is not null, reason ?? "");
        if (!_servers.TryGetValue(engine, out var server))
        {
            server = _servers[engine] = new() { IsMySql = isMySql, Program = program };
            await server.InitializeAsync();
            await server.ExecuteScalarAsync("CREATE USER writer@localhost; SET GLOBAL time_zone = '+05:30'");
        }

        var database = new MySqlDatabase(server, $"d{Guid.NewGuid():N}"[..12]);
        await server.ExecuteScalarAsync(
            $"CREATE DATABASE {database.Name}; GRANT SELECT, INSERT, UPDATE, DELETE ON {database.Name}.* TO writer@localhost");
        await database.RunClientAsync(setup);
        return database;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers.Values)
            await server.DisposeAsync();
    }
}
