using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.ConsolePages;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Keys;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Adds the API to the shared server host.</summary>
internal static class HostBuilding
{
    /// <summary>Adds the API's services and the worker port.</summary>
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
        // Made first, because the routes need the database, which is being opened meanwhile.
        _ = app.Services.GetRequiredService<IGrainFactory>();
        app.MapRoutes();
        // Nobody asks for it before the first worker comes, and its gauges are there from the start.
        _ = app.Services.GetRequiredService<IWorkerCertificateWatch>();
    }

    private static void Listen(KestrelServerOptions kestrel, ApiSettings settings, Func<LoadedCertificate> agentPort)
    {
        // RequestBody holds the real limit. What comes after its answer is read and thrown away up to here: most clients write all before they read,
        // and would find the connection closed instead of the answer.
        kestrel.Limits.MaxRequestBodySize = 64 * RequestBody.Limit;
        // A token that names some hundred groups, beside a browser's cookies.
        kestrel.Limits.MaxRequestHeadersTotalSize = 64 * 1024;
        kestrel.Limits.MaxConcurrentUpgradedConnections = 20_000;
        kestrel.Listen(settings.AgentAddress, settings.AgentPort, listen => AgentPort.Configure(listen, agentPort));
    }
}
