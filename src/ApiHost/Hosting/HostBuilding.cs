using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.ConsolePages;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.ApiHost.Workers;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.OnCall;
using Cavra.Actors.Silo;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Subjects;
using Cavra.Actors.Telemetry.Metrics;
using Cavra.Actors.Telemetry.Tracing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orleans.Diagnostics;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Puts the host together: settings, keys, listeners, pipeline.</summary>
internal static class HostBuilding
{
    private static readonly ImmutableArray<string> GrainCallSources = [ActivitySources.ApplicationGrainActivitySourceName];
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(60);

    /// <summary>The configuration: <c>--config FILE</c>, then the environment (prefix <c>CAVRA_</c>), then what a test adds.</summary>
    /// <exception cref="SettingException">The file does not exist or is not JSON, or an argument is unknown.</exception>
    public static IConfiguration Configure(string[] arguments, IEnumerable<KeyValuePair<string, string?>>? more)
    {
        var configuration = new ConfigurationBuilder();
        if (arguments is ["--config", var file])
        {
            if (!File.Exists(file)) throw new SettingException("--config", $"names {file}, which does not exist");
            configuration.AddJsonFile(Path.GetFullPath(file), optional: false, reloadOnChange: false);
        }
        else if (arguments.Length > 0)
        {
            throw new SettingException(
                arguments[0],
                "is not understood; the API host takes --config FILE and settings from the environment (CAVRA_...)"
            );
        }

        return configuration.AddEnvironmentVariables("CAVRA_").AddInMemoryCollection(more ?? []).Build();
    }

