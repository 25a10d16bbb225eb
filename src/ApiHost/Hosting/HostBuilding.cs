using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.ConsolePages;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Keys;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Adds the API's services and middleware to the shared server host.</summary>
internal static class HostBuilding
{
    /// <summary>Registers the API's services and configures the worker port.</summary>
    public static void AddApi(WebApplicationBuilder builder, ApiSettings settings, Func<LoadedCertificate> agentPort)
    {
        builder.WebHost.ConfigureKestrel(kestrel => Listen(kestrel, settings, agentPort));
        builder.Services.AddAccessControl(settings);
        builder.Services.AddSingleton(ConsoleFiles.Load(ConsoleFiles.Folder));
        builder.Services.AddConsoleSignIn(settings);
        builder.Services.AddRoutes();
        builder.Services.AddSingleton<SharedKeyWatch>();
        builder.Services.AddHostedService(s => s.GetRequiredService<SharedKeyWatch>());
    }

    /// <summary>Sets up the request pipeline: console, authorization and routes.</summary>
    public static void UseApi(WebApplication app, ApiSettings settings)
    {
        app.UseConsoleSignIn();
        app.UseForwardedRequests(settings);
        app.UseMiddleware<ProblemEdge>();
        app.UseMiddleware<ConsolePage>();
        app.UseWebSockets();
        app.UseRouting();
        app.UseAccessControl();
        // Create the grain factory first. Mapping the routes needs the database, which is still being opened in the background.
        _ = app.Services.GetRequiredService<IGrainFactory>();
        app.MapRoutes();
        // Resolve the certificate monitor now, so that its gauges exist from startup instead of from the first worker connection.
        _ = app.Services.GetRequiredService<IWorkerCertificateWatch>();
    }

    private static void Listen(KestrelServerOptions kestrel, ApiSettings settings, Func<LoadedCertificate> agentPort)
    {
        // RequestBody enforces the real limit. Kestrel discards the rest of an oversized body up to this size. Most clients send the
        // whole body before they read, and would otherwise see a closed connection instead of the error response.
        kestrel.Limits.MaxRequestBodySize = 64 * RequestBody.Limit;
        // Leave room for a token that lists several hundred groups, plus browser cookies.
        kestrel.Limits.MaxRequestHeadersTotalSize = 64 * 1024;
        kestrel.Limits.MaxConcurrentUpgradedConnections = 20_000;
        kestrel.Listen(settings.AgentAddress, settings.AgentPort, listen => AgentPort.Configure(listen, agentPort));
    }
}
