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
public sealed class OwnDatabaseTests
{
    [Fact]
    public async Task LoginThatIsNoSuperuser_NewerPostgres_TakesSessions()
    {
        await using var database = await OwnedDatabase.CreateAsync();
        await using var host = await TestHost.Start(database: _ => database.ConnectionString);
        var tenant = new Tenant(host, "demo");
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-harmless");
        await worker.TakeAssignment();
        await worker.Finish(await worker.Next("session.command"));
        await tenant.Viewer.Until(id, "completed");
    }

    [Fact]
    public async Task DatabaseOfARunningHost_SecondStart_SaysWhichDatabaseIsInUse()
    {
        await using var first = await TestHost.Start();
        var error = await Should.ThrowAsync<StorageStartException>(() => TestHost.Start(database: _ => first.Database));
        error.Code.ShouldBe("database_in_use");
        ApiStartupErrorFormatter.FormatKnownError(error, null).ShouldBe(error.Message);
    }

    [Fact]
    public async Task F02_DatabaseThatCannotWrite_IsNotReady_UntilItCan()
    {
        await using var host = await TestHost.Start();
        var tenant = new Tenant(host, "demo");
        await tenant.HarmlessRunbook();
        var name = new Npgsql.NpgsqlConnectionStringBuilder(host.Database).Database;
        await Change("SET default_transaction_read_only = on");
        (
            await tenant.Operator.Post(
                "/api/v1/executions",
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-harmless",
                    environment_profile = "dev-flex",
                }
            )
        ).ShouldBeProblem(503, "unavailable");
        await Until(503, "the database is read-only");
        await Change("RESET default_transaction_read_only");
        await Until(200, "ready");

        // Each readiness probe times out after two seconds, which a busy machine can reach, so poll.
        async Task Until(int status, string text)
        {
            var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(100));
            await poller.ReadUntilAsync(
                () => tenant.Viewer.Get("/readyz"),
                ready => ready.Status == status && ready.Text.Contains(text, StringComparison.Ordinal),
                $"/readyz to return {status} with '{text}'");
        }

        async Task Change(string setting)
        {
            await host.Execute($"SET default_transaction_read_only = off; ALTER DATABASE {name} {setting}");
            await host.Execute($"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{name}' AND pid <> pg_backend_pid()");
        }
    }

    [Fact]
    public async Task IssuerOfOnesOwn_FirstGatedRun_StartsBeforeAnyApproverHasCalled()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-issuer-").FullName;
        var data = new DataDirectory(Path.Combine(folder, "data"));
        data.EnsureCreated();
        DevelopmentTokenIssuer.LoadOrCreate(data).Dispose();
        await using var host = await TestHost.Start(new() { ["DATA"] = data.Root, ["JWKS"] = data.JwksFile });
        host.Api.DevFile.Tokens.ShouldBeEmpty();
        var tenant = new Tenant(host, "demo");
        await tenant.GatedRunbook();
        var started = await tenant.Operator.Post(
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
    public void PortThatNeedsRights_IsSaidInASentence() =>
        ApiStartupErrorFormatter
            .FormatKnownError(new SocketException((int)SocketError.AccessDenied), new ApiSettings { Data = new DataDirectory("/tmp"), ApiPort = 81 })
            .ShouldNotBeNull()
            .ShouldContain("CAVRA_API_PORT");
}
