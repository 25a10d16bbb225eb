using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.WorkerGateway;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// A started API server. The database and grains are running, the ports are open, and <c>dev.json</c> contains the addresses.
/// </summary>
internal sealed partial class RunningApi : IAsyncDisposable
{
    private readonly ServerHost _host;
    private DevelopmentIssuer? _issuer;
    private WorkerAuthorities? _authorities;
    private CertificateFiles? _certificateFiles;
    private DevFileRenewal? _devFileRenewal;
    private DevFile? _dev;
    private bool _isDisposed;

    private RunningApi(ServerHost host, ApiSettings settings) => (_host, Settings) = (host, settings);

    /// <summary>The contents of <c>dev.json</c>: the server's addresses and development tokens.</summary>
    public DevFile Dev => _dev ?? throw new InvalidOperationException("The host has not started.");

    public ApiSettings Settings { get; }

    public IServiceProvider Services => _host.Services;

    /// <summary>Starts a server and returns when it is ready.</summary>
    /// <param name="settings">The settings that were read from <paramref name="configuration"/>.</param>
    /// <param name="clock">Replaces the system clock in tests.</param>
    public static async Task<RunningApi> Start(ApiSettings settings, IConfiguration configuration, TimeProvider? clock = null)
    {
        var api = new RunningApi(new ServerHost(settings, configuration, clock), settings);
        try
        {
            api._dev = settings.Role == ClusterRole.Worker ? await StartWorkerAsync(api._host, settings) : await api.StartApiAsync();
            return api;
        }
        catch
        {
            await api.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the server has shut down. Throws if the cluster rejected this server as a worker.</summary>
    public async Task Ended()
    {
        await _host.WaitForShutdownAsync();
        if (Services.GetService<ClusterWorker>()?.Refusal is { } refusal) throw refusal;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true)) return;
        try
        {
            await _host.StopAsync();
        }
        finally
        {
            // Dispose in reverse order of creation: the application uses the keys, and everything uses the logs.
            if (_devFileRenewal is not null) await _devFileRenewal.DisposeAsync();
            await _host.CloseAsync();
            _certificateFiles?.Dispose();
            _authorities?.Dispose();
            _issuer?.Dispose();
            await _host.DisposeAsync();
        }
    }

    private async Task<DevFile> StartApiAsync()
    {
        var (host, settings) = (_host, Settings);
        var issuer = _issuer = settings.IsDevelopment ? DevelopmentIssuer.LoadOrCreate(settings.Data) : null;
        var authorities = _authorities = settings.AgentTls is null ? new WorkerAuthorities(settings) : null;
        var files = _certificateFiles = settings.AgentTls?.Open();
        LoadedCertificate GetPortCertificate() => files?.Current ?? authorities!.Port;

        var builder = host.CreateBuilder(ApiProgram.ServiceName);
        builder.Services.AddSingleton(settings);
        if (files is not null) builder.Services.AddSingleton(files);
        if (authorities is not null) builder.Services.AddSingleton(authorities).AddSingleton<Func<LoadedCertificate>>(() => authorities.Port);
        HostBuilding.AddApi(builder, settings, GetPortCertificate);
        HostBuilding.UseApi(host.Build(builder), settings);
        if (authorities is not null) await authorities.Open(host.Storage.Secrets.Values, TimeProvider.System);
        await host.Services.GetRequiredService<KeyRing>().Load(CancellationToken.None);
        await host.StartAsync();

        var (api, agent, database) = (host.GetLocalUrl(Uri.UriSchemeHttp), host.GetLocalUrl(Uri.UriSchemeHttps), host.Storage.ConnectionString);
        host.Services.GetRequiredService<PublicAddress>().Set(api);
        DevFile WriteDevFile() => DevelopmentFiles.Write(settings, api, agent, database, issuer, host.Time.Wall, GetPortCertificate());
        var dev = WriteDevFile();
        if (issuer is not null) _devFileRenewal = DevFileRenewal.Start(() => WriteDevFile(), host.Time.Wall);
        var log = host.Loggers.CreateLogger<RunningApi>();
        var (apiUrl, agentUrl) = (host.GetListenUrl(Uri.UriSchemeHttp), host.GetListenUrl(Uri.UriSchemeHttps));
        Started(log, apiUrl, agentUrl, settings.Data.Root);
        // Resume unfinished sessions only now, when workers can reach this server.
        host.Services.GetRequiredService<HostListening>().Begin();
        return dev;
    }

    private static Task<DevFile> StartWorkerAsync(ServerHost host, ApiSettings settings)
    {
        var builder = host.CreateBuilder("cavra-worker");
        builder.Services.AddSingleton(settings);
        builder.Services.AddWorkerRole();
        return host.StartWithoutApiAsync(builder);
    }

    [LoggerMessage(5000, LogLevel.Information, "The API is listening on {Api} and the worker port on {Agent}; data directory: {DataDirectory}")]
    private static partial void Started(ILogger logger, string api, string agent, string dataDirectory);
}
