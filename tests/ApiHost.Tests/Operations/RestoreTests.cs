using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Postgres;
using Npgsql;

namespace Cavra.Actors.ApiHost.Tests.Operations;

/// <summary>
/// Tests the backup procedure for an external database: <c>pg_dump</c> while the server runs, then <c>pg_restore</c> into another database.
/// See docs/guides/backup.md.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class RestoreTests(ApiFixture fixture)
{
    [Fact]
    public async Task DumpOfARunningInstallation_Restored_HasItsSessions_AndTakesNewOnes()
    {
        var tenant = fixture.NewTenant();
        var session = await tenant.Start(await tenant.GatedRunbook());
        var file = Path.GetTempFileName();
        await using var empty = await TestDatabase.CreateAsync(migrated: false);
        await Run("pg_dump", "--format=custom", "--file=" + file, fixture.Host.Database);
        await Run("pg_restore", "--clean", "--if-exists", "--exit-on-error", "--dbname=" + empty.OwnerConnectionString, file);
        File.Delete(file);

        await using var restored = await TestHost.Start(database: _ => empty.OwnerConnectionString);
        var same = new Tenant(restored, tenant.Name);
        var (was, now) = (await tenant.Viewer.Get($"/api/v1/executions/{session}"), await same.Viewer.Get($"/api/v1/executions/{session}"));
        now["ticket_id"].GetString().ShouldBe(was["ticket_id"].GetString());
        (await same.Operator.Post($"/api/v1/executions/{session}/cancel", new { reason = "restored" })).Status.ShouldBe(200);
        (await same.Start("rb-gated", "INC-AFTER")).ShouldBeGreaterThan(session);
    }

    // Converts the Npgsql connection string in the arguments to the libpq settings that the PostgreSQL tools expect.
    private static async Task Run(string tool, params string[] arguments)
    {
        var at = new NpgsqlConnectionStringBuilder(
            arguments.Select(a => a[(a.IndexOf("Host=", StringComparison.Ordinal) is var i and >= 0 ? i : a.Length)..]).First(a => a.Length > 0)
        );
        var bin = Directory.EnumerateDirectories("/usr/lib/postgresql").OrderBy(d => int.Parse(Path.GetFileName(d))).Last() + "/bin";
        var start = new ProcessStartInfo(
            Path.Combine(bin, tool),
            arguments.Select(a => a.Contains("Host=", StringComparison.Ordinal) ? $"--dbname={at.Database}" : a)
        )
        {
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        (start.Environment["PGHOST"], start.Environment["PGPORT"], start.Environment["PGUSER"]) = (at.Host, $"{at.Port}", at.Username);
        if (at.Password is { Length: > 0 } password) start.Environment["PGPASSWORD"] = password;
        using var process = Process.Start(start)!;
        var said = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        process.ExitCode.ShouldBe(0, said);
    }
}
