using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Postgres;
using Npgsql;

namespace Cavra.Actors.ApiHost.Tests.Operations;

/// <summary>
/// Tests the backup procedure for an external database: <c>pg_dump</c> while the server runs, then <c>pg_restore</c> into another database.
/// See docs/reference/postgresql-and-backups.md.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class DatabaseRestoreTests(ApiFixture fixture)
{
    [Fact]
    public async Task Restore_DumpOfRunningServer_KeepsSessionsAndAcceptsNewOnes()
    {
        var tenant = fixture.CreateTenant();
        var session = await tenant.StartSessionAsync(await tenant.SaveGatedRunbookAsync());
        var file = Path.GetTempFileName();
        await using var empty = await TestDatabase.CreateAsync(migrated: false);
        await RunPostgresToolAsync("pg_dump", "--format=custom", "--file=" + file, fixture.Host.OwnerConnectionString);
        await RunPostgresToolAsync("pg_restore", "--clean", "--if-exists", "--exit-on-error", "--dbname=" + empty.OwnerConnectionString, file);
        File.Delete(file);

        await using var restored = await TestApiServer.StartAsync(mapConnectionString: _ => empty.OwnerConnectionString);
        var restoredTenant = new TestTenant(restored, tenant.Name);
        var (before, after) = (await tenant.Viewer.GetAsync($"/api/v1/executions/{session}"), await restoredTenant.Viewer.GetAsync($"/api/v1/executions/{session}"));
        after["ticket_id"].GetString().ShouldBe(before["ticket_id"].GetString());
        (await restoredTenant.Operator.PostAsync($"/api/v1/executions/{session}/cancel", new { reason = "restored" })).Status.ShouldBe(200);
        (await restoredTenant.StartSessionAsync("rb-gated", "INC-AFTER")).ShouldBeGreaterThan(session);
    }

    // Converts the Npgsql connection string in the arguments to the libpq settings that the PostgreSQL tools expect.
    private static async Task RunPostgresToolAsync(string tool, params string[] arguments)
    {
        var connection = new NpgsqlConnectionStringBuilder(
            arguments.Select(a => a[(a.IndexOf("Host=", StringComparison.Ordinal) is var i and >= 0 ? i : a.Length)..]).First(a => a.Length > 0)
        );
        var startInfo = new ProcessStartInfo(
            TestPrograms.Require(tool),
            arguments.Select(a => a.Contains("Host=", StringComparison.Ordinal) ? $"--dbname={connection.Database}" : a)
        )
        {
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        (startInfo.Environment["PGHOST"], startInfo.Environment["PGPORT"], startInfo.Environment["PGUSER"]) = (connection.Host, $"{connection.Port}", connection.Username);
        if (connection.Password is { Length: > 0 } password) startInfo.Environment["PGPASSWORD"] = password;
        using var process = Process.Start(startInfo)!;
        var errorOutput = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        process.ExitCode.ShouldBe(0, errorOutput);
    }
}
