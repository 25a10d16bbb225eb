using System.Net.Sockets;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Storage;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>Tests a production-style server with an operator-provided database and token issuer.</summary>
[Trait("Tier", "Slow")]
public sealed class ExternalDatabaseTests
{
    [Fact]
    public async Task Server_NonSuperuserLoginOnNewerPostgres_RunsSessions()
    {
        await using var database = await NonSuperuserDatabase.CreateAsync();
        await using var host = await TestApiServer.StartAsync(mapConnectionString: _ => database.ConnectionString);
        var tenant = new TestTenant(host, "demo");
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        await tenant.Viewer.WaitForStateAsync(id, "completed");
    }

    [Fact]
    public async Task Start_DatabaseUsedByOtherServer_FailsWithDatabaseInUse()
    {
        await using var first = await TestApiServer.StartAsync();
        var error = await Should.ThrowAsync<StorageStartException>(
            () => TestApiServer.StartAsync(mapConnectionString: _ => first.OwnerConnectionString));
        error.Code.ShouldBe("database_in_use");
        ApiStartupErrorFormatter.FormatKnownError(error, null).ShouldBe($"{error.Message} (database_in_use)");
    }

    [Fact]
    public async Task F02_Readiness_ReadOnlyDatabase_Returns503UntilWritable()
    {
        await using var host = await TestApiServer.StartAsync();
        var tenant = new TestTenant(host, "demo");
        await tenant.SaveHarmlessRunbookAsync();
        var name = new Npgsql.NpgsqlConnectionStringBuilder(host.OwnerConnectionString).Database;
        await AlterDatabaseAndDisconnectAsync("SET default_transaction_read_only = on");
        (
            await tenant.Operator.PostAsync(
                "/api/v1/executions",
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-harmless",
                    environment_profile = "dev-flex",
                }
            )
        ).ShouldBeProblem(503, "unavailable");
        await WaitForReadinessAsync(503, "the database is read-only");
        await AlterDatabaseAndDisconnectAsync("RESET default_transaction_read_only");
        await WaitForReadinessAsync(200, "ready");

        // Each readiness probe times out after two seconds, which a busy machine can reach, so poll.
        async Task WaitForReadinessAsync(int status, string text)
        {
            var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(100));
            await poller.ReadUntilAsync(
                () => tenant.Viewer.GetAsync("/readyz"),
                ready => ready.Status == status && ready.Text.Contains(text, StringComparison.Ordinal),
                $"/readyz to return {status} with '{text}'");
        }

        async Task AlterDatabaseAndDisconnectAsync(string setting)
        {
            await host.ExecuteSqlAsync($"SET default_transaction_read_only = off; ALTER DATABASE {name} {setting}");
            await host.ExecuteSqlAsync($"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{name}' AND pid <> pg_backend_pid()");
        }
    }

    [Fact]
    public async Task StartSession_ExternalIssuerAndNoKnownApprover_Succeeds()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-issuer-").FullName;
        var data = new DataDirectory(Path.Combine(folder, "data"));
        data.EnsureCreated();
        DevelopmentTokenIssuer.LoadOrCreate(data).Dispose();
        await using var host = await TestApiServer.StartAsync(new() { ["DATA"] = data.Root, ["JWKS"] = data.JwksFile });
        host.Api.DevFile.Tokens.ShouldBeEmpty();
        var tenant = new TestTenant(host, "demo");
        await tenant.SaveGatedRunbookAsync();
        var started = await tenant.Operator.PostAsync(
            "/api/v1/executions",
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-gated",
                environment_profile = "dev-flex",
            }
        );
        started.Status.ShouldBe(201, started.Text);
    }

    [Fact]
    public void FormatKnownError_PrivilegedPort_NamesPortSetting() =>
        ApiStartupErrorFormatter
            .FormatKnownError(new SocketException((int)SocketError.AccessDenied), new ApiSettings { Data = new DataDirectory("/tmp"), ApiPort = 81 })
            .ShouldNotBeNull()
            .ShouldContain("CAVRA_API_PORT");
}
