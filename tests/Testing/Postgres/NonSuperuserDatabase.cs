using Npgsql;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>
/// An empty database as an administrator would create it for an installation. Its owner is a login role that has <c>CREATEROLE</c> but is
/// not a superuser. Runs on a newer PostgreSQL than the installed one, where such a role has fewer privileges.
/// </summary>
public sealed class NonSuperuserDatabase : IAsyncDisposable
{
    private readonly SharedPostgresServer _server;
    private readonly string _name;

    private NonSuperuserDatabase(SharedPostgresServer server, string name) => (_server, _name) = (server, name);

    /// <summary>The owner's connection string, for use as <c>CAVRA_DATABASE</c>. Contains a password.</summary>
    public string ConnectionString =>
        new NpgsqlConnectionStringBuilder(AdministratorConnectionString) { Username = _name, Password = _name }.ConnectionString;

    /// <summary>The superuser's connection string for the same database.</summary>
    public string AdministratorConnectionString => _server.GetConnectionString("cavra_owner", _name);

    /// <summary>Creates the login role and its database.</summary>
    public static async Task<NonSuperuserDatabase> CreateAsync()
    {
        var server = await SharedPostgresServer.GetNewerVersionAsync();
        var name = "o_" + Guid.NewGuid().ToString("N")[..16];
        await server.ExecuteSqlAsync($"CREATE ROLE {name} LOGIN CREATEROLE PASSWORD '{name}'");
        await server.ExecuteSqlAsync($"CREATE DATABASE {name} OWNER {name} TEMPLATE template0");
        return new(server, name);
    }

    /// <summary>Drops the database, the login role and every role that the login role created.</summary>
    public async ValueTask DisposeAsync()
    {
        await _server.DropDatabaseAsync(_name);
        await _server.ExecuteSqlAsync($"""
            DO $$
            DECLARE made text;
            BEGIN
                FOR made IN SELECT m.roleid::regrole::text FROM pg_auth_members m WHERE m.member = '{_name}'::regrole AND m.admin_option LOOP
                    EXECUTE 'DROP ROLE ' || made;
                END LOOP;
            END $$
            """);
        await _server.ExecuteSqlAsync($"DROP ROLE {_name}");
    }
}
