using Npgsql;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>
/// A new database on the shared server, with all migrations applied. It is copied from a template for speed, and dropped on dispose.
/// </summary>
public sealed class TestDatabase : IAsyncDisposable
{
    private readonly SharedPostgresServer _server;

    private TestDatabase(SharedPostgresServer server, string name)
    {
        _server = server;
        Name = name;
    }

    public string Name { get; }

    /// <summary>The connection string of the schema owner, which is a superuser. Use it as <c>CAVRA_DATABASE</c>.</summary>
    public string OwnerConnectionString => _server.GetConnectionString("cavra_owner", Name);

    /// <summary>Returns the connection string for the role <c>cavra_owner</c>, <c>cavra_writer</c> or <c>cavra_app</c>.</summary>
    public string GetConnectionString(string role) => _server.GetConnectionString(role, Name);

    /// <summary>Creates a database. The database has the schema unless <paramref name="migrated"/> is false.</summary>
    public static async Task<TestDatabase> CreateAsync(bool migrated = true)
    {
        var server = await SharedPostgresServer.GetOrStartAsync();
        var name = "t_" + Guid.NewGuid().ToString("N")[..16];
        await server.CreateDatabaseAsync(name, migrated);
        return new(server, name);
    }

    /// <summary>Executes a SQL statement as the schema owner.</summary>
    public async Task ExecuteAsync(string statement)
    {
        await using var connection = new NpgsqlConnection(OwnerConnectionString + ";Pooling=false");
        await connection.OpenAsync();
#pragma warning disable CA2100 // Written by tests.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Runs a query as the schema owner and returns the first column of each row.</summary>
    public async Task<IReadOnlyList<string>> ReadFirstColumnAsync(string query)
    {
        await using var connection = new NpgsqlConnection(OwnerConnectionString + ";Pooling=false");
        await connection.OpenAsync();
#pragma warning disable CA2100 // Written by tests.
        await using var command = new NpgsqlCommand(query, connection);
#pragma warning restore CA2100
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string>();
        while (await reader.ReadAsync()) rows.Add(reader.GetString(0));
        return rows;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await _server.DropDatabaseAsync(Name);
}
