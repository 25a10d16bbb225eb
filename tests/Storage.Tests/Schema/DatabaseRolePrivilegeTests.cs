using Npgsql;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Schema;

/// <summary>Tests that the runtime database roles cannot exceed their privileges, even if a bug makes them try.</summary>
public sealed class DatabaseRolePrivilegeTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Theory]
    [InlineData("cavra_app", "execution_events")]
    [InlineData("cavra_app", "audit_log")]
    [InlineData("cavra_writer", "execution_events")]
    [InlineData("cavra_writer", "audit_log")]
    [InlineData("cavra_writer", "session_plans")]
    [InlineData("cavra_writer", "runbook_versions")]
    public async Task F06_RuntimeRole_ModifiesHistoryTable_IsDenied(string role, string table)
    {
        foreach (
            var statement in new[]
            {
                $"UPDATE {table} SET tenant_id = 'x'",
                $"DELETE FROM {table}",
                $"TRUNCATE {table}",
                $"DROP TABLE {table}",
                $"ALTER TABLE {table} DISABLE ROW LEVEL SECURITY",
            }
        )
        {
            var error = await Should.ThrowAsync<PostgresException>(() => fixture.QueryScalarAsync(statement, role));
            error.SqlState.ShouldBe(PostgresErrorCodes.InsufficientPrivilege, statement);
        }
    }

    [Theory]
    [InlineData("INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome) VALUES ('demo', now(), 'a', 'b', 'c', 'ok')")]
    [InlineData("UPDATE execution_sessions SET state = 'completed'")]
    [InlineData("DELETE FROM execution_sessions")]
    [InlineData("SELECT * FROM reminders")]
    [InlineData("CREATE TABLE x (n int)")]
    [InlineData("SELECT nextval('session_ids')")]
    public async Task AppRole_WriteOrSystemTableAccess_IsDenied(string statement) =>
        (await Should.ThrowAsync<PostgresException>(() => fixture.QueryScalarAsync(statement, "cavra_app"))).SqlState.ShouldBe(
            PostgresErrorCodes.InsufficientPrivilege
        );

    [Theory]
    [InlineData("execution_sessions")]
    [InlineData("execution_steps")]
    [InlineData("execution_events")]
    [InlineData("session_positions")]
    [InlineData("every_event")]
    [InlineData("session_plans")]
    [InlineData("idempotency_keys")]
    [InlineData("audit_log")]
    public async Task AppRole_QueryWithoutTenantFilter_ReturnsOnlyOwnTenant(string table)
    {
        foreach (var tenant in new[] { "red", "blue" })
            await fixture.Storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), tenant: new(tenant), mark: new($"rls-{table}", "b", "r")) with
            {
                Audit = [new(DateTimeOffset.UnixEpoch, "a", new(tenant), "x", "y", "ok", null, null)],
            });
        (await QueryVisibleTenantsAsync("red")).ShouldBe(["red"]);
        (await QueryVisibleTenantsAsync("blue")).ShouldBe(["blue"]);
        (await QueryVisibleTenantsAsync("nobody")).ShouldBeEmpty();
        (await QueryVisibleTenantsAsync("")).ShouldBeEmpty();
        (await QueryVisibleTenantsAsync(null)).ShouldBeEmpty();

        async Task<List<string>> QueryVisibleTenantsAsync(string? tenant)
        {
            await using var connection = await fixture.OpenConnectionAsync("cavra_app");
            await using var transaction = await connection.BeginTransactionAsync();
            if (tenant is not null)
            {
                await using var set = new NpgsqlCommand("SELECT set_config('app.tenant', $1, true)", connection)
                {
                    Parameters = { new() { Value = tenant } },
                };
                await set.ExecuteNonQueryAsync();
            }
            await using var command = new NpgsqlCommand($"SELECT DISTINCT tenant_id FROM {table}", connection);
            await using var reader = await command.ExecuteReaderAsync();
            var tenants = new List<string>();
            while (await reader.ReadAsync()) tenants.Add(reader.GetString(0));
            return tenants;
        }
    }

    [Fact]
    public async Task Schema_TableWithTenantColumn_HasRowLevelSecurity()
        => (await fixture.QueryScalarAsync("""
            SELECT string_agg(c.relname, ',') FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attname IN ('tenant_id', 'tenants')
            WHERE c.relkind = 'r' AND c.relnamespace = 'public'::regnamespace AND NOT c.relrowsecurity
            """)).ShouldBe(DBNull.Value);

    [Fact]
    public async Task StorageConnections_SingleLogin_AssumesRestrictedRoles()
    {
        // As with `CAVRA_DATABASE`, a single login (here a superuser) assumes the roles.
        await using var connections = new Connections.StorageConnections(_ => (fixture.Database.OwnerConnectionString, true), new());
        (await GetCurrentRoleAsync(connections.TenantDataSource)).ShouldBe("cavra_app");
        (await GetCurrentRoleAsync(connections.TenantDataSource)).ShouldBe("cavra_app", "a connection that came back from the pool");
        (await GetCurrentRoleAsync(connections.SystemDataSource)).ShouldBe("cavra_writer");
        await using var append = await connections.OpenAppendConnectionAsync(default);
        await using var command = new NpgsqlCommand("SELECT current_user", append);
        (await command.ExecuteScalarAsync()).ShouldBe("cavra_writer");
    }

    private static async Task<object?> GetCurrentRoleAsync(NpgsqlDataSource source)
    {
        await using var command = source.CreateCommand("SELECT current_user::text");
        return await command.ExecuteScalarAsync();
    }
}