    /// <summary>A host with a silo (or a client of silos) in it and nothing else yet.</summary>
    /// <param name="settings">The API's settings.</param>
    /// <param name="configuration">What they were read from.</param>
    /// <param name="time">The clock.</param>
    /// <param name="loggers">The log.</param>
    /// <param name="metrics">The metrics.</param>
    /// <param name="storage">The database, open; closed by the host when it stops.</param>
    public static WebApplicationBuilder CreateBuilder(
        ApiSettings settings,
        IConfiguration configuration,
        SteadyTimeProvider time,
        ILoggerFactory loggers,
        MetricRegistry metrics,
        SiloStorage storage
    )
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Configuration.Sources.Clear();
        builder.Configuration.AddConfiguration(configuration);
        builder.Configuration.AddInMemoryCollection(TraceExport.Variables());
        builder.Services.AddSingleton(loggers);
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = StopBound);
        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton(time);
        builder.Services.AddSingleton<TimeProvider>(time);
        builder.Services.AddSingleton(new WallClock(time.Wall));
        builder.Services.AddSingleton(metrics).AddSingleton(metrics.Meter);
        if (settings.IsDevelopment)
            builder.Services.AddSingleton(DevelopmentFiles.Subjects);
        builder.Services.AddTraceExport(
            settings.Role == ClusterRole.Worker ? "cavra-worker" : "cavra-api",
            Environment.MachineName,
            SettingTable.GrainTraces.Value(configuration) ? GrainCallSources : []
        );
        // Before all other services: hosted ones stop in the reverse order, and the API's have something to store until the end.
        builder.Services.AddSingleton(settings.Redaction);
        builder.Services.AddCavraSilo(configuration, settings.Data.Root, storage);
        builder.Services.AddHostReadiness();
        return builder;
    }

    /// <summary>The API: routes, agent port and console.</summary>
    public static WebApplication BuildApi(WebApplicationBuilder builder, ApiSettings settings, Func<LoadedCertificate> agentPort)
    {
        builder.WebHost.ConfigureKestrel(kestrel => Listen(kestrel, settings, agentPort));
        AddIdentity(builder.Services, settings);
        builder.Services.AddSingleton(ConsoleFiles.Load(ConsoleFiles.Folder));
        builder.Services.AddConsoleSignIn(settings);
        builder.Services.AddRoutes();
        builder.Services.AddSingleton<SharedKeyWatch>();
        builder.Services.AddHostedService(s => s.GetRequiredService<SharedKeyWatch>());
        var app = builder.Build();
        app.UseConsoleSignIn();
        app.UseForwardedRequests(settings);
        app.UseMiddleware<ProblemEdge>();
        app.UseMiddleware<ConsolePage>();
        app.UseWebSockets();
        app.UseRouting();
        app.UseMiddleware<Gate>();
        // Made first, because the routes need the database, which is being opened meanwhile.
        _ = app.Services.GetRequiredService<IGrainFactory>();
        RouteMap.Map(app);
        // Nobody asks for it before the first worker comes, and its gauges are there from the start.
        _ = app.Services.GetRequiredService<CertificateWatch>();
        return app;
    }

    /// <summary>Adds what runs steps in a host with the role <c>worker</c>.</summary>
    public static void AddClusterWorker(WebApplicationBuilder builder)
    {
        builder.Services.AddCredentialLeases().AddLoginCertificates();
        builder.Services.AddSingleton<AgentClients>().AddSingleton<SessionFiles>().AddSingleton<ClusterWorker>();
        builder.Services.AddHostedService(s => s.GetRequiredService<ClusterWorker>());
        builder.Services.AddSingleton(s => new ReadinessProbe("worker", _ => s.GetRequiredService<ClusterWorker>().CheckChannel()));
        builder.Services.AddSingleton<IHostLifetime, DrainingLifetime>();
    }

    /// <summary>Of a silo or worker of its own: health and metrics, and nothing else of the API.</summary>
    public static WebApplication BuildHealth(WebApplicationBuilder builder, ApiSettings settings)
    {
        builder.WebHost.ConfigureKestrel(kestrel => ListenApi(kestrel, settings));
        builder.Services.AddSingleton<ProcessMetrics>().AddSingleton<Readiness>().AddSingleton<HealthRoutes>();
        var app = builder.Build();
        app.Use(ForwardedRequests.AnswerHead);
        app.UseMiddleware<ProblemEdge>();
        app.Services.GetRequiredService<HealthRoutes>().Map(app);
        return app;
    }

    private static void AddIdentity(IServiceCollection services, ApiSettings settings)
    {
        // Tokens end by the wall clock, which their issuer set their end by, whatever deadlines are judged by.
        services.AddSingleton(s => new KeyRing(settings.Jwks ?? settings.Data.Jwks, s.GetRequiredService<WallClock>().Time,
            s.GetRequiredService<ILogger<KeyRing>>()));
        services.AddSingleton(s => new TokenClaims(
            settings.Issuer, settings.Audiences, settings.Claims, s.GetRequiredService<WallClock>().Time, settings.AgentClients));
        services.AddSingleton<TokenReader>();
        services.AddSingleton(s => new RequestBudgets(s.GetRequiredService<TimeProvider>(), settings.RateLimit, settings.RateBurst));
        services.AddSingleton<EdgeAudit>();
        services.AddHostedService(s => s.GetRequiredService<EdgeAudit>());
        services.AddSingleton<AccountTokens>();
        services.AddSingleton(s => new Authenticator(
            s.GetRequiredService<TokenReader>(),
            s.GetRequiredService<AccountTokens>(),
            s.GetRequiredService<RequestBudgets>(),
            s.GetRequiredService<ISubjectDirectory>(),
            s.GetRequiredService<IOnCallSchedules>(),
            s.GetRequiredService<WallClock>().Time,
            s.GetRequiredService<ILogger<Authenticator>>()
        ));
    }

    private static void ListenApi(KestrelServerOptions kestrel, ApiSettings settings)
    {
        kestrel.AddServerHeader = false;
        // RequestBody holds the real limit. What comes after its answer is read and thrown away up to here: most clients write all before they read,
        // and would find the connection closed instead of the answer.
        kestrel.Limits.MaxRequestBodySize = 64 * RequestBody.Limit;
        // A token that names some hundred groups, beside a browser's cookies.
        kestrel.Limits.MaxRequestHeadersTotalSize = 64 * 1024;
        kestrel.Limits.MaxConcurrentUpgradedConnections = 20_000;
        kestrel.Listen(settings.ApiAddress, settings.ApiPort, listen => listen.Protocols = HttpProtocols.Http1);
        if (settings.MetricsAddress is { } metrics) kestrel.Listen(metrics, listen => listen.Protocols = HttpProtocols.Http1);
    }

    private static void Listen(KestrelServerOptions kestrel, ApiSettings settings, Func<LoadedCertificate> agentPort)
    {
        ListenApi(kestrel, settings);
        kestrel.Listen(settings.AgentAddress, settings.AgentPort, listen => AgentPort.Configure(listen, agentPort));
    }
}
