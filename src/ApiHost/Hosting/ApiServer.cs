using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.WorkerGateway;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// A started API server. The database and grains are running, the ports are open, and <c>dev.json</c> contains the addresses.
/// </summary>
internal sealed partial class ApiServer : IAsyncDisposable
{
    private readonly ServerHost _host;
    private DevelopmentTokenIssuer? _issuer;
    private WorkerCertificateAuthorityStore? _authorities;
    private CertificateFileMonitor? _certificateFiles;
    private CertificateFileMonitor? _apiCertificateFiles;
    private DevFileRenewalTimer? _devFileRenewal;
    private DevFile? _devFile;
    private bool _isDisposed;

    private ApiServer(ServerHost host, ApiSettings settings) => (_host, Settings) = (host, settings);

    /// <summary>The contents of <c>dev.json</c>: the server's addresses and development tokens.</summary>
    public DevFile DevFile => _devFile ?? throw new InvalidOperationException("The host has not started.");

    public ApiSettings Settings { get; }

    public IServiceProvider Services => _host.Services;

    /// <summary>Starts a server and returns when it is ready.</summary>
    /// <param name="settings">The settings that were read from <paramref name="configuration"/>.</param>
    /// <param name="clock">Replaces the system clock in tests.</param>
    /// <param name="addServices">Adds services that another assembly defines, such as the inventory of a kind of target.</param>
    public static async Task<ApiServer> StartAsync(
        ApiSettings settings, IConfiguration configuration, TimeProvider? clock = null, Action<IServiceCollection>? addServices = null)
    {
        var server = new ApiServer(new ServerHost(settings, configuration, clock), settings);
        try
        {
            server._devFile = settings.Role == ClusterRole.Worker
                ? await StartWorkerRoleAsync(server._host, settings)
                : await server.StartApiAsync(addServices);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the server has shut down. Throws if the cluster rejected this server as a worker.</summary>
    public async Task WaitForShutdownAsync()
    {
        await _host.WaitForShutdownAsync();
        if (Services.GetService<ClusterWorkerService>()?.Refusal is { } refusal)
            throw refusal;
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
            _apiCertificateFiles?.Dispose();
            _authorities?.Dispose();
            _issuer?.Dispose();
            await _host.DisposeAsync();
        }
    }

    private async Task<DevFile> StartApiAsync(Action<IServiceCollection>? addServices)
    {
        var (host, settings) = (_host, Settings);
        var issuer = _issuer = settings.IsDevelopment ? DevelopmentTokenIssuer.LoadOrCreate(settings.Data) : null;
        var authorities = _authorities = settings.WorkerPortTls is null ? new WorkerCertificateAuthorityStore(settings) : null;
        var certificateFiles = _certificateFiles = settings.WorkerPortTls?.LoadCertificates();
        var apiCertificateFiles = _apiCertificateFiles = settings.Tls?.LoadCertificate();
        LoadedCertificate GetPortCertificate() => certificateFiles?.Current ?? authorities!.PortCertificate;

        var builder = host.CreateBuilder(ApiProgram.ServiceName);
        builder.Services.AddSingleton(settings);
        if (certificateFiles is not null) builder.Services.AddSingleton(certificateFiles);
        if (authorities is not null)
            builder.Services.AddSingleton(authorities).AddSingleton<Func<LoadedCertificate>>(() => authorities.PortCertificate);
        ApiStartup.ConfigureServices(builder, settings, GetPortCertificate);
        if (apiCertificateFiles is not null)
        {
            builder.Services.AddSingleton(apiCertificateFiles);
            builder.WebHost.ConfigureKestrel(kestrel => settings.Tls!.Listen(kestrel, apiCertificateFiles));
        }

        addServices?.Invoke(builder.Services);
        ApiStartup.ConfigurePipeline(host.Build(builder), settings);
        if (authorities is not null) await authorities.LoadOrCreateAsync(host.Storage.Secrets.Values, TimeProvider.System);
        if (settings.HasBuiltInAccounts) await host.Services.StartBuiltInAccountsAsync();
        if (!settings.HasOnlyBuiltInAccounts) await host.Services.GetRequiredService<JwksKeyCache>().LoadInitialKeysAsync(CancellationToken.None);
        await host.StartAsync();

        var (localApiUrl, localWorkerUrl, connectionString) = (host.GetLocalUrl(Uri.UriSchemeHttp), host.GetLocalUrl(Uri.UriSchemeHttps),
            host.Storage.ConnectionString);
        host.Services.GetRequiredService<PublicUrlProvider>().SetUrlIfUnset(localApiUrl);
        var rootKey = host.Services.GetRequiredService<RootKey>().Value;
        DevFile WriteDevFile() => DevelopmentFileWriter.WriteDevFile(
            settings, localApiUrl, localWorkerUrl, connectionString, issuer, host.Time.Wall, GetPortCertificate(), rootKey);
        var devFile = WriteDevFile();
        if (issuer is not null) _devFileRenewal = DevFileRenewalTimer.Start(() => WriteDevFile(), host.Time.Wall);
        var logger = host.Loggers.CreateLogger<ApiServer>();
        var (apiUrl, workerUrl) = (host.GetListenUrl(Uri.UriSchemeHttp), host.GetListenUrl(Uri.UriSchemeHttps));
        LogListening(logger, apiUrl, workerUrl, settings.Data.Root);
        // Resume unfinished sessions only now, when workers can reach this server.
        host.Services.GetRequiredService<ServerListeningSignal>().MarkListening();
        _ = StartupWarmUp.RunIfEnabledAsync(
            token => ActivatorUtilities.CreateInstance<CommandWarmUp>(host.Services).RunAsync(token), e => LogWarmUpFailed(logger, e.Message));
        return devFile;
    }

    private static Task<DevFile> StartWorkerRoleAsync(ServerHost host, ApiSettings settings)
    {
        var builder = host.CreateBuilder("cavra-worker");
        builder.Services.AddSingleton(settings);
        builder.Services.AddWorkerRole();
        return host.StartWithoutApiAsync(builder);
    }

    [LoggerMessage(5000, LogLevel.Information, "The API is listening on {Api}; worker port: {Agent}; data directory: {DataDirectory}")]
    private static partial void LogListening(ILogger logger, string api, string agent, string dataDirectory);

    [LoggerMessage(5096, LogLevel.Information, "The warm-up did not finish, so the first command may be slow: {Problem}")]
    private static partial void LogWarmUpFailed(ILogger logger, string problem);
}
