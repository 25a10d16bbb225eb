using Cavra.Actors.ApiHost.Hosting.Logging;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Telemetry.Metrics;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>A started API host: database and grains run, it listens, and <c>dev.json</c> says where.</summary>
internal sealed partial class RunningApi : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly Stack<object> _owned;
    private bool _hasStopped;

    private RunningApi(WebApplication app, DevFile dev, ApiSettings settings, Stack<object> owned) =>
        (_app, Dev, Settings, _owned) = (app, dev, settings, owned);

    /// <summary>Addresses and tokens.</summary>
    public DevFile Dev { get; }

    /// <summary>The settings in force.</summary>
    public ApiSettings Settings { get; }

    /// <summary>The API's services.</summary>
    public IServiceProvider Services => _app.Services;

    /// <summary>Starts a host; ready when it returns.</summary>
    /// <param name="settings">Read from <paramref name="configuration"/>.</param>
    /// <param name="clock">Another clock than the system's, for tests.</param>
    public static async Task<RunningApi> Start(ApiSettings settings, IConfiguration configuration, TimeProvider? clock = null)
    {
        settings.Data.Create();
        PrivateFile.CreateFolder(settings.Data.Logs);
        // Disposed of in the reverse order.
        var owned = new Stack<object>();
        try
        {
            var loggers = Own(owned, LogFiles.Open(settings.Data, settings.Host, configuration));
            var wall = clock ?? (settings.ClockOffset == TimeSpan.Zero ? TimeProvider.System : new OffsetTimeProvider(settings.ClockOffset));
            var log = loggers.CreateLogger<RunningApi>();
            var time = new SteadyTimeProvider(wall, step => ClockStepped(log, step));
            if (settings.Role is ClusterRole.Silo or ClusterRole.Worker) return await StartWithoutApi(settings, configuration, time, loggers, owned);
            var issuer = settings.IsDevelopment ? Own(owned, DevelopmentIssuer.LoadOrCreate(settings.Data)) : null;
            var authorities = settings.AgentTls is null ? Own(owned, new WorkerAuthorities(settings)) : null;
            var files = settings.AgentTls is { } tls ? Own(owned, tls.Open()) : null;
            var metrics = Own(owned, new MetricRegistry());
            var storage = Own(owned, CavraSilo.OpenStorage(configuration, settings.Data.Root, settings.Host, time, loggers, metrics.Meter));
            var builder = HostBuilding.CreateBuilder(settings, configuration, time, loggers, metrics, storage);
            if (files is not null) builder.Services.AddSingleton(files);
            if (authorities is not null) builder.Services.AddSingleton(authorities).AddSingleton<Func<LoadedCertificate>>(() => authorities.Port);
            var app = Own(owned, HostBuilding.BuildApi(builder, settings, () => files?.Current ?? authorities!.Port));
            if (authorities is not null) await authorities.Open(storage.Secrets.Values, TimeProvider.System);
            await app.Services.GetRequiredService<KeyRing>().Load(CancellationToken.None);
            await StartHost(app, settings, log);
            var addresses = app.Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses;
            var (api, agent) = (Reachable(addresses, "http:"), Reachable(addresses, "https:"));
            app.Services.GetRequiredService<PublicAddress>().Set(api);
            DevFile WriteDevFile() =>
                DevelopmentFiles.Write(settings, api, agent, storage.ConnectionString, issuer, wall, files?.Current ?? authorities?.Port);
            var dev = WriteDevFile();
            if (issuer is not null) Own(owned, DevFileRenewal.Start(() => WriteDevFile(), wall));
            Started(log, Listening(addresses, "http:"), Listening(addresses, "https:"), settings.Data.Root);
            // Wakes what lived before the start, now that workers can reach this host.
            app.Services.GetRequiredService<HostListening>().Begin();
            return new RunningApi(app, dev, settings, owned);
        }
        catch
        {
            await DisposeAll(owned);
            throw;
        }
    }

    // A silo of its own answers for its health only when its grains run: until then nobody listens, which is as good as not ready.
    private static async Task<RunningApi> StartWithoutApi(
        ApiSettings settings,
        IConfiguration configuration,
        SteadyTimeProvider time,
        ILoggerFactory loggers,
        Stack<object> owned
    )
    {
        var metrics = Own(owned, new MetricRegistry());
        var storage = Own(owned, CavraSilo.OpenStorage(configuration, settings.Data.Root, settings.Host, time, loggers, metrics.Meter));
        var builder = HostBuilding.CreateBuilder(settings, configuration, time, loggers, metrics, storage);
        if (settings.Role == ClusterRole.Worker) HostBuilding.AddClusterWorker(builder);
        var app = Own(owned, HostBuilding.BuildHealth(builder, settings));
        await StartHost(app, settings, loggers.CreateLogger<RunningApi>());
        var addresses = app.Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses;
        var address = Reachable(addresses, "http:");
        var dev = DevelopmentFiles.Write(settings, address, "", storage.ConnectionString, issuer: null, time);
        app.Services.GetRequiredService<HostListening>().Begin();
        StartedWithoutApi(loggers.CreateLogger<RunningApi>(), settings.Role, Listening(addresses, "http:"));
        return new RunningApi(app, dev, settings, owned);
    }

    /// <summary>Completes when the host was asked to stop and has; fails when the cluster refused it as a worker.</summary>
    public async Task Ended()
    {
        await _app.WaitForShutdownAsync();
        _hasStopped = true;
        if (_app.Services.GetService<ClusterWorker>()?.Refusal is { } refusal) throw refusal;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Twice, the services would stop again, on a database that is closed.
        if (!_hasStopped) await _app.StopAsync();
        await DisposeAll(_owned);
    }

    private static string Listening(ICollection<string> addresses, string scheme) =>
        addresses.First(a => a.StartsWith(scheme, StringComparison.Ordinal));

    // Of a host that listens everywhere, the address that this machine's own clients reach it by.
    private static string Reachable(ICollection<string> addresses, string scheme)
    {
        var address = new UriBuilder(Listening(addresses, scheme));
        if (address.Host is "0.0.0.0" or "[::]") address.Host = "127.0.0.1";
        return address.Uri.GetLeftPart(UriPartial.Authority);
    }

    private static async Task StartHost(WebApplication app, ApiSettings settings, ILogger log)
    {
        try
        {
            await app.StartAsync();
        }
        catch
        {
            await GiveUp(app, log);
            throw;
        }

        // A client must not find a host that is going. One that never started leaves another host's file.
        app.Lifetime.ApplicationStopping.Register(() => File.Delete(settings.DevFile));
    }

    // The failure of the start is reported; one while giving up is only noted.
    private static async Task GiveUp(WebApplication app, ILogger log)
    {
        try
        {
            await app.StopAsync();
        }
        catch (Exception e)
        {
            StopFailed(log, e);
        }
    }

    private static T Own<T>(Stack<object> owned, T made)
        where T : class
    {
        owned.Push(made);
        return made;
    }

    private static async Task DisposeAll(Stack<object> owned)
    {
        while (owned.TryPop(out var made))
        {
            if (made is IAsyncDisposable disposable) await disposable.DisposeAsync();
            else ((IDisposable)made).Dispose();
        }
    }
}
