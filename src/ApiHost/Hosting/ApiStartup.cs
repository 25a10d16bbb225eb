using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.ConsolePages;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Keys;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Adds the API's services and middleware to the shared server host.</summary>
internal static class ApiStartup
{
    /// <summary>Registers the API's services and configures the worker port.</summary>
    public static void ConfigureServices(WebApplicationBuilder builder, ApiSettings settings, Func<LoadedCertificate> getPortCertificate)
    {
        builder.WebHost.ConfigureKestrel(kestrel => ConfigureKestrelOptions(kestrel, settings, getPortCertificate));
        // Kestrel's own I/O queues add a thread switch to every message.
        builder.WebHost.UseSockets(sockets => sockets.IOQueueCount = 0);
        builder.Services.AddAccessControl(settings);
        builder.Services.AddSingleton(ConsoleAssetStore.Load(ConsoleAssetStore.DefaultFolder));
        builder.Services.AddConsoleSignIn(settings);
        builder.Services.AddApiFeatures();
        if (settings.HasBuiltInAccounts) builder.Services.AddBuiltInAccounts(settings);
        builder.Services.AddHostedService<InitialPresetStartupService>();
        builder.Services.AddSingleton<SharedKeyRefreshService>();
        builder.Services.AddHostedService(s => s.GetRequiredService<SharedKeyRefreshService>());
        builder.Services.AddApiDocument().AddRequestBinding();
    }

    /// <summary>Sets up the request pipeline: manual, console, authorization and routes.</summary>
    public static void ConfigurePipeline(WebApplication app, ApiSettings settings)
    {
        app.UseConsoleSignIn();
        app.UseForwardedRequests(settings);
        app.UseMiddleware<ProblemDetailsMiddleware>();
        if (settings.Tls is not null) app.Use(ApiTlsListener.HideMetricsAsync);
        app.UseMiddleware<ManualMiddleware>(ManualMiddleware.DefaultFolder, settings.PublicPath);
        app.UseMiddleware<WebConsoleMiddleware>();
        app.UseWebSockets();
        app.UseRouting();
        app.Use(RouteValueDecoder.DecodeAsync);
        app.UseAccessControl();
        // Create the grain factory first. Mapping the routes needs the database, which is still being opened in the background.
        _ = app.Services.GetRequiredService<IGrainFactory>();
        app.MapApiGroup().MapApiEndpoints();
        if (settings.HasBuiltInAccounts) app.MapBuiltInAccounts();
        app.BuildEndpointsInBackground();
        // Resolve the certificate monitor now, so that its gauges exist from startup instead of from the first worker connection.
        _ = app.Services.GetRequiredService<IWorkerCertificateMonitor>();
    }

    private static void ConfigureKestrelOptions(KestrelServerOptions kestrel, ApiSettings settings, Func<LoadedCertificate> getPortCertificate)
    {
        // RequestBodyReader enforces the real limit. Kestrel discards the rest of an oversized body up to this size. Most clients send the
        // whole body before they read, and would otherwise see a closed connection instead of the error response.
        kestrel.Limits.MaxRequestBodySize = 64 * RequestBodyReader.MaxBodyBytes;
        // Leave room for a token that lists several hundred groups, plus browser cookies.
        kestrel.Limits.MaxRequestHeadersTotalSize = 64 * 1024;
        kestrel.Limits.MaxConcurrentUpgradedConnections = 20_000;
        kestrel.Listen(
            settings.WorkerPortAddress, settings.WorkerPortNumber, listen => WorkerPortListener.ConfigureMutualTls(listen, getPortCertificate));
    }
}
