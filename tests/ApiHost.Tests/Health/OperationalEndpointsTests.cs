using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Health;

[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class OperationalEndpointsTests(ApiFixture fixture)
{
    private readonly TestApiClient _anonymous = fixture.Host.CreateClient(null);

    [Fact]
    public async Task HealthAndReadiness_AnonymousRequest_Return200()
    {
        (await _anonymous.GetAsync("/healthz")).Status.ShouldBe(200);
        var ready = await _anonymous.GetAsync("/readyz");
        ready.Status.ShouldBe(200, ready.Text);
        ready["checks"].GetProperty("database").GetString().ShouldBe("ok");
        ready["checks"].GetProperty("runtime").GetString().ShouldBe("ok");
    }

    [Fact]
    public async Task Readiness_ListeningButStillStarting_Returns503()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-start-").FullName;
        // Sample runbooks are read after the ports open, so a named pipe with no writer blocks startup at that point.
        var pipe = Path.Combine(folder, "rb-held.yaml");
        using (var mkfifo = Process.Start("mkfifo", pipe)) await mkfifo.WaitForExitAsync();
        var port = FindFreePort();
        var starting = Task.Run(() => TestApiServer.StartAsync(new() { ["RUNBOOKS"] = folder, ["API_PORT"] = $"{port}" }));

        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        var early = await WaitForFirstReadinessResponseAsync(new TestApiClient(http), starting);
        await File.WriteAllTextAsync(pipe, "");
        await using var host = await starting;

        early.ShouldBeProblem(503, "unavailable");
        early["detail"].GetString()!.ShouldContain("start: the server is starting");
        (await host.CreateClient(null).GetAsync("/readyz")).Status.ShouldBe(200);
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Readiness_PolicyDataBecomesInvalid_ReportsItAndStaysReady()
    {
        var file = Path.GetTempFileName();
        const string validPolicy = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n";
        await File.WriteAllTextAsync(file, validPolicy);
        await using var host = await TestApiServer.StartAsync(new() { ["POLICY:DATA"] = file });
        var anonymous = host.CreateClient(null);
        (await anonymous.GetAsync("/readyz"))["checks"].GetProperty("policy").GetString().ShouldBe("ok");
        await File.WriteAllTextAsync(file, validPolicy + "rulez: 1\n");
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20));
        // The server checks the file once per second.
        var ready = await poller.ReadUntilAsync(() => anonymous.GetAsync("/readyz"), response => response["checks"].GetProperty("policy").GetString() != "ok");
        ready.Status.ShouldBe(200);
        ready["checks"].GetProperty("policy").GetString().ShouldNotBeNull().ShouldContain("the latest policy is invalid");
        (await anonymous.GetAsync("/metrics")).Text.ShouldContain("\npolicy_data_stale 1");
        File.Delete(file);
    }

    [Fact]
    public async Task Metrics_AnonymousRequest_ReturnsPrometheusText()
    {
        (await _anonymous.GetAsync("/nowhere")).Status.ShouldBe(404);
        var metrics = await _anonymous.GetAsync("/metrics");
        metrics.Status.ShouldBe(200);
        metrics.Type.ShouldBe("text/plain");
        metrics.Text.ShouldContain("\nwebsocket_active_sessions ");
        metrics.Text.ShouldMatch("\nhttp_requests_total\\{status=\"404\"\\} [1-9]");
        foreach (var line in metrics.Text.TrimEnd('\n').Split('\n'))
            line.ShouldMatch(@"^(# (HELP|TYPE) [a-z_]+ .+|[a-z_]+(\{[A-Za-z_]+=""[^""]*""(,[A-Za-z_]+=""[^""]*"")*\})? [0-9.E+-]+)$");
    }

    [Fact]
    public async Task OpenApi_EveryRoute_IsDocumentedWithExample()
    {
        var document = await _anonymous.GetAsync("/openapi/v1.json");
        document.Status.ShouldBe(200);
        document["openapi"].GetString().ShouldStartWith("3.1.");
        foreach (var endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>())
        {
            var doc = RouteDescription.From(endpoint);
            var path = "/" + endpoint.RoutePattern.RawText!.Trim('/');
            foreach (var method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods)
            {
                var operation = document["paths"].GetProperty(path).GetProperty(method.ToLowerInvariant());
                operation.GetProperty("summary").GetString().ShouldNotBeNullOrEmpty();
                var successResponse = operation.GetProperty("responses").GetProperty($"{doc.Status}");
                if (doc.ResponseMediaType == "application/json" && doc.Status is not (101 or 204))
                    successResponse.GetProperty("content").GetProperty("application/json").TryGetProperty("example", out _).ShouldBeTrue($"{method} {path}");
                if (doc.BodyMediaTypes.Count > 0)
                    operation.TryGetProperty("requestBody", out _).ShouldBeTrue($"{method} {path}");
            }
        }

        var session = document["components"].GetProperty("schemas").GetProperty("SessionView").GetProperty("properties");
        session.GetProperty("session_id").GetProperty("type").GetString().ShouldBe("integer");
        session.GetProperty("created_at").GetProperty("format").GetString().ShouldBe("date-time");
        var worker = document["components"].GetProperty("schemas").GetProperty("WorkerView").GetProperty("properties");
        worker.GetProperty("sessions").GetProperty("items").GetProperty("type").GetString().ShouldBe("integer");
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static async Task<TestApiResponse> WaitForFirstReadinessResponseAsync(TestApiClient client, Task starting)
    {
        TestApiResponse? response = null;
        var poller = new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(async () =>
        {
            if (starting.IsCompleted) return true;
            try
            {
                response = await client.GetAsync("/readyz");
                return true;
            }
            catch (HttpRequestException)
            {
                // The port is not open yet.
                return false;
            }
        }, "the first response from /readyz");
        if (response is not null) return response;

        await starting;
        throw new InvalidOperationException("the host started without waiting for its samples");
    }
}
