using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Silo.Hosting.Health;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.ApiHost.Tests.Health;

[Collection(ApiCollection.Name)]
public sealed class HealthResponsesTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("/healthz", """{"status":"ok"}""")]
    [InlineData("/readyz", """{"status":"ready","checks":{"start":"ok","database":"ok","disk":"ok","runtime":"ok","policy":"ok"}}""")]
    public async Task HealthEndpoints_HealthyServer_ReturnDocumentedBody(string path, string expected)
    {
        var client = fixture.Host.CreateClient(null);
        using var response = await client.Http.GetAsync(new Uri(path, UriKind.Relative));

        (await response.Content.ReadAsStringAsync()).ShouldBe(expected);
        response.Headers.CacheControl.ShouldBeNull();
        (await client.DeleteAsync(path)).ShouldBeProblem(405, "method_not_allowed");
    }

    [Fact]
    public async Task ReadinessResponse_FailedChecks_ListsThemWithoutExceptionMessages()
    {
        var entries = new Dictionary<string, HealthReportEntry>
        {
            ["database"] = CreateEntry(HealthStatus.Unhealthy, "db.internal", new IOException("db.internal")),
            ["runtime"] = CreateEntry(HealthStatus.Unhealthy, "canceled", new TaskCanceledException()),
            ["policy"] = CreateEntry(HealthStatus.Degraded, "stale"),
            ["worker"] = CreateEntry(HealthStatus.Unhealthy, "not connected"),
        };
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = body } };

        await HealthResponses.CreateReadinessOptions(_ => "trace").ResponseWriter(context, new HealthReport(entries, TimeSpan.Zero));

        context.Response.StatusCode.ShouldBe(503);
        context.Response.Headers.RetryAfter.ToString().ShouldBe("2");
        using var problem = JsonDocument.Parse(body.ToArray());
        problem.RootElement.GetProperty("detail").GetString().ShouldBe("database: IOException; runtime: timed out after 2 s; worker: not connected");
        problem.RootElement.GetProperty("checks").GetRawText()
            .ShouldBe("""{"database":"IOException","runtime":"timed out after 2 s","worker":"not connected","policy":"stale"}""");
    }

    [Fact]
    public void HealthCheckLogger_FailedProbes_AreNotLogged()
    {
        var services = fixture.Host.Api.Services;
        var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(services.GetRequiredService<HealthCheckService>().GetType());

        logger.IsEnabled(LogLevel.Error).ShouldBeFalse();
    }

    private static HealthReportEntry CreateEntry(HealthStatus status, string description, Exception? error = null) =>
        new(status, description, TimeSpan.Zero, error, data: null);
}
