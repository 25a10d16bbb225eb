using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>
/// Serves the real protocol of the worker port: TLS with client certificates, HTTP and WebSocket. A <see cref="OrchestratorStandIn"/> supplies the
/// responses.
/// </summary>
internal sealed class WorkerPortStandIn : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly CancellationTokenSource _shutdown = new();

    private WorkerPortStandIn(WebApplication app) => _app = app;

    internal Uri Address => new(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());

    internal static async Task<WorkerPortStandIn> StartAsync(OrchestratorStandIn standIn, WorkerCertificateAuthority authority, bool useBatchProtocol)
    {
        var issued = authority.IssueServerCertificate([], DateTimeOffset.UtcNow);
        using var pem = X509Certificate2.CreateFromPem(issued.CertificatePem, issued.KeyPem);
        var certificate = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0, listen => listen.UseHttps(
                    new HttpsConnectionAdapterOptions
                    {
                        ServerCertificate = certificate,
                        ClientCertificateMode = ClientCertificateMode.RequireCertificate,
                        ClientCertificateValidation = (client, _, _) => WorkerCertificateSubject.FromCertificate(client) is not null,
                    }
                )));
        var app = builder.Build();
        var server = new WorkerPortStandIn(app);
        app.UseWebSockets();
        server.MapEndpoints(standIn, useBatchProtocol);
        await app.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        await _app.StopAsync();
        await _app.DisposeAsync();
        _shutdown.Dispose();
    }

    private void MapEndpoints(OrchestratorStandIn standIn, bool useBatchProtocol)
    {
        _app.MapPost("/api/v1/agent/register", async (HttpContext http) =>
        {
            var registration = await http.Request.ReadFromJsonAsync<AgentRegistration>(WireJson.Options);
            if (registration!.WorkerId != GetWorkerId(http))
                return Results.Json(
                    new { code = "worker_mismatch", detail = "not your name" },
                    statusCode: 403,
                    contentType: "application/problem+json"
                );
            standIn.RegisterWorker(registration);
            return Results.Json(
                new
                {
                    worker_id = GetWorkerId(http),
                    state = "idle",
                    heartbeat_interval_s = 1,
                    offline_after_s = 45,
                    channel = $"/ws/agents/{GetWorkerId(http)}",
                }
            );
        });
        _app.MapPost("/api/v1/agent/heartbeat", async (HttpContext http) =>
        {
            var reply = standIn.HandleHeartbeat((await http.Request.ReadFromJsonAsync<AgentHeartbeat>(WireJson.Options))!);
            return reply.State is null
                ? Results.Json(new { code = "worker_not_registered" }, statusCode: 404)
                : Results.Json(reply, WireJson.Options);
        });
        _app.MapPost("/api/v1/agent/{id}/drain", (string id) => standIn.IsDrainRequested = true);
        _app.MapDelete("/api/v1/agent/{id}", (string id) => standIn.TryUnregisterWorker() ? Results.Ok() : Results.Conflict());
        _app.Map("/ws/agents/{id}", async (HttpContext http, string id) =>
        {
            if (id != GetWorkerId(http))
            {
                http.Response.StatusCode = 403;
                return;
            }

            using var socket = await http.WebSockets.AcceptWebSocketAsync(useBatchProtocol ? FrameCodec.BatchProtocol : null);
            await using var link = new WebSocketWorkerLink(socket, problem => Assert.Fail(problem));
            try
            {
                await standIn.ServeChannelAsync(link, _shutdown.Token);
            }
            catch (Exception error) when (error is OrchestratorClientException or OperationCanceledException or WebSocketException)
            {
                // The worker disconnected, or the test closed the channel.
            }
        });
    }

    private static string? GetWorkerId(HttpContext http) => WorkerCertificateSubject.FromCertificate(http.Connection.ClientCertificate!)?.WorkerId;
}
